/* SPDX-License-Identifier: Apache-2.0 */
#include "node/federation/federation_outbox.h"

#include "base/event/loop.h"
#include "base/event/wakeup.h"
#include "base/sys/entropy.h"
#include "base/sys/failed_read.h"
#include "base/sys/metric.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "node/im/core/im.h"
#include "node/im/message/delivery.h"
#include "node/im/remote/remote_domain.h"
#include "node/im/remote/remote_peer.h"
#include "node/im/remote/remote_snapshot.h"
#include "proto/rpc/rpc_message.h"
#include "replication/apply/refusal.h"
#include "replication/read/read_peer.h"
#include "replication/replica.h"

enum {
    SENDER_READ_MAX = 4096, /* items at a time */
    SENDER_FINISH_MAX = 4096,
    SENDER_PROPOSALS_MAX = 256,
    SENDER_FLUSH_MS = 20,
    SENDER_SECRET_SIZE = 32,
};

struct sender_failure {
    uint64_t position;
    const char *error;
};

/* A proposal that removes items from the replicated queue. */
struct sender_removal {
    struct federation_outbox *outbox;
    const char *error;
    size_t count;
    uint64_t positions[];
};

/* ---- Removing items --------------------------------------------------------------------- */

/* The log returns a failed item as a message error, so a failed room join is bounced from here.
 * Returns whether the item is presence. */
static bool sender_bounce_presence(struct federation_context *c, struct sender_failure failure)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const Peering__Item *item =
        read_peer_next_item(c->view, ROUTING_FEDERATION, failure.position - 1, &arena);
    if (!item || item->position != failure.position ||
        item->body_case != PEERING__ITEM__BODY_STANZA)
        return false;
    struct packet *p = remote_peer_packet_of(item->stanza, 0);
    const bool is_presence = packet_is_presence(p);
    if (p->kind == PACKET_AVAILABLE)
        delivery_bounce(c->worker, p, packet_refusal(failure.error));
    packet_unref(p);
    return is_presence;
}

static void sender_finished(struct federation_route_owner *owner, uint64_t position,
                            const char *error)
{
    struct federation_outbox *o = CONTAINER_OF(owner, struct federation_outbox, owner);
    struct loop *loop = owner->context->loop;
    const struct sender_failure failure = {position, error};

    if (error && !sender_bounce_presence(owner->context, failure))
        strbuf_add(&o->failed, span_of(&failure, sizeof(failure)));
    else
        strbuf_add(&o->delivered, span_of(&position, sizeof(position)));
    if (!wheel_is_set(&o->flush))
        loop_timer_after(loop, &o->flush, SENDER_FLUSH_MS);
}

static void sender_removed(int rc, const Store__Result *result, void *arg)
{
    struct sender_removal *removal = arg;
    struct federation_outbox *o = removal->outbox;
    (void)result;

    o->proposals--;
    for (size_t i = 0; rc < 0 && o->remote && i < removal->count; i++)
        sender_finished(&o->owner, removal->positions[i], removal->error);
    free(removal);
}

static void sender_remove(struct federation_outbox *o, const void *positions, size_t count,
                          const char *error)
{
    struct sender_removal *removal = mem_zeroed(1, sizeof(*removal) + count * sizeof(uint64_t));
    Store__PeerChange change = STORE__PEER_CHANGE__INIT;

    removal->outbox = o;
    removal->error = error;
    removal->count = count;
    memcpy(removal->positions, positions, count * sizeof(uint64_t));
    change.step = STORE__PEER_CHANGE__STEP__FEDERATION_DONE;
    change.positions = removal->positions;
    change.n_positions = count;
    change.error = packet_borrowed(span_text(error));
    o->proposals++;
    federation_context_propose(o->owner.context, &change, sender_removed, removal);
}

static void sender_flush(struct wheel_timer *timer, void *arg)
{
    struct federation_outbox *o = arg;
    struct loop *loop = o->owner.context->loop;
    struct sender_failure failure;
    size_t done = 0;

    while (o->delivered.size) {
        const size_t all = o->delivered.size / sizeof(uint64_t);
        const size_t count = MIN(all, SENDER_FINISH_MAX);
        sender_remove(o, o->delivered.data, count, NULL);
        strbuf_consume(&o->delivered, count * sizeof(uint64_t));
    }
    for (; done < o->failed.size && o->proposals < SENDER_PROPOSALS_MAX;
         done += sizeof(failure)) {
        memcpy(&failure, o->failed.data + done, sizeof(failure));
        sender_remove(o, &failure.position, 1, failure.error);
    }
    if (done)
        strbuf_consume(&o->failed, done);
    if (o->failed.size)
        loop_timer_after(loop, timer, SENDER_FLUSH_MS);
}

/* ---- Distributing ----------------------------------------------------------------------- */

static struct federation_route *sender_find_route(const struct federation_outbox *o,
                                                  struct federation_pair pair,
                                                  struct strbuf *key)
{
    strbuf_add(key, pair.local);
    strbuf_add_byte(key, ' ');
    strbuf_add(key, pair.remote);
    return hashmap_find(&o->routes, strbuf_span(key));
}

/* Returns NULL and the error condition if no route is possible. */
static struct federation_route *
sender_route(struct federation_outbox *o, struct federation_pair pair, const char **ret_error)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    const struct federation_context *c = o->owner.context;

    struct federation_route *route = sender_find_route(o, pair, &key);
    if (route && route->authentication)
        return route;
    if (!c->tls.client || !federation_context_permits(c, pair.remote) ||
        !federation_context_serves(c, pair.local)) {
        *ret_error = refusal_text(REFUSAL_REMOTE_SERVER_NOT_FOUND);
        route = NULL;
    } else if (!route && hashmap_count(&o->routes) >= FEDERATION_OUTBOX_ROUTES_MAX) {
        *ret_error = refusal_text(REFUSAL_REMOTE_SERVER_TIMEOUT);
    } else if (!route) {
        route = federation_route_new(&o->owner, pair);
        (void)hashmap_set(&o->routes, strbuf_span(&key), route);
    }
    return route;
}

static struct federation_route *sender_route_to_watch(void *arg, struct federation_pair pair)
{
    const char *error = NULL;
    return sender_route(arg, pair, &error);
}

/* Returns false if the item must wait, because its route cannot be read. */
static bool sender_take_item(struct federation_outbox *o, const Store__PeerOutboxRow *row)
{
    Peering__Item *item = row->item;
    const char *error = NULL;
    const uint64_t mark = failed_read_mark();
    struct federation_route *route = sender_route(o, federation_render_pair(item), &error);
    if (!route && failed_read_since(mark))
        return false;

    o->position = item->position;
    metric_add(o->owner.context->bounced, !route);
    if (route)
        federation_route_add_item(route, item);
    else
        sender_finished(&o->owner, item->position, error);
    if (route && item->body_case == PEERING__ITEM__BODY_SUBSCRIPTION &&
        item->subscription->kind ==
            STORE__SUBSCRIBE_KIND__SUBSCRIBE_GRANT) /* XEP-0163, 4.3.4 */
        federation_pep_granted(&o->pep, span_text(item->subscription->from),
                               span_text(item->subscription->to));
    return true;
}

static void sender_read_queue(struct federation_outbox *o)
{
    const struct federation_context *c = o->owner.context;
    const uint64_t applied = replica_applied(im_replica(c->im));
    size_t count = SENDER_READ_MAX;

    if (applied == o->read_at)
        return;
    o->read_at = applied;
    while (count == SENDER_READ_MAX) {
        CLEANUP(arena_done) struct arena arena = {0};
        const Store__PeerQueueRow *queue = read_peer_queue(c->view, ROUTING_FEDERATION, &arena);
        if (!queue || !queue->count || queue->last <= o->position)
            return;
        count = 0;
        READ_EACH (read_peer_outbox, it, c->view, ROUTING_FEDERATION,
                   MAX(o->position, queue->trimmed), &arena, NULL) {
            if (!sender_take_item(o, it.row))
                return;
            if (++count == SENDER_READ_MAX)
                break;
        }
    }
}

static void sender_woken(uint64_t applied, void *arg)
{
    (void)applied;
    sender_read_queue(arg);
}

static void sender_add_transient(struct federation_outbox *o, struct federation_pair pair,
                                 const struct federation_transient *stanza)
{
    const char *error = NULL;

    if (stanza->bytes.size == 0)
        return;
    sender_read_queue(o); /* items committed earlier go first */
    struct federation_route *route = sender_route(o, pair, &error);
    metric_add(o->owner.context->bounced, !route);
    if (route)
        federation_route_add_transient(route, stanza);
    else
        federation_route_bounce(o->owner.context, stanza, error);
}

static void sender_add_packet(void *arg, const struct packet *p, const char *reason)
{
    CLEANUP(strbuf_done) struct strbuf out = {0};
    const struct federation_pair pair = federation_render_packet(p, reason, &out);
    const bool is_awaited = !reason && (packet_is_request(p) || p->kind == PACKET_GROUPCHAT);
    const bool is_of_server = span_equal(p->from, pair.local);

    if (is_of_server && span_has_prefix(p->id, SPAN(FEDERATION_ROUTE_PONG_ID))) {
        CLEANUP(strbuf_done) struct strbuf key = {0};
        struct federation_route *route = sender_find_route(arg, pair, &key);
        if (route)
            federation_route_take_pong(route,
                                       span_from(p->id, strlen(FEDERATION_ROUTE_PONG_ID)));
        return;
    }
    sender_add_transient(
        arg, pair,
        &(struct federation_transient){
            .bytes = strbuf_span(&out),
            .packet = is_awaited ? p : NULL,
            .is_ping_reply =
                is_of_server && span_has_prefix(p->id, SPAN(FEDERATION_ROUTE_PING_ID))});
}

static void sender_add_event(const struct packet *event, void *arg)
{
    sender_add_packet(arg, event, NULL);
}

static void sender_packet(void *arg, const struct packet *p, const char *reason)
{
    const struct federation_outbox *o = arg;

    if (p->kind == PACKET_EVENT && !reason)
        federation_pep_address(&o->pep, p, sender_add_event, arg);
    else
        sender_add_packet(arg, p, reason);
}

static void sender_received(void *arg, const Peering__Presence *presence)
{
    struct federation_outbox *o = arg;

    federation_liveness_presence(&o->liveness, presence);
    federation_pep_presence(&o->pep, presence);
}

static void sender_presence(void *arg, const struct presence *p)
{
    CLEANUP(strbuf_done) struct strbuf out = {0};
    const struct federation_pair pair = federation_render_presence(p, &out);
    const bool is_directed = p->kind == PRESENCE_AVAILABLE && im_resource(p->to).size;

    sender_add_transient(arg, pair,
                         &(struct federation_transient){.bytes = strbuf_span(&out),
                                                        .presence = is_directed ? p : NULL});
}

/* ---- The replicated switch and status --------------------------------------------------- */

static void sender_reported(int rc, const Store__Result *result, void *arg)
{
    struct federation_outbox *o = arg;
    (void)result;
    o->is_reporting = false;
    o->owner.has_changed |= rc < 0;
}

static void sender_report(struct federation_outbox *o, uint32_t queue_max, struct arena *arena)
{
    Store__PeerChange change = STORE__PEER_CHANGE__INIT;
    Store__FederationRow row = STORE__FEDERATION_ROW__INIT;
    uint8_t secret[SENDER_SECRET_SIZE];
    void *value = NULL;

    entropy_fill(secret, sizeof(secret)); /* it is stored only if there is none */
    row.secret = (ProtobufCBinaryData){sizeof(secret), secret};
    row.routes = arena_zeroed(arena, FEDERATION_OUTBOX_REPORTED_MAX * sizeof(void *));
    for (size_t at = 0; row.n_routes < FEDERATION_OUTBOX_REPORTED_MAX &&
                        hashmap_next(&o->routes, &at, NULL, &value);) {
        const struct federation_route *route = value;
        Store__FederationRoute *shown = RPC_MESSAGE_NEW(arena, store__federation_route);
        shown->local_domain = route->local;
        shown->remote_domain = route->remote;
        shown->authentication = packet_borrowed(span_text(route->authentication));
        shown->error = packet_borrowed(strbuf_span(&route->error));
        shown->waiting = route->authentication ? 0 : (uint32_t)route->count;
        shown->changed_us = route->changed_us;
        row.routes[row.n_routes++] = shown;
    }
    change.step = STORE__PEER_CHANGE__STEP__FEDERATION_SET;
    change.federation = &row;
    change.queue_max = queue_max;
    o->is_reporting = true;
    o->owner.has_changed = false;
    federation_context_propose(o->owner.context, &change, sender_reported, o);
}

/* ---- Starting and stopping -------------------------------------------------------------- */

static void sender_start(struct federation_outbox *o)
{
    static const struct remote_domain_frontend frontend = {
        .packet = sender_packet, .presence = sender_presence, .received = sender_received};
    struct federation_context *c = o->owner.context;
    char key[IM_PEER_KEY_SIZE];

    if (wakeup_open(c->loop, sender_woken, o, &o->wakeup) < 0)
        return;
    replica_listen(im_replica(c->im), o->wakeup);
    o->pep.context = c;
    o->liveness =
        (struct federation_liveness){.pep = &o->pep, .route = sender_route_to_watch, .arg = o};
    o->owner.finished = sender_finished;
    o->owner.has_changed = true;
    o->flush = (struct wheel_timer){.expired = sender_flush, .arg = o};
    o->position = o->read_at = 0;
    o->remote =
        remote_domain_open(c->worker, im_peer_key(ROUTING_FEDERATION, key), &frontend, o);
    sender_read_queue(o);
    remote_snapshot_start(c->worker, ROUTING_FEDERATION, 0);
}

static void sender_sweep(struct federation_outbox *o, bool is_all)
{
    struct hashmap all = o->routes;
    struct span key;
    void *route = NULL;

    o->routes = (struct hashmap){0};
    for (size_t at = 0; hashmap_next(&all, &at, &key, &route);)
        if (!is_all && federation_route_tick(route))
            (void)hashmap_set(&o->routes, key, route);
        else
            federation_route_free(route);
    hashmap_done(&all);
}

void federation_outbox_tick(struct federation_outbox *o, bool is_slow_tick)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const struct federation_context *c = o->owner.context;
    const Store__PeerQueueRow *queue = read_peer_queue(c->view, ROUTING_FEDERATION, &arena);
    const uint32_t stored_max = queue ? queue->max : 0;
    const uint32_t wanted_max = c->settings.is_enabled ? c->settings.queue_max : 0;

    if (!stored_max && !(queue && queue->count))
        federation_outbox_stop(o);
    else if (!o->remote)
        sender_start(o);
    if (is_slow_tick && o->remote &&
        remote_peer_wants_snapshot(c->worker, ROUTING_FEDERATION) &&
        federation_context_peers(c, &arena).count > 0)
        remote_snapshot_start(c->worker, ROUTING_FEDERATION, 0);
    federation_pep_tick(&o->pep);
    if (is_slow_tick)
        sender_sweep(o, false);
    if (is_slow_tick && o->remote)
        federation_liveness_tick(&o->liveness);
    if (is_slow_tick && federation_context_secret(c, &arena).size == 0)
        o->owner.has_changed = true;
    if (!o->is_reporting &&
        (stored_max != wanted_max || (o->remote && is_slow_tick && o->owner.has_changed)))
        sender_report(o, wanted_max, &arena);
}

void federation_outbox_reconsider(struct federation_outbox *o)
{
    void *route = NULL;

    for (size_t at = 0; hashmap_next(&o->routes, &at, NULL, &route);)
        federation_route_reconsider(route);
}

void federation_outbox_stop(struct federation_outbox *o)
{
    struct federation_context *c = o->owner.context;

    if (!o->remote)
        return;
    remote_domain_close(STEAL(o->remote));
    replica_unlisten(im_replica(c->im), o->wakeup);
    wakeup_close(STEAL(o->wakeup));
    federation_liveness_done(&o->liveness);
    federation_pep_done(&o->pep);
    sender_sweep(o, true);
    sender_flush(&o->flush, o);
    wheel_cancel(loop_wheel(c->loop), &o->flush);
    strbuf_done(&o->delivered);
    strbuf_done(&o->failed);
}
