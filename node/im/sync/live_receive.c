/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/sync/live_receive.h"

#include <stdlib.h>

#include "base/event/loop.h"
#include "base/sys/log.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/live_session.h"
#include "node/im/hub/hub_link.h"
#include "node/im/remote/remote_domain.h"
#include "node/im/spool/spool_backlog.h"
#include "node/im/sync/feed.h"
#include "node/im/sync/live_send.h"
#include "node/im/sync/session_mirror.h"
#include "replication/read/read.h"
#include "replication/replica.h"
#include "replication/replica_time.h"

/* Orphans changed this recently are exchanged when a node is lost. */
enum { LIVE_RECEIVE_RECENT_MS = 10000 };

struct live_receive_note {
    struct message message;
    struct im_worker *worker;
    struct live_receive_note *next;
    uint64_t from;
    uint64_t seen_at; /* applied index when stanza after_n was first found in the log */
    Live__Note *note;
};

static void live_receive_note_free(struct live_receive_note *n)
{
    live__note__free_unpacked(n->note, NULL);
    free(n);
}

/* ---- Ordering --------------------------------------------------------------------------- */

static struct span live_receive_session_id(const Live__Note *note)
{
    const ProtobufCBinaryData *id = NULL;
    if (note->body_case == LIVE__NOTE__BODY_SESSION)
        id = &note->session->session_id;
    else if (note->body_case == LIVE__NOTE__BODY_DIRECTED)
        id = &note->directed->session_id;
    else if (note->body_case == LIVE__NOTE__BODY_ROOM_STATUS)
        id = &note->room_status->session_id;
    return id ? span_of(id->data, id->len) : SPAN_NONE;
}

static uint64_t live_receive_epoch(const Live__Note *note)
{
    if (note->body_case == LIVE__NOTE__BODY_ROOM_STATUS)
        return note->room_status->epoch;
    return note->body_case == LIVE__NOTE__BODY_SESSION ? note->session->epoch
                                                       : note->directed->epoch;
}

/* Whether the session's stanza n is in the log here, or will never be. */
static bool live_receive_has_stanza(const struct im_worker *w, const Live__Note *note)
{
    READ_OWNED Store__SessionRow *row = NULL;
    const struct span id = live_receive_session_id(note);
    if (note->after_n == 0 || span_is_none(id) || read_session(im_view(w->im), id, &row) < 1)
        return true;
    const bool has_it = row->ended_us || row->durable_n >= note->after_n ||
                        row->epoch > live_receive_epoch(note); /* sent by a former owner */
    return has_it;
}

/* Sets seen_at for the leading notes whose prerequisites are now applied. */
static void live_receive_look(struct live_receive_queue *queue, uint64_t applied)
{
    for (struct live_receive_note *n = queue->first; n; n = n->next) {
        if (n->seen_at)
            continue;
        if (n->note->after_index > applied || !live_receive_has_stanza(n->worker, n->note))
            return;
        n->seen_at = applied;
    }
}

/* Whether the note may be processed. The log index of stanza after_n is unknown, so the note
 * waits until feed_turn() has advanced the feed to seen_at, by when that stanza was
 * delivered. */
static bool live_receive_is_due(struct live_receive_queue *queue,
                                const struct live_receive_note *n, uint64_t applied)
{
    if (n->note->after_n == 0)
        return n->note->after_index <= applied;
    if (!n->seen_at)
        live_receive_look(queue, applied);
    return n->seen_at && n->seen_at <= n->worker->feed.position;
}

static bool live_receive_may_go(struct live_receive_queue *queue,
                                const struct live_receive_note *n)
{
    struct im_worker *w = n->worker;
    const uint64_t applied = replica_applied(im_replica(w->im));
    if (live_receive_is_due(queue, n, applied) ||
        queue->waiting_count > LIVE_RECEIVE_WAITING_MAX || queue->stuck_index == applied)
        return true;
    const uint64_t now_ms = im_worker_now_ms(w);
    if (queue->deadline_ms == 0)
        queue->deadline_ms = now_ms + LIVE_RECEIVE_TIMEOUT_MS;
    if (now_ms < queue->deadline_ms)
        return false;
    queue->stuck_index = applied;
    return true;
}

static void live_receive_process(struct im_worker *w, struct live_receive_note *n)
{
    if (n->note->after_index > w->feed.position)
        feed_follow(w, n->note->after_index);
    session_mirror_receive(w, n->from, n->note);
    live_receive_note_free(n);
}

static void live_receive_process_first(struct live_receive_queue *queue)
{
    struct live_receive_note *n = queue->first;
    queue->first = n->next;
    if (!queue->first)
        queue->last = NULL;
    queue->waiting_count--;
    queue->deadline_ms = 0;
    queue->is_processing = true;
    live_receive_process(n->worker, n);
    queue->is_processing = false;
}

static void live_receive_advance_queue(struct live_receive_queue *queue)
{
    struct live_receive *in = queue->owner;
    if (queue->is_processing)
        return;
    while (queue->first && live_receive_may_go(queue, queue->first))
        live_receive_process_first(queue);
    feed_want_all(&in->worker->feed,
                  !in->worker->is_closing && (in->sessions.first || in->others.first));
    if (queue->first && !wheel_is_set(&queue->timer))
        wheel_set(loop_wheel(queue->first->worker->loop), &queue->timer, queue->deadline_ms);
}

void live_receive_advance(struct live_receive *in)
{
    live_receive_advance_queue(&in->others);
    live_receive_advance_queue(&in->sessions);
}

void live_receive_make_way(struct live_receive *in, uint64_t index)
{
    struct live_receive_queue *queue = &in->others;
    while (queue->first && !queue->is_processing && queue->first->note->after_index <= index)
        live_receive_process_first(queue);
}

void live_receive_flush_session(struct live_receive *in, struct span session_id)
{
    struct live_receive_queue *queue = &in->sessions;
    struct live_receive_note *others = NULL, **last = &others, *next = NULL;
    struct live_receive_note *n = queue->first;
    queue->first = queue->last = NULL;
    queue->deadline_ms = 0;
    for (; n; n = next) {
        next = n->next;
        n->next = NULL;
        if (span_equal(session_id, live_receive_session_id(n->note))) {
            queue->waiting_count--;
            live_receive_process(in->worker, n);
        } else {
            *last = queue->last = n;
            last = &n->next;
        }
    }
    queue->first = others;
}

static void live_receive_due(struct wheel_timer *t, void *arg)
{
    (void)t;
    live_receive_advance_queue(arg);
}

static void live_receive_note_arrived(struct message *m, void *owner)
{
    (void)owner;
    struct live_receive_note *n = CONTAINER_OF(m, struct live_receive_note, message);
    struct live_receive *in = &n->worker->live_receive;
    if (!n->worker->is_open || n->worker->is_closing) {
        live_receive_note_free(n);
        return;
    }
    /* A barrier confirms what has arrived, and the others do not depend on the log. */
    if (n->note->body_case == LIVE__NOTE__BODY_BARRIER ||
        n->note->body_case == LIVE__NOTE__BODY_RESERVED ||
        n->note->body_case == LIVE__NOTE__BODY_LOAD_PROBE ||
        n->note->body_case == LIVE__NOTE__BODY_RECEIPT_ANSWER ||
        n->note->body_case == LIVE__NOTE__BODY_RECORD) {
        live_receive_process(n->worker, n);
        return;
    }
    struct live_receive_queue *queue =
        span_is_none(live_receive_session_id(n->note)) ? &in->others : &in->sessions;
    if (queue->last)
        queue->last->next = n;
    else
        queue->first = n;
    queue->last = n;
    queue->waiting_count++;
    if (queue->first == n)
        live_receive_advance_queue(queue);
}

static void live_receive_note_discard(struct message *m)
{
    live_receive_note_free(CONTAINER_OF(m, struct live_receive_note, message));
}

void live_receive_input(struct im *im, uint64_t from, struct span bytes)
{
    Live__Note *note = live__note__unpack(NULL, bytes.size, (const uint8_t *)bytes.ptr);
    if (!note || note->body_case == LIVE__NOTE__BODY__NOT_SET || !*note->user) {
        if (note) /* from a later version, or malformed */
            live__note__free_unpacked(note, NULL);
        return;
    }
    struct live_receive_note *n = mem_zeroed(1, sizeof(*n));
    n->message.deliver = live_receive_note_arrived;
    n->message.discard = live_receive_note_discard;
    n->from = from;
    n->note = note;
    n->worker = note->body_case == LIVE__NOTE__BODY_LOAD_PROBE
                    ? im->workers[note->load_probe->worker % im->config.worker_count]
                    : im_worker_of(im, span_text(note->user));
    loop_reply(n->worker->loop, &n->message);
}

/* ---- Echoes ----------------------------------------------------------------------------- */

void live_receive_forget(struct live_receive *in, struct live_receive_barrier *barrier)
{
    struct live_receive_barrier **link = &in->barriers;
    while (*link && *link != barrier)
        link = &(*link)->next;
    if (*link)
        *link = barrier->next;
    wheel_cancel(loop_wheel(in->worker->loop), &barrier->timer);
}

static void live_receive_finish(struct live_receive *in, struct live_receive_barrier *barrier)
{
    live_receive_forget(in, barrier);
    barrier->is_done = true;
    if (barrier->done)
        barrier->done(barrier->arg);
}

static void live_receive_barrier_overdue(struct wheel_timer *t, void *arg)
{
    struct live_receive_barrier *barrier = CONTAINER_OF(t, struct live_receive_barrier, timer);
    live_receive_finish(arg, barrier);
}

void live_receive_ask(struct live_receive *in, struct span user,
                      struct live_receive_barrier *barrier)
{
    struct im_worker *w = in->worker;
    barrier->ticket = ++in->last_ticket;
    barrier->missing_count = w->peer_count;
    barrier->has_pending = false;
    barrier->is_done = w->peer_count == 0;
    if (barrier->is_done)
        return;
    barrier->next = in->barriers;
    in->barriers = barrier;
    barrier->timer = (struct wheel_timer){.expired = live_receive_barrier_overdue, .arg = in};
    loop_timer_after(w->loop, &barrier->timer,
                     LIVE_RECEIVE_BARRIER_MS +
                         2 * replica_time_round_trip_ms(im_replica(w->im)));
    live_send_barrier(w, 0, user, barrier->ticket, false);
}

void live_receive_answered(struct live_receive *in, uint64_t ticket, bool has_pending)
{
    struct live_receive_barrier *barrier = in->barriers;
    while (barrier && barrier->ticket != ticket)
        barrier = barrier->next;
    if (!barrier)
        return;
    barrier->has_pending |= has_pending;
    if (--barrier->missing_count == 0)
        live_receive_finish(in, barrier);
}

/* ---- Other nodes ------------------------------------------------------------------------ */

struct live_receive_change {
    struct message message;
    struct im_worker *worker;
    uint64_t node, epoch;
    bool is_reachable;
};

static struct live_receive_peer *live_receive_peer(struct live_receive *in, uint64_t node)
{
    for (size_t i = 0; i < in->peer_count; i++)
        if (in->peers[i].node == node)
            return &in->peers[i];
    if (in->peer_count == LIVE_RECEIVE_PEERS_MAX)
        return NULL;
    struct live_receive_peer *peer = &in->peers[in->peer_count++];
    *peer = (struct live_receive_peer){.node = node, .lost_ms = 1};
    return peer;
}

static void live_receive_change_arrived(struct message *m, void *owner)
{
    (void)owner;
    struct live_receive_change *change = CONTAINER_OF(m, struct live_receive_change, message);
    struct im_worker *w = change->worker;
    struct live_receive_peer *peer =
        w->is_open ? live_receive_peer(&w->live_receive, change->node) : NULL;
    const bool was_reachable = peer && peer->lost_ms == 0;
    if (peer && change->is_reachable) {
        w->peer_count += !was_reachable;
        if (w->index == 0)
            log_debug("im: live stream to a node is up", LOG_U64("peer", change->node));
        if (peer->epoch != change->epoch)
            peer->former_lost_ms = was_reachable ? im_worker_now_ms(w) : peer->lost_ms;
        peer->epoch = change->epoch;
        peer->lost_ms = 0;
        live_send_all_sessions(w, change->node, 0);
        spool_backlog_resend(w, change->node, change->epoch);
        remote_domain_notify(w, change->node);
        remote_domain_peers_changed(w);
    } else if (was_reachable) {
        w->peer_count--;
        if (w->index == 0)
            log_info("im: a node is unreachable, its sessions can be resumed here",
                     LOG_U64("peer", change->node));
        peer->lost_ms = im_worker_now_ms(w);
        remote_domain_peers_changed(w);
        /* The remaining nodes exchange their newest mirrors before a session resumes from
         * one. */
        live_send_all_sessions(w, 0,
                               peer->lost_ms > LIVE_RECEIVE_RECENT_MS
                                   ? peer->lost_ms - LIVE_RECEIVE_RECENT_MS
                                   : 0);
    }
    if (peer && (change->is_reachable || was_reachable))
        hub_link_set_peer(
            w, (struct record_peers_node){peer->node, peer->epoch, change->is_reachable});
    free(change);
}

static void live_receive_change_discard(struct message *m)
{
    free(CONTAINER_OF(m, struct live_receive_change, message));
}

static void live_receive_notify_workers(struct im *im, uint64_t node, uint64_t epoch,
                                        bool is_reachable)
{
    for (unsigned i = 0; i < im->config.worker_count; i++) {
        struct live_receive_change *change = mem_zeroed(1, sizeof(*change));
        change->message.deliver = live_receive_change_arrived;
        change->message.discard = live_receive_change_discard;
        change->worker = im->workers[i];
        change->node = node;
        change->epoch = epoch;
        change->is_reachable = is_reachable;
        loop_reply(change->worker->loop, &change->message);
    }
}

void live_receive_peer_opened(struct im *im, uint64_t node, uint64_t epoch)
{
    live_receive_notify_workers(im, node, epoch, true);
}

void live_receive_peer_lost(struct im *im, uint64_t node)
{
    live_receive_notify_workers(im, node, 0, false);
}

/* ---- Lifecycle -------------------------------------------------------------------------- */

static void live_receive_open_queue(struct live_receive *in, struct live_receive_queue *queue)
{
    queue->owner = in;
    queue->timer = (struct wheel_timer){.expired = live_receive_due, .arg = queue};
}

void live_receive_open(struct live_receive *in, struct im_worker *w)
{
    in->worker = w;
    live_receive_open_queue(in, &in->sessions);
    live_receive_open_queue(in, &in->others);
}

static void live_receive_done_queue(struct live_receive *in, struct live_receive_queue *queue)
{
    wheel_cancel(loop_wheel(in->worker->loop), &queue->timer);
    while (queue->first) {
        struct live_receive_note *n = queue->first;
        queue->first = n->next;
        live_receive_note_free(n);
    }
    queue->last = NULL;
}

void live_receive_done(struct live_receive *in)
{
    live_receive_done_queue(in, &in->sessions);
    live_receive_done_queue(in, &in->others);
}
