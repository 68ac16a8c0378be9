/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/system/authority_module.h"

#include "base/util/cleanup.h"
#include "base/util/hex.h"
#include "cluster/cluster.h"
#include "cluster/join/cert_renewal.h"
#include "cluster/pki/cluster_ca.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/peering/peer_info.h"
#include "presenced/admin/v1/authority.rpc.h"
#include "proto/rpc/rpc_message.h"
#include "replication/raft/command.h"
#include "replication/read/read_node.h"
#include "replication/read/read_peer.h"
#include "replication/replica.h"

#define AUTHORITY_CURRENT      "current"
#define AUTHORITY_DISTRIBUTING "distributing"
#define AUTHORITY_RETIRING     "retiring"
#define AUTHORITY_OUTDATED     "outdated"

struct authority_kind {
    const char *name, *fix;
    /* NULL: the cluster has no such CA. */
    Admin__Authority *(*read)(const struct services_context *services, struct arena *arena);
    void (*replace)(struct rpc_call *call);
};

static Admin__Authority *authority_new(const char *name, const char *certificate,
                                       const char *state, struct arena *arena)
{
    uint8_t fingerprint[CLUSTER_CA_FINGERPRINT_SIZE] = {0};
    Admin__Authority *ca = RPC_MESSAGE_NEW(arena, admin__authority);

    ca->name = UNCONST(name);
    ca->state = UNCONST(state);
    (void)cluster_ca_fingerprint(span_text(certificate), fingerprint);
    ca->fingerprint = arena_zeroed(arena, 2 * sizeof(fingerprint) + 1);
    hex_write(span_of(fingerprint, sizeof(fingerprint)), ca->fingerprint);
    ca->waiting_for =
        arena_zeroed(arena, ((size_t)CLUSTER_NODES_MAX + READ_PEER_COUNT_MAX) * sizeof(char *));
    return ca;
}

static void authority_proposed(struct rpc_call *call, const Store__Result *result);

/* ---- The cluster's CA -------------------------------------------------------------------- */

static Admin__Authority *authority_read_cluster(const struct services_context *services,
                                                struct arena *arena)
{
    CLEANUP(read_node_authority_done) Store__AuthorityRow *row = NULL;

    if (!services->cluster || read_node_authority(replica_view(services->replica), &row) != 1)
        return NULL;
    CLEANUP(cluster_nodes_release) struct cluster_nodes *all = cluster_nodes(services->cluster);
    Admin__Authority *ca = authority_new("cluster", row->certificate,
                                         row->next           ? AUTHORITY_DISTRIBUTING
                                         : row->is_replacing ? AUTHORITY_RETIRING
                                                             : AUTHORITY_CURRENT,
                                         arena);
    for (size_t i = 0; row->is_replacing && all && i < all->count; i++)
        if (!all->nodes[i].is_removed && all->nodes[i].report.authority_index < row->index)
            ca->waiting_for[ca->n_waiting_for++] =
                arena_text(arena, span_text(all->nodes[i].name));
    return ca;
}

static void authority_replace_cluster(struct rpc_call *call)
{
    CLEANUP(read_node_authority_done) Store__AuthorityRow *row = NULL;
    Store__AuthorityPut put = STORE__AUTHORITY_PUT__INIT;

    if (read_node_authority(services_context_view(call), &row) != 1 ||
        !cert_renewal_new_authority(services_context_view(call), &call->arena, &put)) {
        rpc_call_fail(call, RPC_STATUS_INTERNAL, NULL, "the cluster's CA cannot be read");
        return;
    }
    put.step = STORE__AUTHORITY_PUT__STEP__PREPARE;
    put.after = row->index;
    services_propose(call, STORE_COMMAND(AUTHORITY_PUT, authority_put, &put),
                     authority_proposed);
}

/* ---- The peering CA ---------------------------------------------------------------------- */

/* Whoever had the previous cluster CA also has a peering CA from before its replacement. */
static bool authority_is_outdated(const struct statedb_view *view, const char *certificate)
{
    CLEANUP(read_node_authority_done) Store__AuthorityRow *row = NULL;
    int64_t peering_s = 0, cluster_s = 0, due_s = 0;

    return read_node_authority(view, &row) == 1 && row->index > 0 &&
           cluster_ca_renewal(span_text(certificate), &peering_s, &due_s) == 0 &&
           cluster_ca_renewal(span_text(row->certificate), &cluster_s, &due_s) == 0 &&
           peering_s < cluster_s;
}

static Admin__Authority *authority_read_peering(const struct services_context *services,
                                                struct arena *arena)
{
    CLEANUP(arena_wipe) struct arena rows = {0}; /* holds the CA's key */
    const struct statedb_view *view = replica_view(services->replica);
    const Store__PeeringRow *own = read_peer_identity(view, &rows);

    if (!own)
        return NULL;
    const struct read_peer_list all = read_peer_all(view, &rows);
    const bool has_next = own->next_certificate[0];
    Admin__Authority *ca = authority_new("peering", own->certificate, AUTHORITY_CURRENT, arena);
    for (size_t i = 0; i < all.count; i++) {
        const Store__PeerRow *peer = all.rows[i];
        if (!peer->is_removing &&
            (has_next ? !read_peer_trusts(peer, read_peer_digest(own->next_certificate))
                      : own->former_digest && read_peer_trusts(peer, own->former_digest)))
            ca->waiting_for[ca->n_waiting_for++] = arena_text(arena, span_text(peer->name));
    }
    if (has_next || ca->n_waiting_for > 0)
        ca->state = UNCONST(has_next ? AUTHORITY_DISTRIBUTING : AUTHORITY_RETIRING);
    else if (authority_is_outdated(view, own->certificate))
        ca->state = UNCONST(AUTHORITY_OUTDATED);
    return ca;
}

static void authority_replace_peering(struct rpc_call *call)
{
    const struct read_peer_list all = read_peer_all(services_context_view(call), &call->arena);
    Store__PeerChange change = STORE__PEER_CHANGE__INIT;
    Store__PeeringRow identity = STORE__PEERING_ROW__INIT;
    const Store__Command command = peer_info_command(&change);

    for (size_t i = 0; i < all.count; i++)
        if (!all.rows[i]->is_removing && !all.rows[i]->authorities) {
            rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION,
                          "upgrade all of its nodes and wait for its link, or remove the peer",
                          "peer %s has not announced support for replacing a CA",
                          all.rows[i]->name);
            return;
        }
    peer_info_new_authority(&call->arena, &identity.next_certificate, &identity.next_key);
    change.step = STORE__PEER_CHANGE__STEP__IDENTITY;
    change.identity = &identity;
    services_propose(call, &command, authority_proposed);
}

/* ---- The service ------------------------------------------------------------------------- */

static const struct authority_kind authority_kinds[] = {
    {"cluster", "start those nodes, or remove them with presencectl node remove",
     authority_read_cluster, authority_replace_cluster},
    {"peering", "repair the links to those peers, or remove them with presencectl peer remove",
     authority_read_peering, authority_replace_peering},
};

static void authority_refuse_second(struct rpc_call *call)
{
    rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION,
                  "presencectl ca list shows what it waits for",
                  "a replacement of that CA is under way");
}

static void authority_proposed(struct rpc_call *call, const Store__Result *result)
{
    const struct authority_kind *kind = call->user;
    const Admin__Authority *ca = kind->read(services_context_of(call), &call->arena);

    if (result->outcome != STORE__RESULT__OUTCOME__DONE)
        authority_refuse_second(call);
    else if (ca)
        rpc_call_finish(call, &ca->base);
    else
        rpc_call_fail(call, RPC_STATUS_INTERNAL, NULL, "the CA cannot be read");
}

static void authority_handle_replace(struct rpc_call *call,
                                     const Admin__ReplaceAuthorityRequest *request)
{
    const struct authority_kind *kind = NULL;

    for (size_t i = 0; i < COUNT_OF(authority_kinds); i++)
        if (strcmp(authority_kinds[i].name, request->name) == 0)
            kind = &authority_kinds[i];
    if (!kind) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL, "the CA is cluster or peering");
        return;
    }
    if (!services_context_has_directory(call))
        return;
    const Admin__Authority *ca = kind->read(services_context_of(call), &call->arena);
    call->user = UNCONST(kind);
    if (!ca)
        rpc_call_fail(call, RPC_STATUS_NOT_FOUND, NULL, "there is no %s CA yet", kind->name);
    else if (strcmp(ca->state, AUTHORITY_CURRENT) != 0 &&
             strcmp(ca->state, AUTHORITY_OUTDATED) != 0)
        authority_refuse_second(call);
    else
        kind->replace(call);
}

static void authority_handle_list(struct rpc_call *call,
                                  const Admin__ListAuthoritiesRequest *request)
{
    Admin__Authority *all[COUNT_OF(authority_kinds)];
    Admin__AuthorityList list = ADMIN__AUTHORITY_LIST__INIT;
    (void)request;

    if (!services_context_has_directory(call))
        return;
    list.authorities = all;
    for (size_t i = 0; i < COUNT_OF(authority_kinds); i++) {
        all[list.n_authorities] =
            authority_kinds[i].read(services_context_of(call), &call->arena);
        list.n_authorities += all[list.n_authorities] != NULL;
    }
    rpc_call_finish(call, &list.base);
}

static void authority_check(struct check_report *report)
{
    for (size_t i = 0; i < COUNT_OF(authority_kinds); i++) {
        CLEANUP(strbuf_done) struct strbuf names = {0};
        const Admin__Authority *ca = authority_kinds[i].read(report->services, &report->arena);
        for (size_t k = 0; ca && k < ca->n_waiting_for; k++)
            strbuf_printf(&names, "%s%s", k ? ", " : "", ca->waiting_for[k]);
        if (ca && strcmp(ca->state, AUTHORITY_OUTDATED) == 0)
            check_report_add(report, "credentials.replacement", CHECK_REPORT_WARN,
                             "presencectl ca replace peering",
                             "the cluster CA was replaced, but the peering CA was not");
        if (names.size > 0)
            check_report_add(
                report, "credentials.replacement", CHECK_REPORT_WARN, authority_kinds[i].fix,
                "the previous %s CA is still trusted: its replacement waits for %s", ca->name,
                names.data);
    }
}

static const struct rpc_method authority_methods[] = {
    ADMIN_METHOD(AuthorityService_List, VIEWER, authority_handle_list),
    ADMIN_METHOD(AuthorityService_Replace, ADMIN, authority_handle_replace),
};

static const struct check_report_family authority_checks[] = {
    {"credentials", authority_check, true}};

const struct services_module authority_module = {SERVICES_METHODS(authority_methods),
                                                 SERVICES_CHECKS(authority_checks)};
