/* SPDX-License-Identifier: Apache-2.0 */
#include "node/peering/peering_service.h"

#include "base/event/loop.h"
#include "base/event/wakeup.h"
#include "base/sys/log.h"
#include "base/sys/metric.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "cluster/pki/cluster_ca.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/peering/peer_home.h"
#include "cluster/services/peering/peer_info.h"
#include "cluster/services/peering/peer_mesh.h"
#include "cluster/services/peering/peer_report.h"
#include "cluster/services/peering/peer_status.h"
#include "cluster/services/restore/restore_record.h"
#include "node/im/core/im_worker.h"
#include "node/im/remote/remote_call.h"
#include "node/im/remote/remote_peer.h"
#include "node/peering/peering_item.h"
#include "node/peering/peering_link.h"
#include "node/peering/peering_rooms.h"
#include "node/peering/peering_server.h"
#include "node/peering/peering_uploads.h"
#include "proto/rpc/rpc_message.h"
#include "replication/config_watch.h"
#include "replication/raft/level.h"
#include "replication/read/read_node.h"
#include "replication/read/read_peer.h"
#include "replication/read/read_wall.h"
#include "replication/replica.h"

enum { SERVICE_TICK_MS = 200, SERVICE_SLOW_TICKS = 5, SERVICE_AUTHORITY_TICKS = 25 };

struct peering_service {
    struct peering_context context;
    struct peering_server *server;
    struct peering_calls calls;
    struct peering_uploads uploads;
    struct {
        uint64_t peer;
        struct peering_link *link;
    } links[READ_PEER_COUNT_MAX];
    size_t link_count;
    struct wakeup *wakeup; /* while there are links */
    struct wheel_timer tick;
    struct hashmap gauges; /* names of the peers that have gauges */
    unsigned ticks;
    int listen_rc;
    bool is_listener, is_proposing;
};

/* ---- Links ------------------------------------------------------------------------------ */

static void service_woken(uint64_t applied, void *arg)
{
    const struct peering_service *s = arg;
    (void)applied;
    for (size_t i = 0; i < s->link_count; i++)
        peering_link_wake(s->links[i].link);
}

static void service_follow_store(struct peering_service *s)
{
    struct replica *replica = im_replica(s->context.im);

    if (s->link_count > 0 && !s->wakeup &&
        wakeup_open(s->context.loop, service_woken, s, &s->wakeup) == 0)
        replica_listen(replica, s->wakeup);
    if (s->link_count == 0 && s->wakeup) {
        replica_unlisten(replica, s->wakeup);
        wakeup_close(STEAL(s->wakeup));
    }
}

static struct peering_link *service_take_link(struct peering_service *s, uint64_t peer)
{
    for (size_t i = 0; i < s->link_count; i++)
        if (s->links[i].peer == peer)
            return STEAL(s->links[i].link);
    return peering_link_new(&s->context, peer);
}

/* Opens and closes links so that there is one for each peer that this worker serves. */
static void service_run_links(struct peering_service *s, const struct read_peer_list *peers)
{
    struct peering_link *links[READ_PEER_COUNT_MAX] = {NULL};
    char key[IM_PEER_KEY_SIZE];

    for (size_t i = 0; i < peers->count; i++)
        if (!peers->rows[i]->is_removing &&
            im_worker_of(s->context.im, im_peer_key(peers->rows[i]->id, key)) ==
                s->context.worker)
            links[i] = service_take_link(s, peers->rows[i]->id);
    for (size_t i = 0; i < s->link_count; i++)
        if (s->links[i].link)
            peering_link_close(s->links[i].link);
    s->link_count = 0;
    for (size_t i = 0; i < peers->count; i++) {
        if (!links[i])
            continue;
        s->links[s->link_count].peer = peers->rows[i]->id;
        s->links[s->link_count++].link = links[i];
        peering_link_tick(links[i], peers->rows[i]);
    }
    service_follow_store(s);
}

/* ---- The listener ----------------------------------------------------------------------- */

static void service_proposed(int rc, const Store__Result *result, void *arg)
{
    struct peering_service *s = arg;
    (void)rc, (void)result;
    s->is_proposing = false;
}

/* One change at a time; a later tick finds the others again. Returns whether it was proposed.
 */
static bool service_propose(struct peering_service *s, Store__PeerChange *change,
                            Store__PeerChange__Step step)
{
    if (s->is_proposing)
        return false;
    s->is_proposing = true;
    change->step = step;
    peering_context_propose(&s->context, change, service_proposed, s);
    return true;
}

/* Records where this node listens, or why it does not. */
static void service_announce(struct peering_service *s, const Store__PeeringRow *identity,
                             struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf error = {0}, wanted = {0}, stored = {0};
    const struct node_config_listener *where = &s->context.node->listeners.peering;
    Store__PeerChange change = STORE__PEER_CHANGE__INIT;
    Store__PeerEndpoint own = STORE__PEER_ENDPOINT__INIT;

    if (!where->is_enabled)
        strbuf_add_text(&error, "listeners.peering is disabled");
    else if (s->listen_rc < 0)
        strbuf_printf(&error, "cannot listen on %s port %u: %s", where->address,
                      (unsigned)where->port, err_name(s->listen_rc));
    own.node_id = s->context.node_id;
    own.endpoint = peer_info_endpoint(s->context.node, arena);
    own.ports = peer_info_ports(s->context.node, own.endpoint, arena);
    own.error = arena_text(arena, strbuf_span(&error));
    rpc_message_pack(&own.base, &wanted);
    for (size_t i = 0; i < identity->n_endpoints; i++)
        if (identity->endpoints[i]->node_id == own.node_id)
            rpc_message_pack(&identity->endpoints[i]->base, &stored);
    change.endpoint = &own;
    if (!span_equal(strbuf_span(&wanted), strbuf_span(&stored)))
        (void)service_propose(s, &change, STORE__PEER_CHANGE__STEP__ENDPOINT);
}

/* Every node gets a peer's heartbeats. The leader records when they stop, and when they resume.
 */
static void service_watch_silence(struct peering_service *s, const Store__PeerRow *row,
                                  bool is_leader)
{
    Store__PeerChange change = STORE__PEER_CHANGE__INIT;
    Store__PeerSilence silence = STORE__PEER_SILENCE__INIT;
    bool is_heard = false;
    const uint64_t quiet_ms = remote_peer_quiet_ms(s->context.worker, row->id, &is_heard);
    const uint64_t heard_us = is_heard ? monoclock_wall_us() - quiet_ms * 1000 : 0;
    const bool is_silent = quiet_ms >= s->context.outage_ms || (row->silence && !is_heard);

    metric_set(peer_status_heard(row->name), (double)heard_us / 1000000);
    if (!is_leader || row->is_removing || is_silent == (row->silence != NULL))
        return;
    silence.heard_us = is_silent ? heard_us : 0;
    silence.noticed_us = is_silent ? monoclock_wall_us() : 0;
    change.peer_id = row->id;
    change.silence = &silence;
    if (!service_propose(s, &change, STORE__PEER_CHANGE__STEP__LINK))
        return;
    if (is_silent)
        log_warn("peering: nothing arrives from the peer", LOG_STR("peer", row->name));
    else
        log_info("peering: the peer is heard again", LOG_STR("peer", row->name));
}

/* Begins to replace the peering CA after two thirds of its lifetime, if all peers can follow.
 */
static void service_renew_authority(struct peering_service *s,
                                    const Store__PeeringRow *identity,
                                    const struct read_peer_list *peers, struct arena *arena)
{
    Store__PeerChange change = STORE__PEER_CHANGE__INIT;
    Store__PeeringRow next = STORE__PEERING_ROW__INIT;
    int64_t from_s = 0, due_s = 0;

    if (identity->next_certificate[0] ||
        cluster_ca_renewal(span_text(identity->certificate), &from_s, &due_s) < 0 ||
        (int64_t)(monoclock_earliest_us() / 1000000) < due_s)
        return;
    for (size_t i = 0; i < peers->count; i++)
        if (!peers->rows[i]->is_removing && !read_peer_is_current(peers->rows[i]))
            return;
    peer_info_new_authority(arena, &next.next_certificate, &next.next_key);
    change.identity = &next;
    if (service_propose(s, &change, STORE__PEER_CHANGE__STEP__IDENTITY))
        log_info("peering: replacing the CA before it expires");
}

static void service_listen(struct peering_service *s)
{
    const struct node_config_listener *where = &s->context.node->listeners.peering;

    if (s->server || !where->is_enabled)
        return;
    const int rc = peering_server_open(&s->context, &s->server);
    if (rc < 0 && s->listen_rc == 0)
        log_warn("peering: cannot open the port, trying again",
                 LOG_STR("address", where->address), LOG_U64("port", where->port), LOG_RC(rc));
    s->listen_rc = rc;
}

/* ---- Metrics ---------------------------------------------------------------------------- */

static void service_set_gauges(const char *name, const Admin__Peer *peer, bool is_up)
{
    metric_set(metric_gauge("peer_up", "Whether the links to and from a peer cluster work.",
                            "peer", name),
               is_up);
    metric_set(
        metric_gauge("peer_users", "Users that a peer cluster is home to.", "peer", name),
        peer->user_count);
    metric_set(metric_gauge("peer_queue_items",
                            "Items that a peer cluster has not acknowledged.", "peer", name),
               peer->queue_depth);
    metric_set(metric_gauge("peer_lag_seconds",
                            "Age of the oldest item queued for a peer cluster.", "peer", name),
               (double)peer->lag_ms / 1000);
}

/* The gauges of a removed peer go to 0. */
static void service_measure(struct peering_service *s, const struct read_peer_list *peers,
                            struct arena *arena)
{
    static const Admin__Peer none = ADMIN__PEER__INIT;
    struct hashmap former = s->gauges;
    struct span name;

    s->gauges = (struct hashmap){0};
    for (size_t i = 0; i < peers->count; i++) {
        const Store__PeerRow *row = peers->rows[i];
        service_set_gauges(row->name, peer_status_of(s->context.view, row, arena),
                           peer_mesh_is_up(row));
        (void)hashmap_set(&s->gauges, span_text(row->name), s);
        (void)hashmap_remove(&former, span_text(row->name));
    }
    for (size_t at = 0; hashmap_next(&former, &at, &name, NULL);) {
        service_set_gauges(arena_text(arena, name), &none, false);
        metric_set(peer_status_heard(arena_text(arena, name)), 0);
    }
    hashmap_done(&former);
}

/* ---- The service ------------------------------------------------------------------------ */

static Peering__Features *service_features(const struct statedb_view *view,
                                           struct cluster_settings_federation *settings,
                                           struct arena *arena)
{
    Peering__Features *features = RPC_MESSAGE_NEW(arena, peering__features);
    const Store__FederationRow *row = settings->is_enabled && settings->is_with_peers
                                          ? read_peer_federation(view, arena)
                                          : NULL;
    features->home = peer_home_own(view, arena);
    features->keeps_retention = read_node_has_level(view, LEVEL_KEPT_MESSAGES);
    if (!row)
        return features;
    features->federation = RPC_MESSAGE_NEW(arena, peering__federation_policy);
    features->federation->allow = settings->allow;
    features->federation->deny = settings->deny;
    features->federation->accepts_dialback = settings->accepts_dialback;
    features->federation->dialback_secret = row->secret;
    return features;
}

static void service_load(struct peering_service *s, bool has_links, struct arena *arena)
{
    struct peering_context *c = &s->context;
    struct cluster_settings settings;

    cluster_settings_get(&settings, c->view);
    c->outage_ms = settings.peering_outage_after_ms;
    c->expiry_ms = settings.peering_expiry_ms;
    c->queue_max = settings.peering_queue_max;
    Peering__Frame info = PEERING__FRAME__INIT;
    if (has_links) { /* in this order, a switch in between omits neither CA */
        info.authorities = peer_info_authorities(c->view, arena);
        info.cluster = peer_info_own(c->view, arena);
        info.mesh = info.authorities ? peer_mesh_own(c->view, arena) : NULL;
        info.features = service_features(c->view, &settings.federation, arena);
        info.walls = read_wall_own(c->view, arena);
    }
    strbuf_clear(&c->info);
    rpc_message_pack(&info.base, &c->info);
}

static void service_ticked(struct wheel_timer *timer, void *arg)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    struct peering_service *s = arg;
    struct peering_context *c = &s->context;
    const Store__PeeringRow *identity = read_peer_identity(c->view, &arena);
    struct replica_status status;

    if (!identity && c->worker->config_watch) {
        config_watch_await(c->worker->config_watch, timer, CONFIG_WATCH_FOREVER);
        return;
    }
    loop_timer_after(c->loop, timer, SERVICE_TICK_MS);
    if (!identity)
        return;
    const bool is_slow_tick = s->ticks++ % SERVICE_SLOW_TICKS == 0;
    const bool is_renewed = peering_context_renew(c, identity);
    struct read_peer_list peers = read_peer_all(c->view, &arena);
    im_set_peered(c->im);
    replica_status(im_replica(c->im), &status);
    service_load(s, status.is_leader, &arena);
    if (s->is_listener) {
        service_listen(s);
        service_announce(s, identity, &arena);
        for (size_t i = 0; i < peers.count; i++)
            service_watch_silence(s, peers.rows[i], status.is_leader);
        if (status.is_leader && s->ticks % SERVICE_AUTHORITY_TICKS == 0)
            service_renew_authority(s, identity, &peers, &arena);
    }
    if (s->server)
        peering_server_refresh(s->server, is_renewed);
    if (s->is_listener && is_slow_tick)
        service_measure(s, &peers, &arena);
    remote_peer_watch(c->worker, c->outage_ms);
    if (!status.is_leader)
        peers.count = 0;
    for (size_t i = 0; s->is_listener && is_slow_tick && i < peers.count; i++)
        peering_rooms_expire(c, peers.rows[i]->id);
    service_run_links(s, &peers);
}

struct peering_service *peering_service_open(struct im *im, unsigned worker_index,
                                             const struct node_config *node,
                                             const struct upload_config *uploads,
                                             peering_context_relay_fn convert_relayed)
{
    static const char help[] = "Items exchanged with peer clusters.";
    struct peering_service *s = mem_zeroed(1, sizeof(*s));

    s->context = (struct peering_context){
        .loop = im->loops[worker_index],
        .im = im,
        .worker = im->workers[worker_index],
        .view = im_view(im),
        .node = node,
        .convert_relayed = convert_relayed,
        .node_id = im->config.node_id,
        .sent = metric_counter("peer_items_total", help, "direction", "out"),
        .received = metric_counter("peer_items_total", help, "direction", "in"),
        .refused =
            metric_counter("peer_items_refused_total",
                           "Items from peer clusters that were invalid or spoke for others."),
        .expired =
            metric_counter("peer_messages_expired_total",
                           "Messages for peer clusters that bounced after peering.expiry."),
        .holds = 1};
    peer_report_register();
    s->is_listener = s->context.loop == peering_service_listener_loop(im);
    s->calls.context = &s->context;
    if (s->is_listener && uploads) {
        peering_uploads_init(&s->uploads, &s->calls, uploads);
        s->context.uploads = &s->uploads;
    }
    s->tick = (struct wheel_timer){.expired = service_ticked, .arg = s};
    service_ticked(&s->tick, s);
    return s;
}

struct loop *peering_service_listener_loop(const struct im *im)
{
    return im->loops[im->config.worker_count - 1];
}

void peering_service_ask(struct peering_service *s, struct upload_peers_ask *ask)
{
    if (s && s->context.uploads)
        peering_uploads_ask(s->context.uploads, ask);
    else
        upload_peers_answer(ask, ERR_NOT_FOUND);
}

static void service_called(const struct node_call_answer *answer, void *arg)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct remote_call *call = arg;
    ProtobufCMessage *message = NULL;
    const struct span body = answer->body.size ? answer->body : SPAN("");
    CLEANUP(strbuf_done) struct strbuf valid = {0};

    if (answer->status != RPC_STATUS_OK ||
        rpc_message_unpack_large(call->answer_type, body, PEERING_CONTEXT_FRAME_MAX, &arena,
                                 &message) < 0 ||
        peering_item_message_fault(message)) {
        remote_call_end(call, SPAN_NONE);
        return;
    }
    rpc_message_pack(message, &valid);
    remote_call_end(call, strbuf_span(&valid));
}

void peering_service_call(struct peering_service *s, struct remote_call *call)
{
    if (s && !s->context.is_closing &&
        !restore_record_peer_refusal(s->context.view, call->peer))
        peering_calls_start(&s->calls, call->peer, call->path, call->request, call->deadline_ms,
                            service_called, call);
    else
        remote_call_end(call, SPAN_NONE);
}

void peering_service_close(struct peering_service *s, void (*closed)(void *arg), void *arg)
{
    s->context.is_closing = true;
    s->context.closed = closed;
    s->context.closed_arg = arg;
    wheel_cancel(loop_wheel(s->context.loop), &s->tick);
    service_run_links(s, &(struct read_peer_list){.count = 0});
    peering_server_close(s->server);
    peering_calls_close(&s->calls);
    peering_context_release(&s->context);
}

void peering_service_free(struct peering_service *s)
{
    if (!s)
        return;
    peering_server_free(s->server);
    hashmap_done(&s->gauges);
    strbuf_done(&s->context.info);
    strbuf_done(&s->context.certificate);
    strbuf_wipe(&s->context.key);
    free(s);
}
