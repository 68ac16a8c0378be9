/* SPDX-License-Identifier: Apache-2.0 */
#include "node/peering/peering_inbound.h"

#include "base/event/loop.h"
#include "base/sys/log.h"
#include "base/sys/metric.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/hashmap.h"
#include "base/util/mem.h"
#include "cluster/services/peering/peer_info.h"
#include "cluster/services/peering/peer_mesh.h"
#include "node/im/core/im.h"
#include "node/im/remote/remote_peer.h"
#include "node/im/schedule/scheduler.h"
#include "node/peering/peering_item.h"
#include "node/peering/peering_rooms.h"
#include "node/peering/peering_stanza.h"
#include "proto/rpc/rpc_message.h"
#include "replication/apply/chat/apply_room.h"
#include "replication/apply/compliance/apply_wall.h"
#include "replication/apply/peer/apply_compare_state.h"
#include "replication/apply/peer/apply_inbound.h"
#include "replication/apply/refusal.h"
#include "replication/read/read_compliance.h"
#include "replication/read/read_identity.h"
#include "replication/read/read_peer_room.h"
#include "replication/read/read_wall.h"
#include "replication/read/routing.h"

#define INBOUND_NOT_HOME "the peer is not home to the sender"

enum {
    INBOUND_PROPOSALS_MAX = 1024,
    INBOUND_SLOTS = 1024, /* senders are hashed to slots; a collision only causes a delay */
    INBOUND_SPREAD_SIZE = 64 << 10,
    INBOUND_FEATURES_MAX = 16 << 10, /* bytes */
    INBOUND_HEARD_MS = 250,          /* on a slow link, other frames replace late heartbeats */
    INBOUND_WAIT_MS = 500, /* of a frame, for the scheduler; a peer may give up after 1 s */
    INBOUND_UNREAD_MAX = 1 << 20, /* bytes of acknowledgements */
};

enum inbound_state { INBOUND_NEW, INBOUND_PROPOSED, INBOUND_DEFERRED, INBOUND_DONE };

/* An item, or the end of a frame, in the frame's arena. */
struct inbound_op {
    struct inbound_op *next;
    struct peering_inbound *stream;
    Peering__Item *item; /* NULL: the end of a frame */
    struct inbound_frame *frame;
    char *to_account;                        /* from Frame.addressees, or NULL */
    struct peering_context_relayed *relayed; /* NULL unless it is from another server */
    bool is_valid;
    bool needs_record; /* transient, but proposed first for the compliance record */
    size_t slot;
    enum inbound_state state;
};

struct inbound_frame {
    struct arena arena;
    const Peering__Frame *frame;
    size_t size;
};

struct peering_inbound {
    struct peering_context *context;
    struct rpc_call *call; /* NULL: the stream has ended */
    uint64_t peer;
    struct inbound_op *first, *last;
    struct inbound_op *next; /* the first that is not started */
    size_t count, size;      /* not acknowledged */
    size_t proposals;
    uint64_t proposed, last_index; /* last proposed position; log index of the last answer */
    uint64_t snapshot, heard_ms;
    uint64_t frame_ms; /* when the oldest unacknowledged frame became the next in turn */
    struct scheduler_task task;
    int64_t behind_us; /* how far the peer's clock is behind ours */
    uint32_t busy[INBOUND_SLOTS], deferred[INBOUND_SLOTS];
    struct strbuf spread; /* concatenated packed frames of presence and events */
    Peering__Ack ack;
    bool has_version, is_input_over;
    bool is_recording; /* anybody was in the compliance record at the last frame */
};

static void inbound_advance(struct peering_inbound *s);

static void inbound_fail(struct peering_inbound *s, enum rpc_status status, const char *why)
{
    if (s->call)
        rpc_call_fail(STEAL(s->call), status, NULL, "%s", why);
}

static void inbound_refuse(struct peering_inbound *s, const char *why)
{
    if (s->ack.refused++ == 0)
        log_warn("peering: refused an item of a peer", LOG_STR("why", why));
    s->ack.reason = UNCONST(why);
    metric_add(s->context->refused, 1);
}

/* ---- Transient items -------------------------------------------------------------------- */

/* Passes the collected items to all workers. beat: the frame whose flags are included, or
 * NULL. */
static void inbound_spread(struct peering_inbound *s, const Peering__Frame *beat)
{
    Peering__Frame frame = PEERING__FRAME__INIT;

    if (!beat && s->spread.size == 0)
        return;
    frame.snapshot = s->snapshot;
    frame.is_snapshot_complete =
        beat && beat->is_snapshot_complete && beat->snapshot == s->snapshot;
    frame.wants_snapshot = beat && beat->wants_snapshot;
    rpc_message_pack(&frame.base, &s->spread);
    remote_peer_spread(s->context->worker, s->peer, strbuf_span(&s->spread), s->last_index);
    strbuf_clear(&s->spread);
}

/* The host of a room also passes on the IQs of its federated occupants. */
static bool inbound_is_own(const struct peering_inbound *s, const struct inbound_op *op)
{
    const struct im *im = s->context->im;
    const Peering__Item *item = op->item;
    const uint64_t home = im_peer_of(im, span_text(peering_item_sender(item)));

    return op->relayed || home == s->peer ||
           (item->body_case == PEERING__ITEM__BODY_PRESENCE &&
            remote_peer_is_api_probe(item->presence)) ||
           (home == ROUTING_FEDERATION && item->body_case == PEERING__ITEM__BODY_STANZA &&
            item->stanza->occupant &&
            im_peer_of(im, span_text(item->stanza->origin_id)) == s->peer);
}

static void inbound_dispatch_transient(struct peering_inbound *s, const struct inbound_op *op)
{
    CLEANUP(strbuf_done) struct strbuf foreign = {0};
    Peering__Item *item = op->item;
    Peering__Frame frame = PEERING__FRAME__INIT;

    if (item->body_case != PEERING__ITEM__BODY_PRESENCE &&
        item->body_case != PEERING__ITEM__BODY_EVENT) {
        inbound_spread(s, NULL);
        peering_stanza_take(s->context->worker, item, s->last_index);
        return;
    }
    if (item->body_case == PEERING__ITEM__BODY_PRESENCE && !op->relayed)
        peering_rooms_note(s->context, s->peer, item->presence);
    frame.items = &item;
    frame.n_items = 1;
    rpc_message_pack(&frame.base, op->relayed ? &foreign : &s->spread);
    if (op->relayed)
        remote_peer_spread(s->context->worker, ROUTING_FEDERATION, strbuf_span(&foreign),
                           s->last_index);
    if (s->spread.size > INBOUND_SPREAD_SIZE)
        inbound_spread(s, NULL);
}

/* ---- Durable items ---------------------------------------------------------------------- */

static void inbound_answered(int rc, const Store__Result *result, void *arg)
{
    struct inbound_op *op = arg;
    struct peering_inbound *s = op->stream;
    const Peering__Item *item = op->item;

    s->proposals--;
    s->busy[op->slot]--;
    op->state = INBOUND_DONE;
    if (rc < 0 || result->outcome == STORE__RESULT__OUTCOME__GAP ||
        result->outcome == STORE__RESULT__OUTCOME__STALE ||
        result->outcome == STORE__RESULT__OUTCOME__MALFORMED)
        inbound_fail(s, RPC_STATUS_UNAVAILABLE, "this node cannot commit now");
    else if (result->outcome == STORE__RESULT__OUTCOME__NOT_FOUND)
        inbound_fail(s, RPC_STATUS_PERMISSION_DENIED, "this cluster has removed the caller");
    else if (refusal_of(result) == REFUSAL_NOT_HOME && !op->relayed)
        inbound_refuse(s, INBOUND_NOT_HOME);
    else if (result->outcome == STORE__RESULT__OUTCOME__REFUSED && s->call)
        peering_stanza_refused(s->context->worker, item, result);
    if (op->needs_record && s->call &&
        peering_stanza_is_recorded(s->context->worker, item, result))
        op->state = INBOUND_DEFERRED;
    else if (op->needs_record)
        s->deferred[op->slot]--;
    if (rc == 0 && result->index > s->last_index)
        s->last_index = result->index;
    inbound_advance(s);
}

static void inbound_propose(struct peering_inbound *s, struct inbound_op *op)
{
    Store__PeerChange change = STORE__PEER_CHANGE__INIT;
    Store__PeerLimits limits = STORE__PEER_LIMITS__INIT;
    uint8_t secret[APPLY_ROOM_SECRET_SIZE];

    peering_context_limits(s->context->worker, op->item, secret, &limits);
    change.step = STORE__PEER_CHANGE__STEP__RECEIVE;
    change.peer_id = s->peer;
    if (op->needs_record) {
        limits.is_transient = true;
        s->deferred[op->slot]++; /* the sender's later items wait for its delivery */
    } else if (op->item->position) {
        change.previous = s->proposed;
        change.position = s->proposed = op->item->position;
    }
    change.item = op->is_valid ? op->item : NULL;
    if (op->relayed) {
        limits.relay = &op->relayed->origin;
        limits.is_addressed = op->relayed->is_addressed;
        limits.is_approved = limits.may_create = false; /* only for colleagues */
    }
    if (op->to_account)
        limits.to_account = op->to_account;
    change.limits = &limits;
    s->proposals++;
    s->busy[op->slot]++;
    op->state = INBOUND_PROPOSED;
    peering_context_propose(s->context, &change, inbound_answered, op);
}

/* ---- Ordering --------------------------------------------------------------------------- */

/* Returns false if the item has to wait. */
static bool inbound_start(struct peering_inbound *s, struct inbound_op *op)
{
    const bool is_durable =
        op->item && (op->item->position || (op->relayed && op->relayed->is_durable));
    const uint64_t cost = op->is_valid && !is_durable ? peering_item_bulk_cost(op->item) : 0;

    if (cost && loop_now_ms(s->context->loop) - s->frame_ms < INBOUND_WAIT_MS &&
        !scheduler_admits(s->context->worker, &s->task, SCHEDULER_SERVER, cost))
        return false;
    op->needs_record = op->item && op->is_valid && !is_durable &&
                       peering_stanza_needs_record(s->context->worker, op->item);
    if (is_durable || op->needs_record) {
        /* A transient item is delivered in its turn, whenever it was recorded. */
        if ((s->deferred[op->slot] && !op->needs_record) ||
            s->proposals == INBOUND_PROPOSALS_MAX)
            return false;
        /* The corrected message must be in the archive first. */
        if (op->is_valid && s->busy[op->slot] && peering_rooms_is_correction(op->item))
            return false;
        op->is_valid =
            op->is_valid && peering_rooms_admit(s->context, op->item, &op->frame->arena);
        inbound_spread(s, NULL);
        inbound_propose(s, op);
        return true;
    }
    op->state = INBOUND_DONE;
    if (!op->item || !op->is_valid)
        return true;
    /* The directory entry of an unknown sender may be among the items before it. */
    if (s->busy[op->slot] || s->deferred[op->slot] || !inbound_is_own(s, op)) {
        op->state = INBOUND_DEFERRED;
        s->deferred[op->slot]++;
    } else {
        inbound_dispatch_transient(s, op);
    }
    return true;
}

/* Completes the first entry; all earlier ones have taken effect. */
static void inbound_complete(struct peering_inbound *s)
{
    const struct inbound_op *op = s->first;
    struct inbound_frame *frame = op->frame;

    s->first = op->next;
    s->count--;
    if (op->state == INBOUND_DEFERRED && s->call) {
        s->deferred[op->slot]--;
        if (inbound_is_own(s, op) || peering_item_is_list_event(op->item))
            inbound_dispatch_transient(s, op);
        else
            inbound_refuse(s, INBOUND_NOT_HOME);
    }
    if (op->item && op->item->position > s->ack.position)
        s->ack.position = op->item->position;
    if (op->item)
        return;
    const Peering__Frame *beat = frame->frame;
    const uint64_t now_ms = loop_now_ms(s->context->loop);
    if (s->call && (beat->n_items == 0 || beat->wants_snapshot ||
                    now_ms - s->heard_ms > INBOUND_HEARD_MS)) {
        s->heard_ms = now_ms;
        inbound_spread(s, beat);
    }
    s->ack.frames++;
    s->frame_ms = now_ms;
    s->size -= frame->size;
    arena_done(&frame->arena);
    free(frame);
}

/* Frees the stream once it has ended and nothing is proposed. */
static void inbound_advance(struct peering_inbound *s)
{
    const uint64_t frames = s->ack.frames;

    if (s->context->is_closing)
        inbound_fail(s, RPC_STATUS_UNAVAILABLE, "this node is stopping");
    while (s->call) {
        if (s->first && s->first != s->next && s->first->state != INBOUND_PROPOSED)
            inbound_complete(s);
        else if (s->next && inbound_start(s, s->next))
            s->next = s->next->next;
        else
            break;
    }
    if (s->call)
        inbound_spread(s, NULL);
    if (s->call && s->ack.frames != frames) {
        rpc_call_send(s->call, &s->ack.base);
        s->ack.committed = 0;
    }
    if (s->call && s->is_input_over && !s->first)
        rpc_call_finish(STEAL(s->call), NULL);
    if (s->call || s->proposals > 0)
        return;
    while (s->first)
        inbound_complete(s);
    struct peering_context *context = s->context;
    scheduler_cancel(context->worker, &s->task);
    strbuf_done(&s->spread);
    free(s);
    peering_context_release(context);
}

static void inbound_scheduled(struct scheduler_task *task)
{
    inbound_advance(CONTAINER_OF(task, struct peering_inbound, task));
}

/* ---- Frames ----------------------------------------------------------------------------- */

/* Validates the item, and converts a relayed stanza. */
static void inbound_prepare(struct peering_inbound *s, struct inbound_op *op,
                            struct arena *arena)
{
    const struct peering_context *c = s->context;
    const char *fault = peering_item_fault(op->item);

    if (fault) {
        inbound_refuse(s, fault);
        return;
    }
    op->slot =
        hashmap_hash(address_bare_of(span_text(peering_item_sender(op->item)))) % INBOUND_SLOTS;
    if (op->item->body_case == PEERING__ITEM__BODY_RELAYED) {
        op->relayed = c->convert_relayed(c->worker, op->item, arena);
        if (!op->relayed->item)
            return;
        op->item = op->relayed->item;
    }
    op->is_valid = true;
    peering_item_set_time(op->item, monoclock_wall_us(), s->behind_us, arena);
    if (s->is_recording)
        peering_item_classify(op->item);
}

static void inbound_append(struct peering_inbound *s, struct inbound_frame *frame,
                           Peering__Item *item)
{
    struct inbound_op *op = arena_zeroed(&frame->arena, sizeof(*op));

    *op = (struct inbound_op){.stream = s, .item = item, .frame = frame};
    if (item)
        inbound_prepare(s, op, &frame->arena);
    if (s->first)
        s->last->next = op;
    else
        s->first = op;
    s->last = op;
    s->next = s->next ? s->next : op;
    s->count++;
}

static void inbound_described(int rc, const Store__Result *result, void *arg)
{
    struct peering_inbound *s = arg;
    (void)result;
    s->proposals--;
    if (rc < 0)
        inbound_fail(s, RPC_STATUS_UNAVAILABLE, "this node cannot commit now");
    inbound_advance(s);
}

static void inbound_describe(struct peering_inbound *s, const Peering__Frame *frame)
{
    CLEANUP(arena_done) struct arena arena = {0};
    CLEANUP(strbuf_done) struct strbuf known = {0}, given = {0};
    const Store__PeerRow *row = read_peer(s->context->view, s->peer, &arena);
    Store__PeerChange change = STORE__PEER_CHANGE__INIT;

    change.step = STORE__PEER_CHANGE__STEP__DESCRIBE;
    change.peer_id = s->peer;
    Store__PeerChange stored = change;
    change.cluster = frame->cluster;
    change.authorities = frame->authorities;
    change.mesh = peer_mesh_accept(frame->mesh, &arena);
    change.features = frame->features;
    stored.features = row ? row->features : NULL;
    stored.cluster = row ? row->cluster : NULL;
    stored.authorities = row ? row->authorities : NULL;
    stored.mesh = row ? row->mesh : NULL;
    rpc_message_pack(&change.base, &given);
    rpc_message_pack(&stored.base, &known);
    change.walls = frame->walls;
    if (span_equal(strbuf_span(&known), strbuf_span(&given)) &&
        (change.walls ? read_wall_digest(change.walls) : 0) == (row ? row->walls_digest : 0))
        return;
    s->proposals++;
    peering_context_propose(s->context, &change, inbound_described, s);
}

/* Compares the positions of both sides when a stream begins. This node's state may be behind,
 * so the log entry decides. */
static void inbound_resume(struct peering_inbound *s, const Peering__Frame *frame)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const Store__PeerQueueRow *queue = read_peer_queue(s->context->view, s->peer, &arena);
    Store__PeerChange change = STORE__PEER_CHANGE__INIT;

    s->ack.committed = queue ? queue->received : 0;
    if (frame->acknowledged <= s->ack.committed)
        return;
    change.step = STORE__PEER_CHANGE__STEP__SYNC;
    change.peer_id = s->peer;
    change.acknowledged = frame->acknowledged;
    s->proposals++;
    peering_context_propose(s->context, &change, inbound_described, s);
}

/* Ends the stream and returns NULL if the frame is rejected. */
static const Peering__Frame *inbound_unpack(struct peering_inbound *s, struct span packed,
                                            struct arena *arena)
{
    ProtobufCMessage *message = NULL;
    const int rc = rpc_message_unpack_large(&peering__frame__descriptor, packed,
                                            PEERING_CONTEXT_FRAME_MAX, arena, &message);
    const Peering__Frame *frame = (const Peering__Frame *)message;

    if (rc < 0)
        inbound_fail(
            s, rc == ERR_TOO_BIG ? RPC_STATUS_RESOURCE_EXHAUSTED : RPC_STATUS_INVALID_ARGUMENT,
            rc == ERR_TOO_BIG ? "the decoded frame is too large" : "the frame is malformed");
    else if (!s->has_version && frame->version != PEER_INFO_VERSION)
        inbound_fail(s, RPC_STATUS_FAILED_PRECONDITION,
                     "this cluster speaks peering version 1");
    else if (frame->cluster && peer_info_fault(frame->cluster))
        inbound_fail(s, RPC_STATUS_INVALID_ARGUMENT, peer_info_fault(frame->cluster));
    else if (frame->authorities && peer_info_authorities_fault(frame->authorities))
        inbound_fail(s, RPC_STATUS_INVALID_ARGUMENT,
                     peer_info_authorities_fault(frame->authorities));
    else if (frame->features &&
             peering__features__get_packed_size(frame->features) > INBOUND_FEATURES_MAX)
        inbound_fail(s, RPC_STATUS_INVALID_ARGUMENT, "the features are too large");
    else if (frame->walls &&
             store__wall_list__get_packed_size(frame->walls) > 2 * (size_t)APPLY_WALL_SIZE_MAX)
        inbound_fail(s, RPC_STATUS_INVALID_ARGUMENT, "the walls are too large");
    else if (s->count + frame->n_items > 2 * (size_t)PEERING_CONTEXT_WINDOW_ITEMS ||
             s->size > 2 * (size_t)PEERING_CONTEXT_WINDOW_SIZE ||
             s->proposals > 2 * (size_t)INBOUND_PROPOSALS_MAX ||
             http_msg_queued(s->call->exchange) > INBOUND_UNREAD_MAX)
        inbound_fail(s, RPC_STATUS_RESOURCE_EXHAUSTED, "too much is unacknowledged or unread");
    return s->call ? frame : NULL;
}

/* A heartbeat that was held up makes the peer's clock seem further behind, so that estimate
 * grows only slowly. */
static void inbound_note_time(struct peering_inbound *s, uint64_t time_us)
{
    enum { GROWTH_MAX_US = 100000 };

    if (time_us == 0 || time_us > INT64_MAX)
        return;
    const int64_t behind_us = (int64_t)monoclock_wall_us() - (int64_t)time_us;
    s->behind_us = s->has_version ? MIN(behind_us, s->behind_us + GROWTH_MAX_US) : behind_us;
}

static void inbound_take_frame(struct peering_inbound *s, struct span packed)
{
    struct inbound_frame *frame = mem_zeroed(1, sizeof(*frame));

    frame->frame = inbound_unpack(s, packed, &frame->arena);
    if (!frame->frame) {
        arena_done(&frame->arena);
        free(frame);
        return;
    }
    if (!s->has_version)
        inbound_resume(s, frame->frame);
    inbound_note_time(s, frame->frame->time_us);
    s->has_version = true;
    s->frame_ms = s->first ? s->frame_ms : loop_now_ms(s->context->loop);
    s->is_recording = read_compliance_is_on(s->context->view);
    s->size += frame->size = packed.size;
    s->snapshot = frame->frame->snapshot;
    if (frame->frame->cluster)
        inbound_describe(s, frame->frame);
    metric_add(s->context->received, (int64_t)frame->frame->n_items);
    Peering__Addressee *const *to = frame->frame->addressees;
    size_t left = frame->frame->n_addressees;
    for (size_t i = 0; i < frame->frame->n_items; i++) {
        const uint64_t position = frame->frame->items[i]->position;
        inbound_append(s, frame, frame->frame->items[i]);
        if (left == 0 || (*to)->position != position)
            continue;
        s->last->to_account = read_identity_is_valid((*to)->account) ? (*to)->account : NULL;
        to++;
        left--;
    }
    inbound_append(s, frame, NULL);
}

void peering_inbound_received(struct rpc_call *call, struct span packed)
{
    struct peering_inbound *s = call->user;

    if (span_is_none(packed))
        s->is_input_over = true;
    else if (!s->context->is_closing)
        inbound_take_frame(s, packed);
    inbound_advance(s);
}

static void inbound_gone(struct rpc_call *call)
{
    struct peering_inbound *s = call->user;
    inbound_fail(s, RPC_STATUS_CANCELLED, "the caller has disconnected");
    inbound_advance(s);
}

void peering_inbound_ended(struct rpc_call *call)
{
    struct peering_inbound *s = call->user;
    if (s->call) { /* ended by the gRPC layer, for a bad frame */
        s->call = NULL;
        inbound_advance(s);
    }
}

void peering_inbound_open(struct peering_context *context, struct rpc_call *call, uint64_t peer)
{
    struct peering_inbound *s = mem_zeroed(1, sizeof(*s));

    s->context = context;
    s->call = call;
    s->peer = peer;
    s->task.run = inbound_scheduled;
    peering__ack__init(&s->ack);
    call->user = s;
    call->gone = inbound_gone;
    http_msg_widen(call->exchange, 2 * (size_t)PEERING_CONTEXT_WINDOW_SIZE);
    peering_context_hold(context);
}
