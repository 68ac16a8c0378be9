/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/telephony/phone/phone_destinations.h"

#include <strings.h>

#include "base/sys/log.h"
#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/telephony/telephony_remote.h"
#include "proto/rpc/rpc_message.h"
#include "proto/xml/xml_builder.h"
#include "replication/read/read_node.h"
#include "replication/replica.h"

enum { DESTINATIONS_TIMEOUT_MS = 5000, DESTINATIONS_TRUNKS_MAX = 32 };

/* Goes through the trunks of one cluster, a request at a time. */
struct destinations_run {
    struct services_context *services;
    struct http_client *const *client;
    struct arena arena;
    const Admin__TelephonyCluster *cluster;
    const char *trunks[DESTINATIONS_TRUNKS_MAX];
    size_t count, next;
};

/* A trunk's destinations, as they should be. */
struct destinations_list {
    const char *hosts[OBJECT_LIST_MAX], *ports[OBJECT_LIST_MAX];
    size_t count;
};

const char *phone_destinations_host(const Store__NodeRow *node)
{
    if (node->is_removed || node->role != STORE__NODE_ROLE__NODE_FULL || node->n_addresses == 0)
        return NULL;
    return node->client_address[0] ? node->client_address : node->addresses[0];
}

void phone_destinations_add(struct xml_builder *tags, const char *host, const char *port,
                            size_t order)
{
    xml_builder_open(tags, "destination");
    xml_builder_leaf(tags, strchr(host, ':') ? "addressIpv6" : "addressIpv4", host);
    if (port[0])
        xml_builder_leaf(tags, "port", port);
    xml_builder_leaf_number(tags, "sortOrder", order);
    xml_builder_close(tags);
}

/* ---- The wanted destinations ------------------------------------------------------------ */

static bool destinations_is_node(const Store__NodeRow *node, const char *host)
{
    bool is_node = strcasecmp(node->client_address, host) == 0;
    for (size_t i = 0; !is_node && i < node->n_addresses; i++)
        is_node = strcasecmp(node->addresses[i], host) == 0;
    return is_node && host[0];
}

enum destinations_holder { HOLDER_OTHER, HOLDER_REMOVED, HOLDER_NODE };

static enum destinations_holder destinations_holder(const struct statedb_view *view,
                                                    const char *host, int *ret_rc)
{
    enum destinations_holder holder = HOLDER_OTHER;
    READ_EACH (read_node_table, it, view, ret_rc)
        if (holder != HOLDER_NODE && destinations_is_node(it.row, host))
            holder = it.row->is_removed ? HOLDER_REMOVED : HOLDER_NODE;
    return holder;
}

static bool destinations_append(struct destinations_list *list, const char *host,
                                const char *port)
{
    if (list->count == OBJECT_LIST_MAX)
        return false;
    list->hosts[list->count] = host;
    list->ports[list->count++] = port;
    return true;
}

/* Returns whether the trunk is this cluster's and must change. first: its first `destination`.
 */
static bool destinations_plan(const struct statedb_view *view, const struct xml_node *first,
                              struct arena *arena, struct destinations_list *list)
{
    const char *own_port = NULL; /* of a destination that is a node */
    bool has_changed = false;
    int rc = 0;

    for (const struct xml_node *e = first; e && rc >= 0;
         e = xml_node_next(e, "destination", NULL)) {
        const char *host = telephony_remote_text(e, "addressIpv4");
        const char *port = telephony_remote_text(e, "port");
        host = host[0] ? host : telephony_remote_text(e, "addressIpv6");
        const enum destinations_holder holder = destinations_holder(view, host, &rc);
        if (holder == HOLDER_NODE)
            own_port = port;
        if (holder == HOLDER_REMOVED)
            has_changed = true;
        else
            (void)destinations_append(list, host, port);
    }
    if (!own_port || rc < 0)
        return false;
    READ_EACH (read_node_table, it, view, &rc) {
        const char *host = phone_destinations_host(it.row);
        bool is_missing = host != NULL;
        for (size_t i = 0; is_missing && i < list->count; i++)
            is_missing = !destinations_is_node(it.row, list->hosts[i]);
        if (is_missing)
            has_changed |=
                destinations_append(list, arena_text(arena, span_text(host)), own_port);
    }
    return has_changed && rc >= 0;
}

/* ---- The requests ----------------------------------------------------------------------- */

static void destinations_end(struct destinations_run *run)
{
    arena_wipe(&run->arena);
    free(run);
}

static void destinations_ask(struct destinations_run *run, const char *operation,
                             const char *arguments, telephony_remote_fn answered)
{
    if (*run->client)
        telephony_remote_ask(*run->client, run->cluster, operation, arguments,
                             DESTINATIONS_TIMEOUT_MS, answered, run);
    else
        destinations_end(run);
}

static void destinations_trunk_read(const struct telephony_remote_reply *reply, void *arg);

/* Goes on with the next trunk, after any reply. */
static void destinations_continue(const struct telephony_remote_reply *reply, void *arg)
{
    CLEANUP(xml_builder_done) struct xml_builder tags = {0};
    struct destinations_run *run = arg;

    if (reply->status != TELEPHONY_REMOTE_OK)
        log_warn("telephony: a trunk's destinations cannot be kept current",
                 LOG_STR("cluster", run->cluster->name), LOG_STR("why", reply->reason));
    if (run->next == run->count) {
        destinations_end(run);
        return;
    }
    xml_builder_leaf(&tags, "name", run->trunks[run->next++]);
    destinations_ask(run, "getSipTrunk", xml_builder_finish(&tags).ptr,
                     destinations_trunk_read);
}

static void destinations_trunk_read(const struct telephony_remote_reply *reply, void *arg)
{
    static const char *const path[] = {"sipTrunk", "destinations", "destination"};
    CLEANUP(xml_builder_done) struct xml_builder tags = {0};
    struct destinations_run *run = arg;
    struct destinations_list list = {0};
    const struct xml_node *e = reply->status == TELEPHONY_REMOTE_OK ? reply->result : NULL;
    const char *trunk = run->trunks[run->next - 1];

    for (size_t i = 0; e && i < COUNT_OF(path); i++)
        e = xml_node_child(e, path[i], NULL);
    if (!destinations_plan(replica_view(run->services->replica), e, &run->arena, &list)) {
        destinations_continue(reply, run);
        return;
    }
    log_info("telephony: updating a trunk's destinations",
             LOG_STR("cluster", run->cluster->name), LOG_STR("trunk", trunk));
    xml_builder_leaf(&tags, "name", trunk);
    xml_builder_open(&tags, "destinations");
    for (size_t i = 0; i < list.count; i++)
        phone_destinations_add(&tags, list.hosts[i], list.ports[i], i + 1);
    destinations_ask(run, "updateSipTrunk", xml_builder_finish(&tags).ptr,
                     destinations_continue);
}

static void destinations_trunks_listed(const struct telephony_remote_reply *reply, void *arg)
{
    struct destinations_run *run = arg;
    const struct xml_node *e = reply->status == TELEPHONY_REMOTE_OK
                                   ? xml_node_child(reply->result, "sipTrunk", NULL)
                                   : NULL;

    for (; e && run->count < DESTINATIONS_TRUNKS_MAX; e = xml_node_next(e, "sipTrunk", NULL))
        run->trunks[run->count++] =
            arena_text(&run->arena, span_text(telephony_remote_text(e, "name")));
    destinations_continue(reply, run);
}

void phone_destinations_update(struct services_context *services,
                               struct http_client *const *client,
                               const Admin__TelephonyCluster *cluster)
{
    CLEANUP(strbuf_wipe) struct strbuf packed = {0};
    struct destinations_run *run = mem_zeroed(1, sizeof(*run));
    ProtobufCMessage *copy = NULL;

    rpc_message_pack(&cluster->base, &packed);
    if (rpc_message_unpack(cluster->base.descriptor, strbuf_span(&packed), &run->arena, &copy) <
        0) {
        destinations_end(run);
        return;
    }
    run->services = services;
    run->client = client;
    run->cluster = (const Admin__TelephonyCluster *)copy;
    destinations_ask(run, "listSipTrunk",
                     "<searchCriteria><name>%</name></searchCriteria>"
                     "<returnedTags><name/></returnedTags>",
                     destinations_trunks_listed);
}
