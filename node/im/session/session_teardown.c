/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/session/session_teardown.h"

#include <assert.h>
#include <stdlib.h>

#include "base/event/loop.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/im/core/user.h"
#include "node/im/message/degraded_send.h"
#include "node/im/message/delivery.h"
#include "node/im/message/inbox.h"
#include "node/im/presence/availability.h"
#include "node/im/presence/detached_status.h"
#include "node/im/presence/presentity.h"
#include "node/im/presence/temporary_presence.h"
#include "node/im/room/occupancy.h"
#include "node/im/session/resumption.h"
#include "node/im/session/takeover_check.h"
#include "node/im/stream/hold_queue.h"
#include "node/im/stream/session_input.h"
#include "node/im/sync/live_send.h"
#include "node/im/sync/session_mirror.h"
#include "replication/raft/command.h"
#include "replication/read/read.h"
#include "replication/replica.h"

enum { SESSION_TEARDOWN_RETRY_MS = 500 };

/* Allocated only when needed, to keep idle sessions small. */
struct session_ending {
    struct proposal proposal;
    struct wheel_timer retry;
    struct session *session;
};

void session_teardown_free(struct session *s)
{
    struct im_worker *w = s->worker;
    struct user *u = s->user;
    assert(TAILQ_EMPTY(&s->ops));
    if (LIST_IS_LINKED(s, leaving))
        LIST_REMOVE(s, leaving);
    wheel_cancel(loop_wheel(w->loop), &s->timer);
    fanout_limit_done(s);
    scheduler_committed(w, s->end_cost);
    progress_forget(s);
    inbound_seq_done(&s->inbound);
    outbound_queue_done(&s->outbound);
    pep_notify_done(&s->eventing);
    live_session_done(&s->live);
    if (s->ending) {
        wheel_cancel(loop_wheel(w->loop), &s->ending->retry);
        proposal_release(&s->ending->proposal);
        free(s->ending);
    }
    hashmap_done(&s->rooms_left);
    free(s->confirmed);
    free(s->deferred);
    free(s);
    w->pending--;
    u->pending--;
    user_release(u);
    im_worker_settled(w);
}

/* ---- SessionEnd ----------------------------------------------------------------------- */

static void session_teardown_propose(struct session *s);

static void session_teardown_again(struct wheel_timer *t, void *arg)
{
    (void)t;
    session_teardown_propose(arg);
}

static void session_teardown_answered(struct proposal *p, void *owner)
{
    (void)owner;
    struct session *s = CONTAINER_OF(p, struct session_ending, proposal)->session;
    /* A session whose end is not stored expires as an orphan. */
    if (im_worker_retries(s->worker, p->rc)) {
        loop_timer_after(s->worker->loop, &s->ending->retry, SESSION_TEARDOWN_RETRY_MS);
        return;
    }
    session_teardown_free(s);
}

static void session_teardown_propose(struct session *s)
{
    Store__SessionEnd end = STORE__SESSION_END__INIT;
    end.session_id.data = (uint8_t *)s->live.id;
    end.session_id.len = SESSION_ID_SIZE;
    end.epoch = s->live.epoch;
    /* Only an orderly close makes h final; otherwise a late resume may still report a higher
     * one. */
    end.has_client_h = s->is_orderly && s->outbound.has_acks;
    end.client_h = s->outbound.acked_seq;
    if (!s->ending) {
        s->ending = mem_zeroed(1, sizeof(*s->ending));
        s->ending->retry = (struct wheel_timer){.expired = session_teardown_again, .arg = s};
        s->ending->session = s;
    }
    struct proposal *p = &s->ending->proposal;
    proposal_fill(p, STORE_COMMAND(SESSION_END, session_end, &end));
    p->home = s->worker->loop;
    p->answered = session_teardown_answered;
    const int rc = replica_propose(im_replica(s->worker->im), p);
    if (rc < 0)
        loop_timer_after(s->worker->loop, rc == ERR_CLOSED ? &s->timer : &s->ending->retry,
                         rc == ERR_CLOSED ? 0 : SESSION_TEARDOWN_RETRY_MS);
}

void session_teardown_settle(struct session *s)
{
    if (!s->is_ending || !TAILQ_EMPTY(&s->ops) || s->claim_count || s->is_teardown_sent)
        return;
    s->is_teardown_sent = true;
    const bool is_ended = s->end == SESSION_END_REPLACED || s->end == SESSION_END_REMOVED;
    if (!is_ended && !s->is_fenced)
        progress_flush_session(s);
    if (is_ended || s->is_fenced || s->end == SESSION_END_ELSEWHERE) {
        /* The store has already ended the session, or it resumes on another node. Free it after
         * the current callback. */
        loop_timer_after(s->worker->loop, &s->timer, 0);
        return;
    }
    session_teardown_propose(s);
}

static void session_teardown_over(struct wheel_timer *t, void *arg)
{
    (void)t;
    session_teardown_free(arg);
}

/* ---- Ending a session ------------------------------------------------------------------- */

/* Empties the outbound queue and bounces unanswered requests (M14). Returns whether an inbox
 * row was released. */
static bool session_teardown_unload(struct session *s)
{
    send_marks_unreserve(s);
    struct outbound_queue_item *items = outbound_queue_take_all(&s->outbound);
    bool is_any_free = early_delivery_done(s);
    is_any_free = receipt_filter_done(s) || is_any_free;
    while (items) {
        struct outbound_queue_item *item = items;
        items = item->next;
        if (item->message)
            is_any_free = user_row_drop(s->user, item->message) || is_any_free;
        else if (item->packet && packet_is_request(item->packet) && !item->bounce)
            delivery_bounce(s->worker, item->packet, "service-unavailable");
        outbound_queue_item_free(item);
    }
    return is_any_free;
}

/* Passes the confirmations that an ended session could not store to its successor. */
static void session_teardown_pass_progress(struct session *s, struct session *successor)
{
    for (size_t i = 0; successor && i < s->confirmed_count; i++)
        progress_confirm(successor, s->confirmed[i] >> 1, false);
    if (successor)
        s->confirmed_count = 0;
}

static void session_teardown_leave(struct session *s, enum session_end why)
{
    struct im_worker *w = s->worker;
    if (hashmap_count(&s->live.watched) && !s->is_fenced && why != SESSION_END_RESUMED &&
        why != SESSION_END_ELSEWHERE)
        temporary_presence_unsubscribe(s, SPAN_NONE);
    s->is_ending = true;
    s->end = why;
    LIST_INSERT_HEAD(&w->leaving, s, leaving);
    if (!s->frontend)
        im_worker_count(w, IM_GAUGE_DETACHED, -1);
    hashmap_remove(&w->sessions, session_info_id(s));
    final_count_keep(&w->final_counts, &s->live);
    wheel_cancel(loop_wheel(w->loop), &s->timer);
    s->timer.expired = session_teardown_over;
    s->timer.arg = s;
    const struct frontend *frontend = s->frontend;
    void *arg = s->arg;
    s->frontend = NULL;
    s->arg = NULL;
    outbound_queue_freeze(&s->outbound);
    if (frontend)
        frontend->ended(arg, why);
    if (s->resume)
        resumption_failed(s);
    s->is_resuming = false;
    hold_queue_stop_sending(s);
    session_input_abandon(s);
    output_batch_forget(s);
    scheduler_cancel(w, &s->expiry);
    for (const struct occupancy *at = s->occupancies; at; at = at->next_entered)
        s->end_cost += SCHEDULER_COST_LEAVE;
    scheduler_hold(w, s->end_cost);
    occupancy_forget(s);
    im_worker_count(w, IM_GAUGE_SESSIONS, -1);
}

/* Whether a fenced session resumes on another node. That node may have announced it before its
 * claim is applied here. */
static bool session_teardown_is_taken_over(const struct session *s, enum session_end why)
{
    READ_OWNED Store__SessionRow *row = NULL;
    if (!s->is_fenced || read_session(im_view(s->worker->im), session_info_id(s), &row) < 1)
        return false;
    return row->ended_us == 0 && (why == SESSION_END_RESUMED || row->epoch > s->live.epoch);
}

void session_teardown_end(struct session *s, enum session_end why)
{
    if (s->is_ending)
        return;
    struct user *u = s->user;
    const bool is_taken_over = session_teardown_is_taken_over(s, why);
    if (is_taken_over)
        session_mirror_keep(s, false);
    /* Confirmations still held behind older messages are left to the next node. */
    if (why == SESSION_END_ELSEWHERE && !s->is_resuming)
        s->confirmed_count = 0;
    session_teardown_leave(s, is_taken_over ? SESSION_END_RESUMED : why);
    user_remove_session(u, s);
    const bool is_any_free = session_teardown_unload(s);
    if (s->is_fenced || why == SESSION_END_REPLACED)
        session_teardown_pass_progress(s, u->sessions);
    if (why != SESSION_END_ELSEWHERE)
        availability_gone(u, &s->live);
    if (why != SESSION_END_ELSEWHERE && !s->is_fenced)
        live_send_update(s, 0, NULL);
    if (is_any_free && is_taken_over && !s->worker->is_closing)
        inbox_route(u);
    else if (is_any_free && !s->worker->is_closing)
        inbox_spread(u);
    if (s->is_fenced)
        session_input_drop(s);
    else
        session_input_pump(s);
    session_teardown_settle(s);
}

void session_teardown_give_up(struct im_worker *w)
{
    for (struct session *s = LIST_FIRST(&w->leaving); s; s = LIST_NEXT(s, leaving)) {
        session_input_pump(s);
        if (w->degraded.is_on)
            session_input_drop(s); /* unacknowledged, so the client resends it */
        session_teardown_settle(s);
    }
}

/* Whether another node can resume it. */
static bool session_teardown_may_move(const struct session *s)
{
    return s->worker->peer_count > 0 && s->is_resumable && s->outbound.has_acks;
}

void session_teardown_shut_down(struct session *s)
{
    const bool may_move = session_teardown_may_move(s);
    if (may_move && takeover_check_is_in_pair(s->worker)) {
        s->live.has_client = s->live.is_attaching = false;
        s->live.is_handed_over = !degraded_send_has_pending(s->worker, s->live.bare);
        live_send_last(s);
    }
    session_teardown_end(s, may_move ? SESSION_END_ELSEWHERE : SESSION_END_SHUTDOWN);
}

void session_teardown_moved(struct session *s)
{
    if (s->is_ending)
        return;
    s->is_fenced = true;
    session_teardown_end(s, SESSION_END_RESUMED);
}

void session_teardown_replaced(struct session *s, struct session *successor)
{
    /* Its inbox rows wait for the new session's initial presence; the other sessions do not get
     * them. */
    session_teardown_leave(s, SESSION_END_REPLACED);
    user_remove_session(s->user, s);
    session_teardown_unload(s);
    session_teardown_pass_progress(s, successor);
    s->is_fenced = true;
    session_input_drop(s);
    session_teardown_settle(s);
}

void session_teardown_close(struct session *s)
{
    if (s->is_ending)
        return;
    if (s->frontend)
        im_worker_count(s->worker, IM_GAUGE_DETACHED,
                        1); /* session_teardown_leave() decrements it */
    s->frontend = NULL;
    s->arg = NULL;
    s->is_orderly = true;
    session_teardown_end(s, SESSION_END_CLOSED);
}

/* ---- Detached sessions ------------------------------------------------------------------ */

static void session_teardown_expire(struct scheduler_task *task)
{
    session_teardown_end(CONTAINER_OF(task, struct session, expiry), SESSION_END_EXPIRED);
}

static void session_teardown_expired(struct wheel_timer *t, void *arg)
{
    struct session *s = arg;
    (void)t;
    s->expiry.run = session_teardown_expire;
    scheduler_submit(s->worker, &s->expiry, SCHEDULER_BACKGROUND);
}

void session_teardown_wait(struct session *s)
{
    s->timer.expired = session_teardown_expired;
    s->timer.arg = s;
    loop_timer_after(s->worker->loop, &s->timer, session_info_resume_window_ms(s));
}

static bool session_teardown_has_unconfirmed(const struct session *s)
{
    for (const struct outbound_queue_item *item = s->outbound.sent.head;
         item != s->outbound.unwritten; item = item->next)
        if (item->message || item->early)
            return true;
    return false;
}

void session_teardown_detach(struct session *s)
{
    if (s->is_ending || !s->frontend)
        return;
    s->frontend = NULL;
    s->arg = NULL;
    s->live.has_client = false;
    im_worker_count(s->worker, IM_GAUGE_DETACHED, 1);
    outbound_queue_freeze(&s->outbound);
    /* No node can resume a provisional session. It stays only while its client's h could still
     * confirm a message, or its next session must learn which early copies the client has. */
    const bool is_useless = s->live.epoch == 0 && !session_teardown_has_unconfirmed(s) &&
                            hashmap_count(&s->early.copies) == 0;
    if (!s->is_resumable || !s->outbound.has_acks || is_useless || s->will_end) {
        session_teardown_end(s, SESSION_END_EXPIRED);
        return;
    }
    session_input_abandon(s);
    session_input_moved(s);
    progress_flush_session(s);
    live_send_update(s, 0, NULL);
    session_teardown_wait(s);
    if (detached_status_applies(s->user))
        presentity_changed(s->worker, s->live.bare);
}

void session_teardown_disconnect(struct session *s)
{
    const struct frontend *frontend = s->frontend;
    void *arg = s->arg;
    session_teardown_detach(s);
    frontend->ended(arg, SESSION_END_ELSEWHERE);
}

void session_teardown_hand_over(struct session *s)
{
    if (session_teardown_may_move(s))
        session_teardown_disconnect(s);
    else
        session_teardown_end(s, SESSION_END_SHUTDOWN);
}

/* ---- Scheduled close -------------------------------------------------------------------- */

static void session_teardown_close_due(struct message *m, void *owner)
{
    (void)owner;
    struct session *s = CONTAINER_OF(m, struct session, close_later);
    s->is_close_scheduled = false;
    if (s->is_ending) {
        session_teardown_settle(s);
        return;
    }
    if (s->end == SESSION_END_REPLACED)
        session_mirror_keep(s, true);
    session_teardown_end(s, s->end);
}

static void session_teardown_close_discarded(struct message *m)
{
    struct session *s = CONTAINER_OF(m, struct session, close_later);
    s->is_close_scheduled = false;
}

void session_teardown_close_later(struct session *s, enum session_end why)
{
    if (s->is_ending || s->is_close_scheduled)
        return;
    s->is_close_scheduled = true;
    s->end = why;
    s->close_later.deliver = session_teardown_close_due;
    s->close_later.discard = session_teardown_close_discarded;
    loop_later(s->worker->loop, &s->close_later);
}

void session_teardown_fence(struct session *s)
{
    s->is_fenced = true;
    if (s->is_ending)
        session_input_drop(s);
    else
        session_teardown_close_later(s, SESSION_END_CLOSED);
}
