/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/stream/send_marks.h"

#include <stdlib.h>
#include <string.h>

#include "base/event/loop.h"
#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "cluster/services/push/push_device.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/im/stream/session_output.h"
#include "node/im/sync/live_send.h"
#include "replication/raft/command.h"
#include "replication/read/read.h"
#include "replication/replica.h"
#include "replication/replica_time.h"

enum { RETRY_MS = 100 };
/* Records in flight, for each millisecond of the round trip. A large room's message then
 * reaches its occupants in short turns, between which the worker serves others. */
enum { SEND_MARKS_MIRROR_WINDOW = 48 };

/* The marks of one proposal. */
struct send_marks_flight {
    struct proposal proposal;
    struct send_marks *marks;
    size_t count;
    struct send_marks_mark list[];
};

static void send_marks_propose(struct send_marks *m);
static void send_marks_mirror(struct send_marks *m);
static void send_marks_overdue(struct wheel_timer *t, void *arg);

static void send_marks_ask(struct send_marks *m)
{
    const bool may_propose =
        m->flight_count < SEND_MARKS_FLIGHTS_MAX && m->count > 0 && !wheel_is_set(&m->retry);
    if (m->is_turn_asked || (!may_propose && m->unsent.size == 0))
        return;
    m->is_turn_asked = true;
    loop_at_turn_end(m->worker->loop, &m->turn);
}

static void send_marks_turn(struct message *message, void *owner)
{
    (void)owner;
    struct send_marks *m = CONTAINER_OF(message, struct send_marks, turn);
    m->is_turn_asked = false;
    send_marks_mirror(m);
    if (!wheel_is_set(&m->retry))
        send_marks_propose(m);
}

static void send_marks_turn_discard(struct message *message)
{
    struct send_marks *m = CONTAINER_OF(message, struct send_marks, turn);
    m->is_turn_asked = false;
}

static void send_marks_retry(struct wheel_timer *t, void *arg)
{
    (void)t;
    send_marks_propose(arg);
}

/* Handles the result for one mark. It is refused if its session was resumed or has ended; a
 * resumed session requests it again under the new epoch. */
static void send_marks_settle(struct im_worker *w, const struct send_marks_mark *mark,
                              bool is_applied)
{
    struct session *s = hashmap_find(&w->sessions, span_of(mark->session_id, SESSION_ID_SIZE));
    if (!s || s->live.epoch != mark->epoch || !is_applied)
        return;
    if (mark->is_reserved)
        send_marks_unreserve(s);
    else
        outbound_queue_marked(&s->outbound, mark->seq);
    session_output_pump(s);
}

static void send_marks_push(struct send_marks *m, const struct send_marks_mark *mark)
{
    if (m->count == m->capacity) {
        m->capacity = m->capacity ? m->capacity * 2 : 64;
        m->waiting = mem_resized(m->waiting, m->capacity, sizeof(*m->waiting));
    }
    m->waiting[m->count++] = *mark;
}

static void send_marks_flight_free(struct send_marks_flight *f)
{
    proposal_release(&f->proposal);
    free(f);
}

/* Retries the marks after a delay. They may then follow newer marks, which is harmless. */
static void send_marks_again(struct send_marks *m, const struct send_marks_flight *f)
{
    for (size_t i = 0; i < f->count; i++)
        send_marks_push(m, &f->list[i]);
    if (!wheel_is_set(&m->retry))
        loop_timer_after(m->worker->loop, &m->retry, RETRY_MS);
}

static void send_marks_answered(struct proposal *p, void *owner)
{
    (void)owner;
    struct send_marks_flight *f = CONTAINER_OF(p, struct send_marks_flight, proposal);
    struct send_marks *m = f->marks;
    struct im_worker *w = m->worker;
    w->pending--;
    m->flight_count--;
    if (p->rc == 0 || p->rc == ERR_CLOSED) {
        for (size_t i = 0; i < f->count; i++) {
            const bool is_applied = p->rc == 0 && i < p->result->n_rows &&
                                    p->result->rows[i] == STORE__RESULT__OUTCOME__DONE;
            send_marks_settle(w, &f->list[i], is_applied);
        }
    } else {
        send_marks_again(m, f);
    }
    send_marks_flight_free(f);
    send_marks_ask(m);
    im_worker_settled(w);
}

/* Drops the marks of sessions that have ended, are resuming or have a new epoch. */
static void send_marks_drop_stale(struct send_marks *m)
{
    size_t kept = 0;
    for (size_t i = 0; i < m->count; i++) {
        const struct send_marks_mark *mark = &m->waiting[i];
        const struct session *s =
            hashmap_find(&m->worker->sessions, span_of(mark->session_id, SESSION_ID_SIZE));
        if (s && s->live.epoch == mark->epoch && !s->is_resuming)
            m->waiting[kept++] = *mark;
    }
    m->count = kept;
}

static struct send_marks_flight *send_marks_flight_new(struct send_marks *m)
{
    const size_t count = MIN(m->count, SEND_MARKS_BATCH_MAX);
    struct send_marks_flight *f = mem_zeroed(1, sizeof(*f) + count * sizeof(f->list[0]));
    f->marks = m;
    f->count = count;
    memcpy(f->list, m->waiting, count * sizeof(f->list[0]));
    m->count -= count;
    memmove(m->waiting, m->waiting + count, m->count * sizeof(m->waiting[0]));
    return f;
}

static void send_marks_fill(struct send_marks_flight *f)
{
    Store__SendMark *marks = mem_zeroed(f->count, sizeof(*marks));
    Store__SendMark **list = (Store__SendMark **)mem_zeroed(f->count, sizeof(void *));
    for (size_t i = 0; i < f->count; i++) {
        store__send_mark__init(&marks[i]);
        marks[i].session_id.data = (uint8_t *)f->list[i].session_id;
        marks[i].session_id.len = SESSION_ID_SIZE;
        marks[i].epoch = f->list[i].epoch;
        marks[i].seq = f->list[i].seq;
        marks[i].message = f->list[i].message;
        marks[i].is_early = f->list[i].is_early;
        marks[i].is_reserved = f->list[i].is_reserved;
        list[i] = &marks[i];
    }
    Store__SendMarks batch = STORE__SEND_MARKS__INIT;
    batch.n_marks = f->count;
    batch.marks = list;
    proposal_fill(&f->proposal, STORE_COMMAND(SEND_MARKS, send_marks, &batch));
    free((void *)list);
    free(marks);
}

static void send_marks_propose(struct send_marks *m)
{
    struct im_worker *w = m->worker;
    if (m->flight_count == SEND_MARKS_FLIGHTS_MAX)
        return;
    send_marks_drop_stale(m);
    if (m->count == 0)
        return;
    struct send_marks_flight *f = send_marks_flight_new(m);
    send_marks_fill(f);
    f->proposal.home = w->loop;
    f->proposal.answered = send_marks_answered;
    const int rc = replica_propose(im_replica(w->im), &f->proposal);
    if (rc < 0) {
        if (rc != ERR_CLOSED)
            send_marks_again(m, f);
        send_marks_flight_free(f);
        return;
    }
    m->flight_count++;
    w->pending++;
    send_marks_ask(m); /* marks may remain that did not fit the batch */
}

void send_marks_open(struct send_marks *m, struct im_worker *w)
{
    m->worker = w;
    m->turn.deliver = send_marks_turn;
    m->turn.discard = send_marks_turn_discard;
    m->retry.expired = send_marks_retry;
    m->retry.arg = m;
    m->overdue = (struct wheel_timer){.expired = send_marks_overdue, .arg = m};
}

static void send_marks_add_to(struct send_marks *m, const struct session *s,
                              struct send_marks_mark mark)
{
    mark.epoch = s->live.epoch;
    memcpy(mark.session_id, s->live.id, SESSION_ID_SIZE);
    send_marks_push(m, &mark);
    send_marks_ask(m);
}

static void send_marks_commit(struct session *s, struct outbound_queue_item *item)
{
    item->is_mirrored = false;
    send_marks_add_to(&s->worker->marks, s,
                      (struct send_marks_mark){.seq = item->seq, .message = item->message});
}

void send_marks_add_written(struct session *s)
{
    for (struct outbound_queue_item *item = s->outbound.sent.head;
         item != s->outbound.unwritten; item = item->next)
        if (item->is_mark_waived)
            send_marks_commit(s, item);
        else if (item->early)
            early_delivery_mark(s, item->early);
}

void send_marks_add_early(struct send_marks *m, const struct session *s, uint64_t seq,
                          uint64_t message)
{
    send_marks_add_to(
        m, s, (struct send_marks_mark){.seq = seq, .message = message, .is_early = true});
}

void send_marks_done(struct send_marks *m)
{
    wheel_cancel(loop_wheel(m->worker->loop), &m->retry);
    wheel_cancel(loop_wheel(m->worker->loop), &m->overdue);
    strbuf_done(&m->unsent);
    free(m->waiting);
    m->waiting = NULL;
    m->count = m->capacity = 0;
}

/* ---- Mirrored marks --------------------------------------------------------------------- */

/* The leader pushes a room's message to a connected device unless the log has its
 * acknowledgement. The registrations are read once; session_expect_push() reports a later one.
 */
static bool send_marks_has_push_device(struct session *s)
{
    if (s->was_push_read || !s->worker->unreached.is_push_on)
        return s->has_push_device;
    CLEANUP(arena_done) struct arena arena = {0};
    const struct push_device_list list =
        push_device_list(im_view(s->worker->im), s->live.bare, &arena);
    for (size_t i = 0; i < list.count; i++)
        s->has_push_device |= span_is(s->live.resource, list.devices[i]->resource);
    s->was_push_read = true;
    return s->has_push_device;
}

static bool send_marks_may_mirror(struct session *s, const struct outbound_queue_item *item)
{
    const struct im_worker *w = s->worker;
    const struct live_session *l = &s->live;
    const struct packet *p = item->packet;
    return p && p->room.size && p->kind == PACKET_GROUPCHAT && !item->bounce &&
           span_equal(p->to, p->room) && l->epoch && !w->degraded.is_on &&
           w->peer_count == w->other_node_count && !w->marks.is_slow &&
           (l->mark_count == 0 || l->mark_seqs[l->mark_count - 1] < item->seq) &&
           !send_marks_has_push_device(s);
}

void send_marks_add(struct session *s, struct outbound_queue_item *item)
{
    struct send_marks *m = &s->worker->marks;
    if (!send_marks_may_mirror(s, item)) {
        send_marks_commit(s, item);
        return;
    }
    live_session_add_mark(&s->live, item->seq, item->message);
    item->is_mirrored = true;
    item->is_marked = s->worker->is_alone;
    if (item->is_marked || s->has_unsent_marks)
        return;
    s->has_unsent_marks = true;
    strbuf_add(&m->unsent, session_info_id(s));
    send_marks_ask(m);
}

static void send_marks_watch(struct send_marks *m)
{
    struct im_worker *w = m->worker;
    m->due_count = m->sent_count;
    loop_timer_after(w->loop, &m->overdue,
                     SEND_MARKS_MIRROR_MS + 2 * replica_time_round_trip_ms(im_replica(w->im)));
}

static void send_marks_mirror(struct send_marks *m)
{
    struct im_worker *w = m->worker;
    size_t at = 0;
    if (m->unsent.size == 0)
        return;
    const uint64_t window =
        SEND_MARKS_MIRROR_WINDOW * (1 + replica_time_round_trip_ms(im_replica(w->im)));
    for (; at < m->unsent.size && m->sent_count - m->answered_count < window;
         at += SESSION_ID_SIZE) {
        struct session *s =
            hashmap_find(&w->sessions, span_of(m->unsent.data + at, SESSION_ID_SIZE));
        if (s)
            s->has_unsent_marks = false;
        if (!s || s->live.mark_count == 0)
            continue;
        m->sent_count++;
        live_send_marks(s, s->live.mark_seqs[s->live.mark_count - 1]);
    }
    m->unsent.size -= at;
    memmove(m->unsent.data, m->unsent.data + at, m->unsent.size);
    live_send_flush(&w->live_send);
    if (m->sent_count > m->answered_count && !wheel_is_set(&m->overdue))
        send_marks_watch(m);
}

static void send_marks_settle_mirrored(struct session *s, uint64_t seq, bool is_taken)
{
    for (struct outbound_queue_item *item = s->outbound.unwritten; item && item->seq <= seq;
         item = item->next) {
        if (item->is_mirrored && is_taken)
            item->is_marked = true;
        else if (item->is_mirrored && !item->is_marked)
            send_marks_commit(s, item);
    }
}

void send_marks_mirrored(struct send_marks *m, struct session *s, uint64_t seq, bool is_taken)
{
    const struct im_worker *w = m->worker;
    if (++m->answered_count == m->sent_count) {
        m->is_slow = false;
        wheel_cancel(loop_wheel(w->loop), &m->overdue);
    }
    send_marks_ask(m);
    if (!s)
        return;
    send_marks_settle_mirrored(s, seq, is_taken && w->peer_count == w->other_node_count);
    session_output_pump(s);
}

static void send_marks_overdue(struct wheel_timer *t, void *arg)
{
    struct send_marks *m = arg;
    void *value = NULL;
    (void)t;
    m->is_slow = m->answered_count < m->due_count;
    if (!m->is_slow) {
        send_marks_watch(m);
        return;
    }
    for (size_t position = 0; hashmap_next(&m->worker->sessions, &position, NULL, &value);)
        send_marks_settle_mirrored(value, UINT64_MAX, false);
}

/* ---- Reservations ----------------------------------------------------------------------- */

struct send_marks_mark send_marks_reserve(struct session *s, struct packet *p)
{
    struct send_marks_reservation *r = &s->reservation;
    struct send_marks_mark mark = {.epoch = s->live.epoch, .is_reserved = true};
    memcpy(mark.session_id, s->live.id, SESSION_ID_SIZE);
    if (s->batch.list) /* only an empty queue can reserve */
        session_output_pump(s);
    if (s->live.epoch && !s->is_fenced && !r->was_degraded && !s->worker->degraded.is_on &&
        hashmap_count(&s->early.copies) == 0)
        mark.seq = outbound_queue_reserve(&s->outbound);
    if (mark.seq)
        *r = (struct send_marks_reservation){.packet = packet_ref(p), .was_used = true};
    return mark;
}

/* item: the one that gets the number, or NULL. */
static void send_marks_end_reservation(struct session *s, struct outbound_queue_item *item)
{
    struct send_marks_reservation *r = &s->reservation;
    outbound_queue_unreserve(&s->outbound, item);
    packet_unref(r->packet);
    r->packet = NULL;
    r->item = NULL;
}

void send_marks_unreserve(struct session *s)
{
    send_marks_end_reservation(s, NULL);
}

/* The message that the store has marked with the reserved number, or 0. */
static uint64_t send_marks_read_reserved(const struct session *s)
{
    return read_mark(im_view(s->worker->im), session_info_id(s), s->outbound.last_seq + 1);
}

static bool send_marks_is_reserved_for(const struct send_marks_reservation *r,
                                       const struct outbound_queue_item *item)
{
    const struct packet *p = item->packet;
    return p && (item->message || item->early) && !item->bounce && p->n == r->packet->n &&
           memcmp(p->sender_id, r->packet->sender_id, PACKET_SENDER_SIZE) == 0;
}

void send_marks_queued(struct session *s, struct outbound_queue_item *item)
{
    struct send_marks_reservation *r = &s->reservation;
    if (!r->item && send_marks_is_reserved_for(r, item))
        r->item = item;
    if (r->is_cancelling || s->outbound.is_frozen)
        return;
    if (item == r->item && item->message) {
        /* No other entry can carry the reservation. Without it, the message gets a usual
         * mark. */
        item->is_marked = send_marks_read_reserved(s) == item->message;
        send_marks_end_reservation(s, item->is_marked ? item : NULL);
        return;
    }
    r->is_cancelling = true;
    send_marks_add_to(
        &s->worker->marks, s,
        (struct send_marks_mark){.seq = s->outbound.last_seq + 1, .is_reserved = true});
}

void send_marks_release(struct im_worker *w, const struct send_marks_mark *mark)
{
    const struct span id = span_of(mark->session_id, SESSION_ID_SIZE);
    struct session *s = hashmap_find(&w->sessions, id);
    const struct live_session *l = s ? NULL : hashmap_find(&w->mirrors, id);
    if (l && l->epoch == mark->epoch)
        live_send_released(w, l, *mark);
    if (!s || !s->reservation.packet || s->live.epoch != mark->epoch ||
        s->outbound.last_seq + 1 != mark->seq)
        return;
    /* A cancellation in flight must not meet a later reservation. */
    s->reservation.was_degraded = s->reservation.is_cancelling;
    send_marks_unreserve(s);
    session_output_pump(s);
}

bool send_marks_degrade(struct session *s)
{
    struct send_marks_reservation *r = &s->reservation;
    if (!r->packet || s->outbound.is_frozen)
        return true;
    /* If the outcome of the message is known here, so is that of its mark. */
    const bool is_free =
        early_delivery_is_stored(s->worker, r->packet) && send_marks_read_reserved(s) == 0;
    if (!is_free && !r->item) {
        const uint64_t now_ms = im_worker_now_ms(s->worker);
        if (r->degraded_ms == 0)
            r->degraded_ms = now_ms;
        return !s->outbound.backlog.head || now_ms - r->degraded_ms < SEND_MARKS_SPOOL_WAIT_MS;
    }
    r->was_degraded = r->is_cancelling = true;
    struct outbound_queue_item *item = is_free ? NULL : r->item;
    send_marks_end_reservation(s, item);
    if (item && item->message) /* a cancellation in flight may remove its mark */
        send_marks_add_early(&s->worker->marks, s, item->seq, item->message);
    session_output_pump(s);
    return true;
}
