/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/telephony/telephony_learned.h"

#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/utf8.h"
#include "cluster/services/config/host_port.h"
#include "cluster/services/config/public_url.h"
#include "cluster/services/directory/topology.h"
#include "cluster/services/ils/ils_directory.h"
#include "cluster/services/ils/ils_message.h"
#include "cluster/services/ils/ils_status.h"
#include "cluster/services/oauth/oauth_keys.h"
#include "cluster/services/object/object_store.h"
#include "cluster/services/telephony/telephony_remote.h"
#include "proto/rpc/object/object_rules.h"
#include "proto/rpc/rpc_message.h"

enum { LEARNED_OPS_FULL = 400 }; /* a further cluster waits for the next command */
enum { LEARNED_SERVERS_MAX = 16 };

void telephony_learned_export(const struct statedb_view *view, Admin__TokenKeyExport *answer,
                              struct arena *arena)
{
    const struct ils_network network = ils_store_read(view, arena);
    struct topology topology;

    answer->public_url = public_url_read(view, arena);
    if (topology_read(view, arena, &topology) < 0)
        topology.count = 0;
    answer->servers = arena_zeroed(arena, (topology.count + 1) * sizeof(char *));
    for (size_t i = 0; i < topology.count; i++)
        answer->servers[answer->n_servers++] = UNCONST(topology.nodes[i].address);
    answer->ils_role = network.config->role;
    if (!network.own || !ils_store_is_hub(network.own->member))
        return;
    answer->ils_clusters = arena_zeroed(arena, network.count * sizeof(void *));
    for (size_t i = 0; i < network.count; i++) {
        const Peering__IlsMember *member = network.rows[i]->member;
        const Peering__Endpoint *server = ils_directory_server(member);
        if (network.rows[i] == network.own || !server)
            continue;
        Admin__IlsKeyExport *one = RPC_MESSAGE_NEW(arena, admin__ils_key_export);
        one->cluster_id = member->cluster_id;
        one->role = member->role;
        one->address = server->client_host;
        one->port = server->services_port;
        one->version = member->software;
        one->keys = member->keys;
        one->revocation_index = network.rows[i]->version;
        one->public_url = public_url_clean(member->public_url, arena);
        one->servers = arena_zeroed(arena, member->n_endpoints * sizeof(char *));
        for (size_t k = 0; k < member->n_endpoints; k++)
            one->servers[one->n_servers++] = member->endpoints[k]->client_host;
        one->reason = ils_status_describe(&network, network.rows[i], arena)->reason;
        answer->ils_clusters[answer->n_ils_clusters++] = one;
    }
}

/* ---- On the central cluster ------------------------------------------------------------- */

void telephony_learned_read_servers(const struct xml_node *element,
                                    Admin__TelephonyCluster *cluster, struct arena *arena)
{
    cluster->public_url = public_url_clean(telephony_remote_text(element, "publicUrl"), arena);
    cluster->servers = arena_zeroed(arena, LEARNED_SERVERS_MAX * sizeof(char *));
    cluster->n_servers = 0;
    for (const struct xml_node *e = xml_node_child(element, "server", NULL);
         e && cluster->n_servers < LEARNED_SERVERS_MAX; e = xml_node_next(e, "server", NULL)) {
        const struct span text = xml_node_first_text(e);
        char *host = text.size > 0 ? arena_text(arena, text) : NULL;
        if (host && host_port_is_host(host))
            cluster->servers[cluster->n_servers++] = host;
    }
}

struct learned_sync {
    const struct statedb_view *view;
    const Admin__TelephonyCluster *hub;
    const char *former_id; /* the hub's cluster ID before this sync */
    Admin__TelephonyCluster **all;
    size_t count;
    struct object_batch *batch;
};

static bool learned_is_ours(const struct learned_sync *s, const Admin__TelephonyCluster *entry)
{
    return entry->learned_from[0] &&
           (ils_store_is_same(entry->learned_from, s->hub->cluster_id) ||
            ils_store_is_same(entry->learned_from, s->former_id));
}

/* The administrator's entry of a cluster, or the learned one. */
static Admin__TelephonyCluster *learned_find(const struct learned_sync *s, const char *id,
                                             bool is_learned)
{
    for (size_t i = 0; i < s->count; i++)
        if (ils_store_is_same(s->all[i]->cluster_id, id) &&
            (s->all[i]->learned_from[0] != '\0') == is_learned)
            return s->all[i];
    return NULL;
}

Admin__TelephonyCluster *telephony_learned_hub(const struct statedb_view *view,
                                               const Admin__TelephonyCluster *cluster,
                                               struct arena *arena)
{
    struct learned_sync s = {0};

    if (!cluster->learned_from[0])
        return object_value_clone(cluster, arena);
    if (OBJECT_ALL(view, kinds_telephony_cluster, arena, &s.all, &s.count) < 0)
        return NULL;
    return learned_find(&s, cluster->learned_from, false);
}

/* Whether another working hub also advertises the entry. */
static bool learned_has_other_hub(const struct learned_sync *s,
                                  const Admin__TelephonyCluster *entry)
{
    const Admin__TelephonyCluster *hub = learned_find(s, entry->learned_from, false);
    return !learned_is_ours(s, entry) && hub && !hub->reason[0];
}

/* NULL if it is malformed, or if its name or address belongs to another entry. */
static Admin__TelephonyCluster *learned_entry(const struct learned_sync *s,
                                              const Admin__TelephonyCluster *stored,
                                              const struct xml_node *element)
{
    struct arena *arena = &s->batch->arena;
    Admin__TelephonyCluster *entry =
        stored ? object_value_clone(stored, arena) : OBJECT_NEW(kinds_telephony_cluster, arena);
    struct object_error error;

    entry->name = entry->cluster_id =
        arena_text(arena, span_text(telephony_remote_text(element, "clusterId")));
    entry->address = arena_text(arena, span_text(telephony_remote_text(element, "address")));
    entry->ils_role = utf8_printable(telephony_remote_text(element, "role"), arena);
    entry->remote_version = utf8_printable(telephony_remote_text(element, "version"), arena);
    entry->learned_from = s->hub->cluster_id;
    entry->axl_user = entry->axl_password = entry->name; /* only for the field rules */
    if (!object_value_parse(entry, "port", span_text(telephony_remote_text(element, "port")),
                            arena, &error) ||
        !object_rules_check(&kinds_telephony_cluster, entry, arena, &error))
        return NULL;
    entry->axl_user = entry->axl_password = arena_text(arena, SPAN(""));
    telephony_learned_read_servers(element, entry, arena);
    for (size_t i = 0; i < s->count; i++)
        if (s->all[i] != stored && (ils_store_is_same(s->all[i]->name, entry->name) ||
                                    ils_store_is_same(s->all[i]->address, entry->address)))
            return NULL;
    return entry;
}

/* If the hub has not received the keys yet, the stored ones are kept. */
static void learned_stage_keys(const struct learned_sync *s, Admin__TelephonyCluster *entry,
                               const struct xml_node *element, struct object_batch *batch)
{
    CLEANUP(strbuf_done) struct strbuf why = {0};
    const struct span keys = span_text(telephony_remote_text(element, "keys"));
    const char *outage = telephony_remote_text(element, "reason");
    const int count =
        keys.size ? oauth_keys_stage_replace(s->view, span_text(entry->uuid), keys, batch, &why)
                  : -1;
    enum telephony_remote_status status = TELEPHONY_REMOTE_UNSUPPORTED;

    if (count >= 0)
        entry->key_count = (uint32_t)count;
    if (outage[0]) {
        status = TELEPHONY_REMOTE_UNREACHABLE;
        strbuf_clear(&why);
        strbuf_printf(&why, "from the hub %s: %s", s->hub->cluster_id, outage);
    } else if (count > 0) {
        status = TELEPHONY_REMOTE_OK;
    } else if (why.size == 0) {
        strbuf_add_text(&why, count == 0 ? "it has no token keys: oauth.enabled is false there"
                                         : "the hub has not received its keys yet");
    }
    entry->status =
        arena_text(&s->batch->arena, span_text(telephony_remote_status_name(status)));
    entry->reason = utf8_printable(strbuf_span(&why).ptr, &s->batch->arena);
}

static void learned_stage_cluster(const struct learned_sync *s, const struct xml_node *element)
{
    const char *id = telephony_remote_text(element, "clusterId");
    const Admin__TelephonyCluster *stored = learned_find(s, id, true);
    struct object_batch *batch = s->batch;

    if (!ils_message_is_cluster_id(id) || learned_find(s, id, false) ||
        (stored && learned_has_other_hub(s, stored)))
        return;
    Admin__TelephonyCluster *entry = learned_entry(s, stored, element);
    if (!entry)
        return;
    /* The entry precedes its keys, which need its uuid, and gets its status after them. */
    const size_t at = batch->count;
    const Store__ObjectOp__Mode mode = stored ? OBJECT_BATCH_REPLACE : OBJECT_BATCH_CREATE;
    entry->uuid = object_batch_put(batch, &kinds_telephony_cluster, entry, mode)->row->uuid;
    learned_stage_keys(s, entry, element, batch);
    if (!stored || batch->count > at + 1 || !ils_store_is_equal(entry, stored)) {
        entry->synchronized_us = entry->reason[0] ? entry->synchronized_us : wallclock_us();
        Store__ObjectOp *op = object_batch_put(batch, &kinds_telephony_cluster, entry, mode);
        batch->ops[at] = op;
    }
    batch->count--;
}

static const struct xml_node *learned_next(const struct xml_node *element)
{
    return xml_node_next(element, "ilsCluster", NULL);
}

static bool learned_is_listed(const struct xml_node *first, const char *id)
{
    for (const struct xml_node *e = first; e; e = learned_next(e))
        if (ils_store_is_same(telephony_remote_text(e, "clusterId"), id))
            return true;
    return false;
}

/* An entry that a presence gateway refers to stays, without keys. */
static void learned_stage_drop(const struct learned_sync *s,
                               const Admin__TelephonyCluster *stored)
{
    Admin__TelephonyCluster entry = *stored;
    struct arena *arena = &s->batch->arena;

    entry.key_count = 0;
    entry.status = arena_text(
        arena, span_text(telephony_remote_status_name(TELEPHONY_REMOTE_UNSUPPORTED)));
    entry.reason = arena_text(arena, SPAN("its hub no longer passes it on"));
    (void)object_batch_put(s->batch, &kinds_telephony_cluster, &entry, OBJECT_BATCH_REPLACE);
    (void)oauth_keys_stage_drop(s->view, span_text(entry.uuid), s->batch);
    object_batch_delete(s->batch, &kinds_telephony_cluster, span_text(entry.name))
        ->is_required = false;
}

bool telephony_learned_stage(const struct statedb_view *view,
                             const Admin__TelephonyCluster *hub, const struct xml_node *answer,
                             struct object_batch *batch)
{
    struct learned_sync s = {.view = view, .hub = hub, .former_id = "", .batch = batch};
    const struct xml_node *first = answer ? xml_node_child(answer, "ilsCluster", NULL) : NULL;
    size_t listed = 0;

    if (OBJECT_ALL(view, kinds_telephony_cluster, &batch->arena, &s.all, &s.count) < 0)
        return false;
    for (size_t i = 0; i < s.count; i++)
        if (strcmp(s.all[i]->uuid, hub->uuid) == 0)
            s.former_id = s.all[i]->cluster_id;
    for (size_t i = 0; i < s.count && (!answer || batch->count < OBJECT_BATCH_OPS_FULL); i++)
        if (learned_is_ours(&s, s.all[i]) && (!learned_is_listed(first, s.all[i]->cluster_id) ||
                                              learned_find(&s, s.all[i]->cluster_id, false)))
            learned_stage_drop(&s, s.all[i]);
    for (const struct xml_node *e = first; e && listed++ < ILS_STORE_CLUSTERS_MAX;
         e = learned_next(e)) {
        if (batch->count >= LEARNED_OPS_FULL)
            return false;
        learned_stage_cluster(&s, e);
    }
    return batch->count < OBJECT_BATCH_OPS_FULL;
}
