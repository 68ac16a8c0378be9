/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/stream/hold_queue.h"

#include "base/event/loop.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/im/core/user.h"
#include "node/im/message/delivery.h"
#include "node/im/room/room_status.h"
#include "node/im/stream/pending_op.h"
#include "node/im/stream/session_input.h"
#include "replication/read/read.h"
#include "replication/replica_time.h"

/* ---- Changes sent to other nodes -------------------------------------------------------- */

static struct pending_op *hold_queue_find_sent(const struct session *s, uint64_t n)
{
    struct pending_op *op = TAILQ_FIRST(&s->ops);
    while (op && !(op->kind == PENDING_OP_MIRROR && (n == 0 || op->n == n)))
        op = TAILQ_NEXT(op, entry);
    return op;
}

void hold_queue_expect(struct session *s, uint64_t n)
{
    (void)pending_op_new(s, PENDING_OP_MIRROR, n);
}

bool hold_queue_sent_later(struct session *s, uint64_t n)
{
    struct pending_op *op = hold_queue_find_sent(s, n);
    if (op)
        pending_op_free(s, op);
    return op != NULL;
}

void hold_queue_acknowledged(struct session *s, uint64_t n)
{
    if (!hold_queue_sent_later(s, n))
        return;
    pending_op_finish(s, n);
    session_input_continue(s);
}

void hold_queue_stop_sending(struct session *s)
{
    for (struct pending_op *op = hold_queue_find_sent(s, 0); op;
         op = hold_queue_find_sent(s, 0)) {
        const uint64_t n = op->n;
        pending_op_free(s, op);
        pending_op_finish(s, n);
    }
}

/* ---- Transient stanzas ------------------------------------------------------------------ */

bool hold_queue_has_held(const struct session *s, uint64_t n)
{
    TAILQ_EACH (op, &s->ops, entry)
        if (op->n <= n && op->kind != PENDING_OP_MIRROR)
            return true;
    return false;
}

bool hold_queue_is_behind(const struct session *s, struct span bare)
{
    return pending_op_barrier(s, bare, 0) != 0;
}

/* Whether held broadcast presence is obsolete, because the full JID now shows newer presence or
 * the recipient was blocked meanwhile. Unblocking sends the current presence. Presence of a
 * session that resumed on another node is not obsolete: the recipient has not received it
 * yet. */
static bool hold_queue_is_old_news(const struct session *s, const struct actor_msg *msg)
{
    if (msg->kind != ACTOR_MSG_PRESENCE || msg->is_directed)
        return false;
    for (const struct live_session *l = s->user->live_sessions; l; l = l->next)
        if (live_session_visible(l) && !l->is_hidden &&
            live_session_visible(l) != msg->presence &&
            span_equal(l->resource, s->live.resource))
            return true;
    return user_hides_from(s->user, &s->live, actor_msg_user(msg), true);
}

void hold_queue_post(struct session *s, struct actor_msg *msg)
{
    if (hold_queue_is_old_news(s, msg)) {
        actor_msg_free(msg);
        return;
    }
    if (msg->after_index < s->live.last_put)
        msg->after_index = s->live.last_put;
    if (msg->kind == ACTOR_MSG_ROOM) {
        room_status_publish(s, msg);
        actor_msg_free(msg);
        return;
    }
    if (msg->kind != ACTOR_MSG_PACKET) {
        actor_msg_send(s->worker, msg);
        return;
    }
    struct packet *p = packet_ref(msg->packet);
    if (!s->is_ending && packet_is_message(p)) {
        if (s->live.last_put > s->worker->feed.position)
            feed_follow(s->worker, s->live.last_put); /* carbons keep the order, too */
        delivery_carbons(s->user, session_info_id(s), p);
    }
    order_barrier_record(&s->barrier_log, s->worker, actor_msg_user(msg), p->is_carbon_sent);
    const int rc = actor_msg_post(s->worker->im, s->worker, msg);
    if (rc < 0) {
        actor_msg_free(msg);
        delivery_bounce(s->worker, p, "resource-constraint");
    }
    packet_unref(p);
}

void hold_queue_put(struct session *s, uint64_t n, struct actor_msg *msg)
{
    const struct span bare = actor_msg_user(msg);
    const uint64_t behind = pending_op_barrier(s, bare, 0);
    if (behind == 0) {
        hold_queue_post(s, msg);
        return;
    }
    struct pending_op *op = pending_op_new(s, PENDING_OP_HELD, n);
    op->msg = msg;
    op->behind = behind;
    op->target = bare;
}

static void hold_queue_passed(struct order_barrier_wait *wait)
{
    session_input_continue(CONTAINER_OF(wait, struct pending_op, barrier)->session);
}

static void hold_queue_earlier_overdue(struct wheel_timer *t, void *arg)
{
    (void)t;
    struct session *s = arg;
    s->inbound.overdue_n = s->inbound.last_n;
    session_input_continue(s);
}

void hold_queue_skip_earlier(struct session *s)
{
    if (!s->is_resumable || s->worker->is_alone)
        s->inbound.overdue_n = s->inbound.last_n;
}

void hold_queue_await_earlier(struct pending_op *op)
{
    const struct im_worker *w = op->worker;
    if (wheel_is_set(&op->overdue))
        return;
    op->overdue =
        (struct wheel_timer){.expired = hold_queue_earlier_overdue, .arg = op->session};
    loop_timer_after(w->loop, &op->overdue,
                     HOLD_QUEUE_EARLIER_MS +
                         replica_time_round_trip_ms(im_replica(w->im)) * 3 / 2);
}

static void hold_queue_reserve_overdue(struct wheel_timer *t, void *arg)
{
    (void)t;
    session_input_continue(arg);
}

/* Behind other messages, marks share their commits, which costs less than asking for each. But
 * between sites a second commit takes long, and messages overlap even under a light load. */
static bool hold_queue_should_reserve(const struct pending_op *op, bool is_far)
{
    const struct session *s = op->session;
    const struct im_worker *w = s->worker;
    return (is_far ? w->uncommitted_count <= HOLD_QUEUE_FAR_MAX : w->uncommitted_count == 1) &&
           !w->degraded.is_on && s->live.epoch && s->inbound.flight_count == 0 &&
           s->spool_sequence == 0 && !pending_op_is_transient(op) &&
           span_is_none(op->packet->room) && !span_equal(op->target, s->live.bare) &&
           im_is_local(w->im, op->target) &&
           !user_session_blocks(s->user, &s->live, READ_PRIVACY_OTHER, op->packet->to);
}

/* Whether the message waits for reservations. The first call requests them. */
static bool hold_queue_is_reserving(struct pending_op *op)
{
    struct session *s = op->session;
    struct im_worker *w = s->worker;
    const bool is_first = !op->is_reserve_decided;
    op->is_reserve_decided = true;
    const uint64_t round_trip_ms = replica_time_round_trip_ms(im_replica(w->im));
    if (s->is_ending || !is_first || !hold_queue_should_reserve(op, round_trip_ms > 0))
        return !s->is_ending && wheel_is_set(&op->reserving);
    struct actor_msg *msg = actor_msg_new(ACTOR_MSG_RESERVE);
    actor_msg_add_user(msg, op->target);
    struct packet envelope = *op->packet;
    envelope.body = SPAN("");
    envelope.bound_index = s->live.bound_index;
    msg->packet = packet_new(&envelope);
    msg->after_index = MAX(s->live.last_put, s->live.bound_index);
    if (actor_msg_post(w->im, w, msg) < 0) {
        actor_msg_free(msg);
        return false;
    }
    op->reserving = (struct wheel_timer){.expired = hold_queue_reserve_overdue, .arg = s};
    loop_timer_after(w->loop, &op->reserving, HOLD_QUEUE_RESERVE_MS + round_trip_ms * 3 / 2);
    return true;
}

static void hold_queue_send_release(struct im_worker *w, struct span user,
                                    const struct send_marks_mark *mark)
{
    struct actor_msg *msg = actor_msg_new(ACTOR_MSG_RELEASED);
    actor_msg_add_user(msg, user);
    msg->by = *mark;
    actor_msg_send(w, msg);
}

/* The message went without this answer, so no entry can carry its mark. */
static void hold_queue_release_late(struct im_worker *w, const struct send_marks_mark *by)
{
    READ_OWNED Store__SessionRow *row = NULL;
    const struct span id = span_of(by->session_id, SESSION_ID_SIZE);
    if (by->seq == 0 || w->is_closing || read_session(im_view(w->im), id, &row) < 1)
        return;
    hold_queue_send_release(w, span_text(row->user), by);
}

void hold_queue_reserved(struct im_worker *w, struct span session_id, uint64_t n, size_t count,
                         const struct send_marks_mark *by)
{
    struct session *s = hashmap_find(&w->sessions, session_id);
    struct pending_op *op = s ? TAILQ_FIRST(&s->ops) : NULL;
    while (op && !(op->n == n && wheel_is_set(&op->reserving)))
        op = TAILQ_NEXT(op, entry);
    if (!op) {
        hold_queue_release_late(w, by);
        return;
    }
    pending_op_add_mark(op, by);
    if (++op->reserve_answers < count)
        return;
    wheel_cancel(loop_wheel(w->loop), &op->reserving);
    session_input_continue(s);
}

void hold_queue_unreserve(const struct pending_op *op)
{
    for (size_t i = 0; i < op->mark_count; i++)
        if (op->marks[i].is_reserved)
            hold_queue_send_release(op->worker, op->target, &op->marks[i]);
}

bool hold_queue_holds(struct pending_op *op)
{
    const struct session *s = op->session;
    bool is_behind_one = false;
    if (op->kind != PENDING_OP_MESSAGE)
        return false;
    for (const struct pending_op *at = TAILQ_FIRST(&s->ops); at != op;
         at = TAILQ_NEXT(at, entry)) {
        const bool is_to_same = span_equal(at->target, op->target);
        if (is_to_same && (at->kind == PENDING_OP_HELD ||
                           (pending_op_is_transient(at) && !pending_op_is_transient(op))))
            return true;
        is_behind_one = is_behind_one || (is_to_same && at->kind == PENDING_OP_MESSAGE);
    }
    if (is_behind_one) /* the earlier message has already passed the barrier */
        return false;
    op->barrier.over = hold_queue_passed;
    return order_barrier_holds(&op->barrier, &s->barrier_log, s->worker, s->live.bare,
                               op->target) ||
           hold_queue_is_reserving(op);
}

static struct pending_op *hold_queue_behind(const struct session *s, uint64_t n)
{
    struct pending_op *op = TAILQ_FIRST(&s->ops);
    while (op && !(op->kind == PENDING_OP_HELD && op->behind == n))
        op = TAILQ_NEXT(op, entry);
    return op;
}

/* Posting may end the session and free other operations, so the search restarts each time. */
void hold_queue_release(struct session *s, uint64_t n)
{
    for (struct pending_op *op = hold_queue_behind(s, n); op; op = hold_queue_behind(s, n)) {
        /* Presence that the server causes has no number. Later messages wait for it, so it must
         * not wait for them. */
        const uint64_t behind = pending_op_barrier(s, op->target, op->n ? op->n : n);
        if (behind) {
            op->behind = behind;
            continue;
        }
        struct actor_msg *msg = STEAL(op->msg);
        const uint64_t mine = op->n;
        pending_op_free(s, op);
        hold_queue_post(s, msg);
        pending_op_finish(s, mine);
    }
}

static struct pending_op *hold_queue_outdated(const struct session *s, struct span bare)
{
    struct pending_op *op = TAILQ_FIRST(&s->ops);
    while (op && !(op->kind == PENDING_OP_HELD && op->msg->kind == ACTOR_MSG_PRESENCE &&
                   !op->msg->is_directed && span_equal(op->target, bare)))
        op = TAILQ_NEXT(op, entry);
    return op;
}

void hold_queue_outdate(struct session *s, struct span bare)
{
    for (struct pending_op *op = hold_queue_outdated(s, bare); op;
         op = hold_queue_outdated(s, bare)) {
        const uint64_t n = op->n;
        pending_op_free(s, op);
        pending_op_finish(s, n);
    }
}
