/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/sync/inlet.h"

#include <stdlib.h>

#include "base/event/loop.h"
#include "base/sys/log.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/live.h"
#include "node/im/remote/gates.h"
#include "node/im/sync/copies.h"
#include "node/im/sync/feed.h"
#include "node/im/sync/outlet.h"
#include "replication/read/read.h"
#include "replication/replica.h"

enum { INLET_RECENT_MS = 10000 }; /* told to the others when a node is lost */

struct inlet_note {
    struct message message; /* first */
    struct im_worker *worker;
    struct inlet_note *next;
    uint64_t from;
    uint64_t seen_at; /* applied when the stanza that it must not overtake was in the log */
    Live__Note *note;
};

static void inlet_note_free(struct inlet_note *n)
{
    live__note__free_unpacked(n->note, NULL);
    free(n);
}

/* ---- Order ------------------------------------------------------------------------------ */

static struct span inlet_session_id(const Live__Note *note)
{
    const ProtobufCBinaryData *id = NULL;
    if (note->body_case == LIVE__NOTE__BODY_SESSION)
        id = &note->session->session_id;
    else if (note->body_case == LIVE__NOTE__BODY_DIRECTED)
        id = &note->directed->session_id;
    return id ? span_of(id->data, id->len) : SPAN_NONE;
}

static uint64_t inlet_epoch(const Live__Note *note)
{
    return note->body_case == LIVE__NOTE__BODY_SESSION ? note->session->epoch
                                                       : note->directed->epoch;
}

/* Whether the session's stanza n is in the log here, or will never be. */
static bool inlet_has_stanza(const struct im_worker *w, const Live__Note *note)
{
    Store__SessionRow *row = NULL;
    const struct span id = inlet_session_id(note);
    if (note->after_n == 0 || span_is_none(id) || read_session(im_view(w->im), id, &row) < 1)
        return true;
    const bool has_it = row->ended_us || row->durable_n >= note->after_n ||
                        row->epoch > inlet_epoch(note); /* of a former owner */
    store__session_row__free_unpacked(row, NULL);
    return has_it;
}

/* Of which notes the log here has by now what they must not overtake. */
static void inlet_look(struct inlet_line *line, uint64_t applied)
{
    for (struct inlet_note *n = line->first; n; n = n->next) {
        if (n->seen_at)
            continue;
        if (n->note->after_index > applied || !inlet_has_stanza(n->worker, n->note))
            return;
        n->seen_at = applied;
    }
}

/* Where it stands in the log nobody says: it was delivered when the feed has come that far, and
 * that is for feed_turn() to do. */
static bool inlet_is_due(struct inlet_line *line, const struct inlet_note *n, uint64_t applied)
{
    if (n->note->after_n == 0)
        return n->note->after_index <= applied;
    if (!n->seen_at)
        inlet_look(line, applied);
    return n->seen_at && n->seen_at <= n->worker->feed.position;
}

static bool inlet_may_go(struct inlet_line *line, const struct inlet_note *n)
{
    struct im_worker *w = n->worker;
    const uint64_t applied = replica_applied(im_replica(w->im));
    if (inlet_is_due(line, n, applied) || line->waiting_count > INLET_WAITING_MAX ||
        line->stuck_index == applied)
        return true;
    const uint64_t now_ms = im_worker_now_ms(w);
    if (line->patience_end_ms == 0)
        line->patience_end_ms = now_ms + INLET_PATIENCE_MS;
    if (now_ms < line->patience_end_ms)
        return false;
    line->stuck_index = applied;
    return true;
}

static void inlet_hear(struct im_worker *w, struct inlet_note *n)
{
    if (n->note->after_index > w->feed.position)
        feed_follow(w, n->note->after_index);
    copies_hear(w, n->from, n->note);
    inlet_note_free(n);
}

static void inlet_hear_first(struct inlet_line *line)
{
    struct inlet_note *n = line->first;
    line->first = n->next;
    if (!line->first)
        line->last = NULL;
    line->waiting_count--;
    line->patience_end_ms = 0;
    line->is_hearing = true;
    inlet_hear(n->worker, n);
    line->is_hearing = false;
}

static void inlet_advance_line(struct inlet_line *line)
{
    if (line->is_hearing)
        return;
    while (line->first && inlet_may_go(line, line->first))
        inlet_hear_first(line);
    if (line->first && !wheel_is_set(&line->timer))
        wheel_set(loop_wheel(line->first->worker->loop), &line->timer, line->patience_end_ms);
}

void inlet_advance(struct inlet *in)
{
    inlet_advance_line(&in->others);
    inlet_advance_line(&in->sessions);
}

void inlet_make_way(struct inlet *in, uint64_t index)
{
    struct inlet_line *line = &in->others;
    while (line->first && !line->is_hearing && line->first->note->after_index <= index)
        inlet_hear_first(line);
}

void inlet_hear_of(struct inlet *in, struct span session_id)
{
    struct inlet_line *line = &in->sessions;
    struct inlet_note *others = NULL, **last = &others, *next = NULL;
    struct inlet_note *n = line->first;
    line->first = line->last = NULL;
    line->patience_end_ms = 0;
    for (; n; n = next) {
        next = n->next;
        n->next = NULL;
        if (span_equal(session_id, inlet_session_id(n->note))) {
            line->waiting_count--;
            inlet_hear(in->worker, n);
        } else {
            *last = line->last = n;
            last = &n->next;
        }
    }
    line->first = others;
}

static void inlet_due(struct wheel_timer *t, void *arg)
{
    (void)t;
    inlet_advance_line(arg);
}

static void inlet_note_came(struct message *m, void *owner)
{
    (void)owner;
    struct inlet_note *n = (struct inlet_note *)m;
    struct inlet *in = &n->worker->inlet;
    if (!n->worker->is_open || n->worker->is_closing) {
        inlet_note_free(n);
        return;
    }
    if (n->note->body_case == LIVE__NOTE__BODY_ECHO) { /* it says what has come, not gone in */
        inlet_hear(n->worker, n);
        return;
    }
    struct inlet_line *line =
        span_is_none(inlet_session_id(n->note)) ? &in->others : &in->sessions;
    if (line->last)
        line->last->next = n;
    else
        line->first = n;
    line->last = n;
    line->waiting_count++;
    if (line->first == n)
        inlet_advance_line(line);
}

static void inlet_note_discard(struct message *m)
{
    inlet_note_free((struct inlet_note *)m);
}

void inlet_said(struct im *im, uint64_t from, struct span bytes)
{
    Live__Note *note = live__note__unpack(NULL, bytes.size, (const uint8_t *)bytes.ptr);
    if (!note || note->body_case == LIVE__NOTE__BODY__NOT_SET || !*note->user) {
        if (note) /* of a later version, or nonsense */
            live__note__free_unpacked(note, NULL);
        return;
    }
    struct inlet_note *n = mem_zeroed(1, sizeof(*n));
    n->message.deliver = inlet_note_came;
    n->message.discard = inlet_note_discard;
    n->from = from;
    n->note = note;
    n->worker = im_worker_of(im, span_text(note->user));
    loop_reply(n->worker->loop, &n->message);
}

/* ---- Echoes ----------------------------------------------------------------------------- */

void inlet_forget(struct inlet *in, struct inlet_echo *echo)
{
    struct inlet_echo **link = &in->echoes;
    while (*link && *link != echo)
        link = &(*link)->next;
    if (*link)
        *link = echo->next;
    wheel_cancel(loop_wheel(in->worker->loop), &echo->timer);
}

static void inlet_finish(struct inlet *in, struct inlet_echo *echo)
{
    inlet_forget(in, echo);
    echo->is_done = true;
    if (echo->done)
        echo->done(echo->arg);
}

static void inlet_echo_overdue(struct wheel_timer *t, void *arg)
{
    struct inlet_echo *echo =
        (struct inlet_echo *)((char *)t - offsetof(struct inlet_echo, timer));
    inlet_finish(arg, echo);
}

void inlet_ask(struct inlet *in, struct span user, struct inlet_echo *echo)
{
    struct im_worker *w = in->worker;
    echo->ticket = ++in->last_ticket;
    echo->missing_count = w->peer_count;
    echo->is_done = w->peer_count == 0;
    if (echo->is_done)
        return;
    echo->next = in->echoes;
    in->echoes = echo;
    echo->timer = (struct wheel_timer){.expired = inlet_echo_overdue, .arg = in};
    wheel_set(loop_wheel(w->loop), &echo->timer, im_worker_now_ms(w) + INLET_ECHO_MS);
    outlet_echo(w, 0, user, echo->ticket, false);
}

void inlet_answered(struct inlet *in, uint64_t ticket)
{
    struct inlet_echo *echo = in->echoes;
    while (echo && echo->ticket != ticket)
        echo = echo->next;
    if (echo && --echo->missing_count == 0)
        inlet_finish(in, echo);
}

/* ---- Peers ------------------------------------------------------------------------------ */

struct inlet_change {
    struct message message; /* first */
    struct im_worker *worker;
    uint64_t node, epoch;
    bool is_there;
};

static struct inlet_peer *inlet_peer(struct inlet *in, uint64_t node)
{
    for (size_t i = 0; i < in->peer_count; i++)
        if (in->peers[i].node == node)
            return &in->peers[i];
    if (in->peer_count == INLET_PEERS_MAX)
        return NULL;
    struct inlet_peer *peer = &in->peers[in->peer_count++];
    *peer = (struct inlet_peer){.node = node, .lost_ms = 1};
    return peer;
}

static void inlet_change_came(struct message *m, void *owner)
{
    (void)owner;
    const struct inlet_change *change = (struct inlet_change *)m;
    struct im_worker *w = change->worker;
    struct inlet_peer *peer = w->is_open ? inlet_peer(&w->inlet, change->node) : NULL;
    const bool was_there = peer && peer->lost_ms == 0;
    if (peer && change->is_there) {
        w->peer_count += !was_there;
        if (w->index == 0)
            log_debug("im: live stream to a node is up", LOG_U64("node", change->node));
        if (peer->epoch != change->epoch)
            peer->former_lost_ms = was_there ? im_worker_now_ms(w) : peer->lost_ms;
        peer->epoch = change->epoch;
        peer->lost_ms = 0;
        outlet_tell_all(w, change->node, 0);
        gates_tell(w, change->node);
        gates_peers_changed(w);
    } else if (was_there) {
        w->peer_count--;
        if (w->index == 0)
            log_info("im: a node is unreachable, its sessions can be resumed here",
                     LOG_U64("node", change->node));
        peer->lost_ms = im_worker_now_ms(w);
        gates_peers_changed(w);
        /* Survivors agree on the newest copy before anybody goes on from it. */
        outlet_tell_all(w, 0,
                        peer->lost_ms > INLET_RECENT_MS ? peer->lost_ms - INLET_RECENT_MS : 0);
    }
    free(m);
}

static void inlet_change_discard(struct message *m)
{
    free(m);
}

static void inlet_tell_workers(struct im *im, uint64_t node, uint64_t epoch, bool is_there)
{
    for (unsigned i = 0; i < im->config.worker_count; i++) {
        struct inlet_change *change = mem_zeroed(1, sizeof(*change));
        change->message.deliver = inlet_change_came;
        change->message.discard = inlet_change_discard;
        change->worker = im->workers[i];
        change->node = node;
        change->epoch = epoch;
        change->is_there = is_there;
        loop_reply(change->worker->loop, &change->message);
    }
}

void inlet_peer_opened(struct im *im, uint64_t node, uint64_t epoch)
{
    inlet_tell_workers(im, node, epoch, true);
}

void inlet_peer_lost(struct im *im, uint64_t node)
{
    inlet_tell_workers(im, node, 0, false);
}

/* ---- Life ------------------------------------------------------------------------------- */

static void inlet_open_line(struct inlet_line *line)
{
    line->timer = (struct wheel_timer){.expired = inlet_due, .arg = line};
}

void inlet_open(struct inlet *in, struct im_worker *w)
{
    in->worker = w;
    inlet_open_line(&in->sessions);
    inlet_open_line(&in->others);
}

static void inlet_done_line(struct inlet *in, struct inlet_line *line)
{
    wheel_cancel(loop_wheel(in->worker->loop), &line->timer);
    while (line->first) {
        struct inlet_note *n = line->first;
        line->first = n->next;
        inlet_note_free(n);
    }
    line->last = NULL;
}

void inlet_done(struct inlet *in)
{
    inlet_done_line(in, &in->sessions);
    inlet_done_line(in, &in->others);
}
