/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/peering/peer_status.h"

#include "base/sys/metric.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "cluster/pki/cluster_ca.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/config/host_port.h"
#include "cluster/services/core/check_report.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/peering/peer_mesh.h"
#include "cluster/services/peering/peer_report.h"
#include "proto/rpc/rpc_message.h"
#include "replication/read/read.h"
#include "replication/read/read_peer.h"
#include "replication/replica.h"

enum { STATUS_LAG_WARN_MS = 60000, STATUS_DUPLICATES_NAMED = 5 };

static uint64_t status_lag_ms(const struct statedb_view *view, uint64_t peer, uint64_t trimmed,
                              struct arena *arena)
{
    const uint64_t now_us = monoclock_wall_us();
    READ_EACH (read_peer_outbox, oldest, view, peer, trimmed, arena, NULL)
        return (now_us - MIN(now_us, oldest.row->item->position)) / 1000;
    return 0;
}

static const char *status_state(const struct statedb_view *view, const Store__PeerRow *row,
                                const Store__PeerQueueRow *queue)
{
    if (row->is_removing || !queue)
        return "removing";
    if (!peer_mesh_is_up(row))
        return row->error[0] || row->silence ? "down" : "connecting";
    return read_peer_is_syncing(view, row) || !row->synced_us ? "syncing" : "up";
}

struct metric *peer_status_heard(const char *name)
{
    return metric_gauge("peer_heard_timestamp_seconds",
                        "When the last frame of a peer cluster arrived; 0: none has.", "peer",
                        name);
}

static void status_add_inbound(Admin__Peer *peer, const Store__PeerRow *row)
{
    peer->is_sending = row->is_up;
    peer->heard_us = (uint64_t)(metric_value(peer_status_heard(row->name)) * 1000000);
    peer->is_receiving = !row->silence && peer->heard_us;
    if (!row->silence)
        return;
    peer->heard_us = MAX(peer->heard_us, row->silence->heard_us);
    if (!row->error[0]) {
        peer->since_us = row->silence->noticed_us;
        peer->error = UNCONST("nothing arrives from it; it may not reach port 7400 here");
    }
}

Admin__Peer *peer_status_of(const struct statedb_view *view, const Store__PeerRow *row,
                            struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf digits = {0};
    Admin__Peer *peer = RPC_MESSAGE_NEW(arena, admin__peer);
    const Store__PeerQueueRow *queue = read_peer_queue(view, row->id, arena);
    uint8_t fingerprint[CLUSTER_CA_FINGERPRINT_SIZE] = {0};

    peer->name = row->name;
    peer->state = arena_text(arena, span_text(status_state(view, row, queue)));
    peer->error = row->error;
    peer->since_us = row->changed_us;
    peer->user_count = row->user_count;
    peer->room_count = row->room_count;
    peer->synced_us = row->synced_us;
    status_add_inbound(peer, row);
    peer_report_fill(peer, view, row->id, arena);
    peer->domains = row->cluster->domains;
    peer->n_domains = row->cluster->n_domains;
    peer->addresses = arena_zeroed(arena, (row->cluster->n_endpoints + 1) * sizeof(void *));
    for (size_t i = 0; i < row->cluster->n_endpoints; i++)
        peer->addresses[peer->n_addresses++] = host_port_format(
            row->cluster->endpoints[i]->host, row->cluster->endpoints[i]->port, arena);
    (void)cluster_ca_fingerprint(span_text(row->cluster->authority), fingerprint);
    for (size_t i = 0; i < sizeof(fingerprint); i++)
        strbuf_printf(&digits, "%02x", fingerprint[i]);
    peer->fingerprint = arena_text(arena, strbuf_span(&digits));
    if (queue && queue->count > 0) {
        peer->queue_depth = queue->count;
        peer->queue_bytes = queue->size;
        peer->lag_ms = status_lag_ms(view, row->id, queue->trimmed, arena);
    }
    return peer;
}

struct status_duplicates {
    const struct statedb_view *view;
    struct arena *arena;
    struct read_peer_list peers;
    Admin__DuplicateList *list;
    size_t max;
};

static bool status_add_duplicate(struct span address, void *arg)
{
    const struct status_duplicates *d = arg;
    Admin__DuplicateList *list = d->list;

    if (list->n_duplicates == d->max) {
        list->next_page_token = list->duplicates[d->max - 1]->address;
        return false;
    }
    Admin__Duplicate *one = RPC_MESSAGE_NEW(d->arena, admin__duplicate);
    one->address = arena_text(d->arena, address);
    one->is_local = read_peer_home(d->view, address) == 0;
    one->peers = arena_zeroed(d->arena, (d->peers.count + 1) * sizeof(void *));
    for (size_t i = 0; i < d->peers.count; i++) {
        const uint64_t id = d->peers.rows[i]->id;
        if (read_peer_entry(d->view, id, PEERING__DIRECTORY_ENTRY__KIND__USER, address,
                            d->arena) ||
            read_peer_entry(d->view, id, PEERING__DIRECTORY_ENTRY__KIND__ROOM, address,
                            d->arena))
            one->peers[one->n_peers++] = d->peers.rows[i]->name;
    }
    list->duplicates[list->n_duplicates++] = one;
    return true;
}

Admin__DuplicateList *peer_status_duplicates(const struct statedb_view *view, struct span after,
                                             size_t max, struct arena *arena)
{
    struct status_duplicates d = {view, arena, read_peer_all(view, arena),
                                  arena_zeroed(arena, sizeof(*d.list)), max};

    admin__duplicate_list__init(d.list);
    d.list->duplicates = arena_zeroed(arena, max * sizeof(void *));
    read_peer_duplicates(view, after, status_add_duplicate, &d);
    return d.list;
}

/* ---- presencectl check ------------------------------------------------------------------ */

static void status_check_peer(struct check_report *c, const Admin__Peer *peer,
                              uint32_t queue_max)
{
    if (strcmp(peer->state, "down") == 0)
        check_report_add(c, "peers.link", CHECK_REPORT_FAIL,
                         "check that the peer runs, that port 7400 is open in both directions, "
                         "and that it has not removed this cluster",
                         "peer %s is down: %s; %u items are queued", peer->name, peer->error,
                         (unsigned)peer->queue_depth);
    else if (strcmp(peer->state, "up") != 0)
        check_report_add(
            c, "peers.link", CHECK_REPORT_WARN,
            "if this lasts, run presencectl peer list in both clusters, and peer sync",
            "peer %s is still %s", peer->name, peer->state);
    else
        check_report_add(c, "peers.link", CHECK_REPORT_PASS, NULL,
                         "peer %s is up, with %u users", peer->name,
                         (unsigned)peer->user_count);
    peer_report_check(c, peer);
    if (peer->lag_ms > STATUS_LAG_WARN_MS || peer->queue_depth > queue_max / 2)
        check_report_add(c, "peers.queue", CHECK_REPORT_WARN,
                         "messages bounce at peering.queue_max and after peering.expiry",
                         "%u items wait for peer %s, the oldest for %llu s",
                         (unsigned)peer->queue_depth, peer->name,
                         (unsigned long long)peer->lag_ms / 1000);
}

static void status_check_listeners(struct check_report *c, const struct statedb_view *view,
                                   struct arena *arena)
{
    const Store__PeeringRow *identity = read_peer_identity(view, arena);

    for (size_t i = 0; identity && i < identity->n_endpoints; i++) {
        const Store__PeerEndpoint *at = identity->endpoints[i];
        READ_OWNED Store__NodeRow *node = NULL;
        if (at->error[0] && read_node(view, at->node_id, &node) == 1 && !node->is_removed)
            check_report_add(c, "peers.listener", CHECK_REPORT_WARN,
                             "free the port, or change listeners.peering in node.yaml",
                             "%s accepts no peers: %s", node->name, at->error);
    }
}

void peer_status_check(struct check_report *c)
{
    CLEANUP(arena_done) struct arena arena = {0};
    CLEANUP(strbuf_done) struct strbuf names = {0};
    const struct statedb_view *view = replica_view(c->services->replica);
    const struct read_peer_list all = read_peer_all(view, &arena);
    struct cluster_settings settings;

    cluster_settings_get(&settings, view);
    status_check_listeners(c, view, &arena);
    peer_mesh_check(c);
    for (size_t i = 0; i < all.count; i++) {
        const Admin__Peer *peer = peer_status_of(view, all.rows[i], &arena);
        status_check_peer(c, peer, settings.peering_queue_max);
        /* A peer at the floor reports its walls, also if it has none. */
        if (strcmp(peer->state, "up") == 0 && !all.rows[i]->walls_digest)
            check_report_add(c, "peers.version", CHECK_REPORT_WARN,
                             "upgrade all nodes there, and finish the upgrade",
                             "peer %s runs a release that this one does not support, or "
                             "has not finished its upgrade; it may refuse items",
                             peer->name);
    }
    const Admin__DuplicateList *list =
        peer_status_duplicates(view, SPAN(""), STATUS_DUPLICATES_NAMED, &arena);
    for (size_t i = 0; i < list->n_duplicates; i++)
        strbuf_printf(&names, "%s%s", i ? ", " : "", list->duplicates[i]->address);
    if (names.size > 0)
        check_report_add(c, "peers.duplicates", CHECK_REPORT_WARN,
                         "presencectl peer duplicates lists all; keep each in one cluster",
                         "more than one cluster is home to %s%s", names.data,
                         list->next_page_token[0] ? ", ..." : "");
}
