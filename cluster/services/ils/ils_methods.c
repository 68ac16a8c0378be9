/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/ils/ils_methods.h"

#include <stdio.h>

#include "base/sys/log.h"
#include "base/sys/metric.h"
#include "base/util/cleanup.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/ils/ils_auth.h"
#include "cluster/services/ils/ils_merge.h"
#include "cluster/services/ils/ils_message.h"
#include "cluster/services/object/object_store.h"
#include "proto/rpc/object/object_rules.h"
#include "proto/rpc/rpc_message.h"
#include "replication/replica.h"

enum { ILS_WAIT_MAX_S = 24 * 3600 };

static const struct statedb_view *ils_methods_view(const struct rpc_call *call)
{
    return replica_view(((const struct services_context *)call->host->arg)->replica);
}

struct metric *ils_methods_refusals(void)
{
    return metric_counter("ils_refused_total",
                          "Connections of other clusters that ILS refused.");
}

/* ---- Hello ------------------------------------------------------------------------------ */

static bool ils_methods_authenticate(const struct ils_network *network, struct ils_conn *c,
                                     Peering__IlsHello *hello, struct strbuf *why)
{
    CLEANUP(strbuf_done) struct strbuf trouble = {0};
    const char *fault = ils_message_hello_fault(hello);

    if (c->has_sent_hello)
        fault = "a connection has one Hello";
    else if (!network->own)
        fault = "ILS is not active there";
    c->has_sent_hello = true;
    if (fault) {
        strbuf_add_text(why, fault);
        return false;
    }
    if (!ils_auth_check_hello(network->config, hello, c->rpc.io.stream, ILS_AUTH_CALLER, why))
        return false;
    if (!ils_auth_check_certificate(network->config, c->rpc.io.stream, NULL, &trouble))
        strbuf_printf(why, "the caller's certificate is not trusted there: %s", trouble.data);
    return why->size == 0;
}

static bool ils_methods_admit(const struct ils_network *network, const Peering__IlsHello *hello,
                              struct strbuf *why)
{
    const Peering__IlsMember *own = network->own->member, *caller = hello->member;
    const Peering__IlsCluster *row = ils_store_find(network, caller->cluster_id);
    const bool is_known = row && strcmp(row->member->instance, caller->instance) == 0;

    if (is_known && row == network->own)
        strbuf_add_text(why, "a cluster cannot register at itself");
    else if (row && !is_known)
        strbuf_printf(why, "another cluster of the network has the cluster ID %s",
                      row->member->cluster_id);
    else if (!ils_store_is_hub(own) && (hello->is_join || strcmp(caller->role, "spoke") == 0))
        strbuf_printf(why, "%s is a spoke; register at a hub, such as %s", own->cluster_id,
                      own->hub);
    else if (!row && ils_store_is_hub(own) && network->count >= ILS_STORE_CLUSTERS_MAX)
        strbuf_printf(why, "the network already has %d clusters", ILS_STORE_CLUSTERS_MAX);
    return why->size == 0;
}

/* Registers a new neighbour at a hub, updates its role or addresses, or removes one that
 * leaves. */
static void ils_methods_stage_caller(const struct ils_network *network,
                                     const Peering__IlsHello *hello, struct object_batch *batch)
{
    Peering__IlsMember *caller = hello->member;
    const Peering__IlsCluster *row = ils_store_find(network, caller->cluster_id);

    if (!ils_store_is_active(caller->role)) {
        if (row && ils_store_is_hub(network->own->member))
            ils_store_stage_drop(batch, row);
        return;
    }
    if (hello->is_join && !ils_store_is_hub(caller))
        caller->hub = network->own->member->cluster_id;
    if (!ils_store_is_neighbour(network, caller) ||
        (row && caller->serial <= row->member->serial))
        return;
    if (!row)
        log_info("ils: a cluster has registered", LOG_STR("cluster", caller->cluster_id),
                 LOG_STR("role", caller->role));
    ils_store_stage(batch, ils_store_with_identity(row, caller, &batch->arena), NULL, 0);
}

static void ils_methods_hello(struct rpc_call *call, const ProtobufCMessage *request);

static void ils_methods_registered(int rc, const Store__Result *result, void *arg)
{
    struct rpc_call *call = arg;

    if (rc < 0)
        rpc_call_fail(call, RPC_STATUS_UNAVAILABLE, NULL, "that cluster has no quorum");
    else if (result->outcome == STORE__RESULT__OUTCOME__DONE)
        rpc_call_finish(call, call->user);
    else if (call->exchange) /* the caller's row has changed meanwhile */
        ils_methods_hello(call, call->request);
    else
        rpc_call_fail(call, RPC_STATUS_CANCELLED, NULL, "the caller is gone");
}

static void ils_methods_hello(struct rpc_call *call, const ProtobufCMessage *request)
{
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    CLEANUP(strbuf_done) struct strbuf why = {0};
    const struct ils_network network = ils_store_read(ils_methods_view(call), &call->arena);
    Peering__IlsHello *hello = UNCONST(RPC_CALL_REQUEST(call, Peering__IlsHello));
    (void)request;
    struct ils_conn *c = call->caller.line;
    const bool is_repeated = call->user && network.own;
    const bool is_authentic = is_repeated || ils_methods_authenticate(&network, c, hello, &why);

    if (!is_authentic || !ils_methods_admit(&network, hello, &why)) {
        metric_add(ils_methods_refusals(), 1);
        log_debug("ils: a connection was refused", LOG_STR("why", why.data));
        c->cluster[0] = '\0';
        rpc_call_fail(
            call, is_authentic ? RPC_STATUS_FAILED_PRECONDITION : RPC_STATUS_UNAUTHENTICATED,
            NULL, "%s", why.data);
        return;
    }
    (void)snprintf(c->cluster, sizeof(c->cluster), "%s", hello->member->cluster_id);
    c->is_hub = ils_store_is_hub(hello->member);
    call->user = ils_auth_hello(network.config, network.own->member, c->rpc.io.stream,
                                ILS_AUTH_CALLEE, &call->arena);
    ils_methods_stage_caller(&network, hello, &batch);
    if (batch.count == 0)
        rpc_call_finish(call, call->user);
    else
        services_propose_for(call->host->arg, object_batch_command(&batch),
                             ils_methods_registered, call);
}

/* Fails the call if the connection has not authenticated. */
static bool ils_methods_is_authenticated(struct rpc_call *call)
{
    if (((const struct ils_conn *)call->caller.line)->cluster[0])
        return true;
    rpc_call_fail(call, RPC_STATUS_UNAUTHENTICATED, NULL, "a connection begins with Hello");
    return false;
}

/* ---- Watch ------------------------------------------------------------------------------ */

void ils_methods_answer_watch(struct ils_conn *c)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    const struct services_context *services = c->watch->host->arg;
    const Peering__IlsWatchRequest *ask = RPC_CALL_REQUEST(c->watch, Peering__IlsWatchRequest);
    const uint64_t version =
        object_store_version(replica_view(services->replica), &kinds_ils_cluster);
    const bool is_due = loop_now_ms(services->loop) >= c->watch_until_ms;

    if (version == c->watch_version && !is_due)
        return;
    c->watch_version = version;
    const struct ils_network network = ils_store_read(replica_view(services->replica), &arena);
    if (!network.own) {
        rpc_call_fail(STEAL(c->watch), RPC_STATUS_UNAVAILABLE, NULL, "ILS is not active there");
        return;
    }
    const Peering__IlsSnapshot *snapshot = ils_merge_snapshot(&network, c->is_hub, &arena);
    if (is_due || snapshot->digest != ask->digest)
        rpc_call_finish(STEAL(c->watch), &snapshot->base);
}

static void ils_methods_watch_gone(struct rpc_call *call)
{
    ((struct ils_conn *)call->caller.line)->watch = NULL;
    rpc_call_fail(call, RPC_STATUS_CANCELLED, NULL, "the caller is gone");
}

static void ils_methods_watch(struct rpc_call *call, const ProtobufCMessage *request)
{
    const struct services_context *services = call->host->arg;
    const uint64_t wait_s = RPC_CALL_REQUEST(call, Peering__IlsWatchRequest)->wait_seconds;
    (void)request;
    struct ils_conn *c = call->caller.line;

    if (!ils_methods_is_authenticated(call))
        return;
    if (c->watch) {
        rpc_call_fail(call, RPC_STATUS_ALREADY_EXISTS, NULL,
                      "a connection has one Watch at a time");
        return;
    }
    call->gone = ils_methods_watch_gone;
    c->watch = call;
    c->watch_version = UINT64_MAX;
    c->watch_until_ms = loop_now_ms(services->loop) + MIN(wait_s, ILS_WAIT_MAX_S) * 1000;
    ils_methods_answer_watch(c);
}

/* ---- Fetch ------------------------------------------------------------------------------ */

static void ils_methods_fetch(struct rpc_call *call, const ProtobufCMessage *request)
{
    const Peering__IlsFetchRequest *ask = RPC_CALL_REQUEST(call, Peering__IlsFetchRequest);
    (void)request;
    Peering__IlsPages answer = PEERING__ILS_PAGES__INIT;
    Peering__IlsPage *pages[ILS_STORE_PAGES];
    size_t size = 0;

    if (!ils_methods_is_authenticated(call))
        return;
    if (ask->n_pages > ILS_STORE_PAGES || !ils_message_is_cluster_id(ask->cluster_id)) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL,
                      "give a cluster ID and at most 256 pages");
        return;
    }
    const char *cluster = object_rules_fold(span_text(ask->cluster_id), &call->arena);
    while (answer.n_pages < ask->n_pages && size < ILS_STORE_PAGE_SIZE_MAX) {
        const uint32_t number = ask->pages[answer.n_pages];
        const Peering__IlsPage *stored = NULL;
        Peering__IlsPage *page = rpc_message_new(&call->arena, kinds_ils_page.type);
        page->number = number;
        if (OBJECT_READ(ils_methods_view(call), kinds_ils_page,
                        span_text(ils_store_page_name(number, cluster, &call->arena)),
                        &call->arena, &stored) == 1)
            page->entries = stored->entries;
        size += strlen(page->entries);
        pages[answer.n_pages++] = page;
    }
    answer.pages = pages;
    rpc_call_finish(call, &answer.base);
}

static const struct rpc_method ils_service_methods[] = {
    {ILS_STORE_SERVICE "Hello", &peering__ils_hello__descriptor,
     &peering__ils_hello__descriptor, .role = RPC_ROLE_ANYONE, .handle = ils_methods_hello},
    {ILS_STORE_SERVICE "Watch", &peering__ils_watch_request__descriptor,
     &peering__ils_snapshot__descriptor, .role = RPC_ROLE_ANYONE, .handle = ils_methods_watch},
    {ILS_STORE_SERVICE "Fetch", &peering__ils_fetch_request__descriptor,
     &peering__ils_pages__descriptor, .role = RPC_ROLE_ANYONE, .handle = ils_methods_fetch},
};

const struct rpc_table ils_methods_table = {ils_service_methods, COUNT_OF(ils_service_methods)};
