/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/message/receipt_relay.h"

#include <string.h>

#include "base/event/loop.h"
#include "base/util/cleanup.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/im/core/user.h"
#include "node/im/message/delivery.h"
#include "node/im/spool/spool_send.h"
#include "node/im/stream/hold_queue.h"
#include "node/im/stream/pending_op.h"
#include "node/im/stream/session_input.h"
#include "node/im/stream/session_output.h"
#include "replication/replica.h"
#include "replication/replica_time.h"

/* ---- Copies for sessions on any node ---------------------------------------------------- */

static Live__ReceiptOrigin receipt_relay_pack_origin(const struct receipt_relay_origin *origin)
{
    Live__ReceiptOrigin m = LIVE__RECEIPT_ORIGIN__INIT;
    m.session_id = (ProtobufCBinaryData){SESSION_ID_SIZE, UNCONST(origin->session_id)};
    m.epoch = origin->epoch;
    m.n = origin->n;
    m.count = origin->count;
    return m;
}

void receipt_relay_answer(struct im_worker *w, struct span sender,
                          const struct receipt_relay_origin *origin, bool is_confirmed)
{
    if (origin->node == w->im->config.node_id) {
        struct actor_msg *msg =
            actor_msg_new(is_confirmed ? ACTOR_MSG_CONFIRMED : ACTOR_MSG_DECLINED);
        actor_msg_add_user(msg, sender);
        msg->origin = *origin;
        actor_msg_send(w, msg);
        return;
    }
    Live__ReceiptOrigin m = receipt_relay_pack_origin(origin);
    Live__Note note = LIVE__NOTE__INIT;
    m.is_confirmed = is_confirmed;
    note.body_case = LIVE__NOTE__BODY_RECEIPT_ANSWER;
    note.receipt_answer = &m;
    live_send_note(w, origin->node, sender, &note);
}

/* A stored receipt does not count against these limits, so a relayed one must not reach them.
 */
static bool receipt_relay_has_room(const struct session *s)
{
    const struct outbound_queue *o = &s->outbound;
    return o->other_count - o->room_count < s->worker->settings.unread_stanzas / 2 &&
           o->other_size - o->room_size < s->worker->settings.unread_max / 2;
}

static bool receipt_relay_can_confirm(const struct session *s)
{
    return !s->outbound.is_frozen && !s->outbound.is_inactive && receipt_relay_has_room(s);
}

/* s: NULL if the session cannot take it. origin: NULL unless it is asked to confirm. */
static void receipt_relay_queue(struct im_worker *w, struct session *s, struct packet *p,
                                enum packet_wrap wrap,
                                const struct receipt_relay_origin *origin)
{
    if (origin && s && receipt_relay_can_confirm(s)) {
        session_output_receipt(s, p, wrap, origin);
        return;
    }
    if (origin)
        receipt_relay_answer(w, address_bare_of(p->from), origin, false);
    /* If only this session was asked, the stored receipt follows. */
    if (s && (!origin || origin->count > 1) && receipt_relay_has_room(s))
        session_output_receipt(s, p, wrap, NULL);
}

static void receipt_relay_pass(struct im_worker *w, const struct live_session *to,
                               const struct actor_msg *msg, enum packet_wrap wrap,
                               const struct receipt_relay_origin *origin)
{
    struct packet_row stanza;
    Live__ReceiptOrigin packed;
    Live__Receipt m = LIVE__RECEIPT__INIT;
    Live__Note note = LIVE__NOTE__INIT;

    if (to->session || !im_worker_has_peer(w, to->node_id, to->node_epoch) ||
        w->live_send.flight_size > LIVE_SEND_FLIGHT_MAX) {
        receipt_relay_queue(w, to->session, msg->packet, wrap, origin);
        return;
    }
    packet_borrow_row(msg->packet, &stanza);
    m.session_id = (ProtobufCBinaryData){SESSION_ID_SIZE, UNCONST(to->id)};
    m.wrap = (uint32_t)wrap;
    m.stanza = &stanza.message;
    if (origin) {
        packed = receipt_relay_pack_origin(origin);
        m.origin = &packed;
    }
    note.after_index = msg->after_index;
    note.body_case = LIVE__NOTE__BODY_RECEIPT;
    note.receipt = &m;
    live_send_note(w, to->node_id, to->bare, &note);
}

/* ---- The sender ------------------------------------------------------------------------- */

bool receipt_relay_fall_back(struct session *s)
{
    bool has_any = false;
    TAILQ_EACH (op, &s->ops, entry) {
        if (op->kind != PENDING_OP_RECEIPT)
            continue;
        const struct actor_msg *msg = op->receipt;
        wheel_cancel(loop_wheel(s->worker->loop), &op->confirming);
        op->kind = PENDING_OP_MESSAGE;
        op->packet = packet_ref(msg->packet);
        memcpy(op->packet->sender_id, s->live.id, PACKET_SENDER_SIZE);
        op->packet->n = op->n;
        op->is_reserve_decided = true; /* the recipient probably has it, and needs no number */
        actor_msg_free(STEAL(op->receipt));
        s->worker->uncommitted_count++;
        inbound_seq_wait(&s->inbound, op->n, op);
        has_any = true;
    }
    return has_any;
}

void receipt_relay_yield(struct session *s)
{
    const struct pending_op *op = TAILQ_FIRST(&s->ops);
    while (op && op->kind != PENDING_OP_RECEIPT)
        op = TAILQ_NEXT(op, entry);
    while (op && !s->is_ending && !pending_op_is_durable(op))
        op = TAILQ_NEXT(op, entry);
    if (op)
        (void)receipt_relay_fall_back(s);
}

static void receipt_relay_give_up(struct wheel_timer *timer, void *arg)
{
    (void)timer;
    (void)receipt_relay_fall_back(arg);
    session_input_continue(arg);
}

static bool receipt_relay_is_possible(const struct session *s, const struct packet *p)
{
    const struct im_worker *w = s->worker;
    const struct span to = address_bare_of(p->to);

    if (!p->is_receipt || p->class != PACKET_QUEUE || w->degraded.is_on || s->live.epoch == 0 ||
        spool_send_is_required(w) || !im_is_local(w->im, to) || span_equal(to, s->live.bare))
        return false;
    TAILQ_EACH (op, &s->ops, entry)
        if (op->kind != PENDING_OP_RECEIPT && span_equal(op->target, to))
            return false;
    return true;
}

/* Each message has its own packet, because a stored one gets an identity. */
static struct actor_msg *receipt_relay_msg(const struct session *s, uint64_t n,
                                           const struct packet *p, uint64_t after_index)
{
    struct actor_msg *msg = actor_msg_new(ACTOR_MSG_RECEIPT);
    actor_msg_add_user(msg, address_bare_of(p->to));
    msg->packet = packet_new(p);
    msg->after_index = after_index;
    msg->origin = (struct receipt_relay_origin){
        .node = s->worker->im->config.node_id, .epoch = s->live.epoch, .n = n};
    memcpy(msg->origin.session_id, s->live.id, SESSION_ID_SIZE);
    return msg;
}

bool receipt_relay_send(struct session *s, uint64_t n, struct packet *p)
{
    struct im_worker *w = s->worker;
    if (!receipt_relay_is_possible(s, p))
        return false;
    const uint64_t applied = replica_applied(im_replica(w->im));
    struct actor_msg *msg = receipt_relay_msg(s, n, p, applied);
    if (actor_msg_post(w->im, w, msg) < 0) {
        actor_msg_free(msg);
        return false;
    }
    struct pending_op *op = pending_op_new(s, PENDING_OP_RECEIPT, n);
    op->receipt = receipt_relay_msg(s, n, p, applied);
    op->target = address_bare_of(op->receipt->packet->to);
    op->confirming = (struct wheel_timer){.expired = receipt_relay_give_up, .arg = s};
    loop_timer_after(w->loop, &op->confirming,
                     RECEIPT_RELAY_WAIT_MS +
                         replica_time_round_trip_ms(im_replica(w->im)) * 3 / 2);
    inbound_seq_defer(&s->inbound, n);
    return true;
}

/* The carbons go last, because a receipt that falls back gets them from the log. */
static void receipt_relay_complete(struct session *s, struct pending_op *op)
{
    const struct actor_msg *msg = op->receipt;
    const uint64_t n = op->n;
    const bool has_carbons = msg->packet->is_carbon_sent && !msg->packet->is_private;

    for (const struct live_session *l = s->user->live_sessions; l && has_carbons; l = l->next)
        if (l != &s->live && l->has_carbons)
            receipt_relay_pass(s->worker, l, msg, PACKET_WRAP_CARBON_SENT, NULL);
    order_barrier_record(&s->barrier_log, s->worker, op->target, has_carbons);
    pending_op_free(s, op);
    hold_queue_release(s, n);
    pending_op_finish(s, n);
}

/* A confirmed receipt stays behind an unconfirmed one to the same user: if that falls back,
 * both do, and the later one is still the last to arrive. */
static struct pending_op *receipt_relay_next_confirmed(const struct session *s)
{
    struct pending_op *op = TAILQ_FIRST(&s->ops);
    while (op && !(op->kind == PENDING_OP_RECEIPT && op->is_confirmed &&
                   pending_op_barrier(s, op->target, op->n) == 0))
        op = TAILQ_NEXT(op, entry);
    return op;
}

static void receipt_relay_answered(struct im_worker *w,
                                   const struct receipt_relay_origin *origin, bool is_confirmed)
{
    struct session *s =
        hashmap_find(&w->sessions, span_of(origin->session_id, SESSION_ID_SIZE));
    struct pending_op *op = s ? TAILQ_FIRST(&s->ops) : NULL;

    while (op && !(op->kind == PENDING_OP_RECEIPT && op->n == origin->n &&
                   op->receipt->origin.epoch == origin->epoch))
        op = TAILQ_NEXT(op, entry);
    if (!op)
        return;
    op->is_confirmed = op->is_confirmed || is_confirmed;
    if (!is_confirmed && ++op->declined_count >= origin->count)
        (void)receipt_relay_fall_back(s);
    for (op = receipt_relay_next_confirmed(s); op; op = receipt_relay_next_confirmed(s))
        receipt_relay_complete(s, op);
    session_input_continue(s);
}

/* ---- The recipient ---------------------------------------------------------------------- */

static bool receipt_relay_is_asked(const struct delivery_plan *plan, size_t i)
{
    const struct live_session *l = plan->live_sessions[i];
    return plan->shares[i] == DELIVERY_TAKE && l->has_marks && l->has_client &&
           (!l->session || receipt_relay_can_confirm(l->session));
}

/* Everything unusual is left to the log: it stores for later, refuses or forwards. */
static void receipt_relay_offer(struct im_worker *w, const struct actor_msg *msg)
{
    struct user *u = user_find(w, actor_msg_user(msg));
    struct receipt_relay_origin origin = msg->origin;
    struct delivery_plan plan;

    plan.count = 0;
    if (u && msg->after_index <= w->feed.position && !user_blocks_packet(u, msg->packet))
        (void)delivery_make_plan(u, msg->packet, &plan);
    for (size_t i = 0; i < plan.count; i++)
        origin.count += receipt_relay_is_asked(&plan, i);
    if (origin.count == 0)
        receipt_relay_answer(w, address_bare_of(msg->packet->from), &origin, false);
    for (size_t i = 0; i < plan.count && origin.count > 0; i++) {
        const struct live_session *l = plan.live_sessions[i];
        const bool is_carbon = plan.shares[i] == DELIVERY_CARBON;
        if (plan.shares[i] == DELIVERY_SKIP)
            continue;
        trace_add(w,
                  is_carbon    ? TRACE_CARBON
                  : l->session ? TRACE_GIVEN
                               : TRACE_OTHER_NODE,
                  msg->packet, l->resource);
        receipt_relay_pass(w, l, msg,
                           is_carbon ? PACKET_WRAP_CARBON_RECEIVED : PACKET_WRAP_NONE,
                           receipt_relay_is_asked(&plan, i) ? &origin : NULL);
    }
}

void receipt_relay_deliver(struct im_worker *w, const struct actor_msg *msg)
{
    if (msg->kind == ACTOR_MSG_RECEIPT)
        receipt_relay_offer(w, msg);
    else
        receipt_relay_answered(w, &msg->origin, msg->kind == ACTOR_MSG_CONFIRMED);
}

void receipt_relay_receive(struct im_worker *w, uint64_t from, const Live__Note *note)
{
    const Live__Receipt *m = note->body_case == LIVE__NOTE__BODY_RECEIPT ? note->receipt : NULL;
    const Live__ReceiptOrigin *packed = m ? m->origin : note->receipt_answer;
    struct receipt_relay_origin origin = {.node = from};

    if (packed && packed->session_id.len != SESSION_ID_SIZE)
        return;
    if (packed) {
        memcpy(origin.session_id, packed->session_id.data, SESSION_ID_SIZE);
        origin.epoch = packed->epoch;
        origin.n = packed->n;
        origin.count = packed->count;
    }
    if (packed && !m)
        receipt_relay_answered(w, &origin, packed->is_confirmed);
    if (!m || !m->stanza || m->wrap > PACKET_WRAP_CARBON_RECEIVED)
        return;
    /* The wait for earlier entries has a limit, and its message may be among them. */
    struct session *s =
        note->after_index <= w->feed.position
            ? hashmap_find(&w->sessions, span_of(m->session_id.data, m->session_id.len))
            : NULL;
    struct packet *p = packet_of_row(m->stanza, 0);
    receipt_relay_queue(w, s, p, (enum packet_wrap)m->wrap, packed ? &origin : NULL);
    packet_unref(p);
}
