/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/stream/progress.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/event/loop.h"
#include "base/sys/faults.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/im/core/user.h"
#include "node/im/message/degraded_send.h"
#include "node/im/stream/hold_queue.h"
#include "node/im/stream/session_input.h"
#include "node/im/sync/live_send.h"
#include "replication/raft/command.h"
#include "replication/replica.h"

/* One session's part of a batch. */
struct progress_part {
    char session_id[SESSION_ID_SIZE];
    struct user *user; /* referenced through user->pending */
    uint64_t epoch, safe, client_h;
    bool has_client_h, is_resumable, is_in_order;
    uint64_t *rows; /* unmarked rows come first */
    size_t unmarked_count, count;
};

struct progress_batch {
    struct proposal proposal;
    struct im_worker *worker;
    struct progress_batch *next;
    size_t count;
    struct progress_part parts[];
};

/* ---- A session's confirmed rows --------------------------------------------------------- */

/* The limit on confirmations that are not stored yet. Until they are, their rows count against
 * the inbox limit. */
static size_t progress_rows_max(const struct im_worker *w)
{
    const size_t share = w->settings.inbox_max / PROGRESS_INBOX_SHARE;
    return MIN(share, PROGRESS_ROWS_MAX);
}

/* Stores the index shifted left, with is_marked in the low bit. Log indexes are far below
 * 2^63. */
void progress_confirm(struct session *s, uint64_t index, bool is_marked)
{
    if (s->confirmed_count == s->confirmed_capacity) {
        s->confirmed_capacity = s->confirmed_capacity ? s->confirmed_capacity * 2 : 16;
        s->confirmed = mem_resized(s->confirmed, s->confirmed_capacity, sizeof(*s->confirmed));
    }
    s->confirmed[s->confirmed_count++] = index << 1 | is_marked;
    progress_touch(s);
    struct progress *p = &s->worker->progress;
    if (++p->confirmed_count >= progress_rows_max(s->worker) && !p->is_turn_asked) {
        p->is_turn_asked = true;
        loop_at_turn_end(s->worker->loop, &p->turn);
    }
}

/* Confirming a row without a send mark advances the session's stored position, and a takeover
 * skips messages before that position. An early copy can be confirmed before older messages, so
 * its row is held until the client has those. Moves the held rows to the front, and returns
 * their number. */
static size_t progress_hold_rows(struct session *s)
{
    size_t i = 0, held_count = 0;
    while (i < s->confirmed_count && s->confirmed[i] & 1)
        i++;
    if (i == s->confirmed_count || !s->outbound.has_marks)
        return 0;
    const uint64_t oldest = outbound_queue_oldest_message(&s->outbound);
    for (; oldest && i < s->confirmed_count; i++) {
        const uint64_t row = s->confirmed[i];
        if (!(row & 1) && row >> 1 > oldest) {
            s->confirmed[i] = s->confirmed[held_count];
            s->confirmed[held_count++] = row;
        }
    }
    return held_count;
}

static void progress_take_rows(struct session *s, struct progress_part *part, size_t held_count)
{
    part->count = s->confirmed_count - held_count;
    part->rows = mem_zeroed(part->count + 1, sizeof(*part->rows));
    size_t behind = part->count;
    for (size_t i = held_count; i < s->confirmed_count; i++) {
        const uint64_t index = s->confirmed[i] >> 1;
        if (s->confirmed[i] & 1)
            part->rows[--behind] = index;
        else
            part->rows[part->unmarked_count++] = index;
    }
    s->confirmed_count = held_count;
}

/* ---- Safe counts ------------------------------------------------------------------------ */

/* Whether only transient stanzas follow the safe count in the log. If the mirror were lost, a
 * new stanza could otherwise take the number of a stored one, and be dropped as its
 * duplicate. */
static bool progress_may_mirror(const struct session *s)
{
    return s->live.epoch && s->spool_sequence == 0 && s->inbound.proposed_n <= s->safe_applied;
}

void progress_transient(struct session *s, uint64_t n)
{
    const bool follows = s->inbound.safe == n - 1 || s->live.safe == n - 1;
    if (follows && progress_may_mirror(s) && !hold_queue_has_held(s, n))
        s->live.safe = n;
}

void progress_presence(struct session *s, uint64_t n)
{
    if (s->live.is_available || !s->occupancies) /* leaving its rooms is a stored change */
        progress_transient(s, n);
}

static bool progress_is_wanted(const struct session *s)
{
    const uint64_t known = session_info_known(s);
    return s->safe_wanted > known && s->inbound.safe > known;
}

/* Whether the client may know of a safe count that is not in the log. */
static bool progress_is_acked_ahead(const struct session *s)
{
    return s->safe_wanted > s->safe_stored && s->inbound.safe > s->safe_stored;
}

/* Whether the safe count must be stored. Nobody reads it without stream management. A single
 * node has no mirror that would keep an acknowledged count. */
static bool progress_needs_safe(const struct session *s)
{
    return s->outbound.has_acks && s->inbound.safe > s->safe_stored &&
           (s->inbound.safe > s->live.safe || progress_is_wanted(s) ||
            (s->worker->is_alone && progress_is_acked_ahead(s)));
}

static bool progress_can_send_safe(const struct session *s)
{
    const struct im_worker *w = s->worker;
    return !s->is_safe_sent && !s->is_ending && !s->is_resuming && !w->is_alone &&
           w->peer_count == w->other_node_count && !w->degraded.is_on && progress_may_mirror(s);
}

void progress_safe_moved(struct session *s)
{
    struct im_worker *w = s->worker;
    if (progress_is_wanted(s) && progress_can_send_safe(s))
        live_send_safe(s);
    if (progress_needs_safe(s))
        progress_touch(s);
    if (progress_is_acked_ahead(s) && !w->is_closing && !wheel_is_set(&w->progress.mirrored))
        loop_timer_after(w->loop, &w->progress.mirrored, PROGRESS_MIRRORED_MS);
}

static void progress_mirrored_due(struct wheel_timer *t, void *arg)
{
    (void)t;
    const struct progress *p = arg;
    void *value = NULL;
    for (size_t position = 0; hashmap_next(&p->worker->sessions, &position, NULL, &value);) {
        struct session *s = value;
        if (progress_is_acked_ahead(s)) {
            s->is_safe_due = true;
            progress_touch(s);
        }
    }
}

/* ---- Batches -------------------------------------------------------------------------- */

/* Moves the session's pending updates into part. Returns false if there are none. */
static bool progress_take(struct session *s, struct progress_part *part)
{
    if (roster_mark_is_behind(s) && roster_mark_advance(s))
        live_send_update(s, 0, NULL);
    const bool has_client_h = s->outbound.has_acks && s->outbound.acked_seq > s->acked_stored;
    const bool is_resumable = s->is_resumable && !s->is_resumable_stored;
    const size_t held_count = progress_hold_rows(s);
    /* The store needs h to settle send marks, and roughly to extend it beyond 32 bits. */
    const bool needs_client_h =
        has_client_h && (s->acked_marked > s->acked_stored ||
                         s->outbound.acked_seq - s->acked_stored >= PROGRESS_UNMARKED_MAX);
    const bool is_safe_held = degraded_send_awaits_commit(s);
    /* Below trailing_n, the count in the log says which presence a mirror needs. */
    const bool has_safe = !is_safe_held && s->inbound.safe > s->safe_stored &&
                          s->inbound.safe >= s->inbound.trailing_n;
    const bool needs_safe =
        has_safe && (progress_needs_safe(s) || (s->is_safe_due && s->outbound.has_acks));
    if (is_safe_held)
        degraded_mode_stalled(&s->worker->degraded);
    const bool has_more = needs_client_h || is_resumable || s->confirmed_count > held_count;
    if (!has_more && !needs_safe)
        return false;
    /* A count that nobody awaits only limits what the client resends. The mirrors do for that.
     */
    if (!has_more && !s->is_safe_due && !progress_is_wanted(s) && progress_can_send_safe(s)) {
        live_send_safe(s);
        return false;
    }
    memcpy(part->session_id, s->live.id, SESSION_ID_SIZE);
    part->user = s->user;
    part->user->pending++;
    part->epoch = s->live.epoch;
    part->safe = has_safe ? s->inbound.safe : 0;
    part->has_client_h = has_client_h;
    part->client_h = has_client_h ? s->outbound.acked_seq : 0;
    part->is_resumable = is_resumable;
    part->is_in_order = s->reservation.was_used && !s->reservation.was_degraded;
    progress_take_rows(s, part, held_count);
    if (part->safe) {
        s->safe_stored = part->safe;
        s->is_safe_due = s->is_safe_sent = false;
    }
    if (has_client_h)
        s->acked_stored = part->client_h;
    s->is_resumable_stored = s->is_resumable;
    return true;
}

static void progress_batch_free(struct progress_batch *b)
{
    for (size_t i = 0; i < b->count; i++) {
        struct user *u = b->parts[i].user;
        u->pending--;
        user_release(u);
        free(b->parts[i].rows);
    }
    proposal_release(&b->proposal);
    free(b);
}

static void progress_part_command(const struct progress_part *part, Store__SessionProgress *to)
{
    store__session_progress__init(to);
    to->session_id.data = (uint8_t *)part->session_id;
    to->session_id.len = SESSION_ID_SIZE;
    to->epoch = part->epoch;
    to->safe = part->safe;
    to->has_client_h = part->has_client_h;
    to->client_h = part->client_h;
    to->is_resumable = part->is_resumable;
    to->is_in_order = part->is_in_order;
    to->n_delivered = part->unmarked_count;
    to->delivered = part->rows;
}

/* The safe count is stored, so it may now be acknowledged to the client. */
static void progress_applied(struct im_worker *w, const struct progress_part *part)
{
    struct session *s = hashmap_find(&w->sessions, span_of(part->session_id, SESSION_ID_SIZE));
    if (!s || part->safe <= s->safe_applied)
        return;
    s->safe_applied = part->safe;
    session_input_moved(s);
}

/* Settles one session's part. If the session was fenced or has ended, another session of the
 * user resubmits its rows. That includes the marked ones: the store drops the marks of a
 * replaced session, and the rows would be delivered again. */
static void progress_settle(struct progress_part *part, bool is_applied)
{
    struct user *u = part->user;
    if (is_applied)
        progress_applied(u->worker, part);
    struct session *other = u->sessions;
    for (size_t i = 0; i < part->count; i++) {
        if (!is_applied && other)
            progress_confirm(other, part->rows[i], false);
        else if (is_applied || i >= part->unmarked_count)
            user_row_forget(u, part->rows[i]);
    }
}

static void progress_answered(struct proposal *p, void *owner)
{
    (void)owner;
    struct progress_batch *b = CONTAINER_OF(p, struct progress_batch, proposal);
    struct im_worker *w = b->worker;
    w->pending--;
    if (im_worker_retries(w, p->rc)) {
        proposal_release(p);
        b->next = w->progress.refused;
        w->progress.refused = b;
        if (!wheel_is_set(&w->progress.timer))
            loop_timer_after(w->loop, &w->progress.timer, PROGRESS_DELAY_MS);
        return;
    }
    for (size_t i = 0; p->rc == 0 && i < b->count; i++)
        progress_settle(&b->parts[i], i < p->result->n_rows &&
                                          p->result->rows[i] == STORE__RESULT__OUTCOME__DONE);
    progress_batch_free(b);
    im_worker_settled(w);
}

static void progress_propose(struct progress_batch *b)
{
    struct im_worker *w = b->worker;
    assert(b->count > 0);
    Store__SessionProgress *parts = mem_zeroed(b->count, sizeof(*parts));
    Store__SessionProgress **list =
        (Store__SessionProgress **)mem_zeroed(b->count, sizeof(void *));
    for (size_t i = 0; i < b->count; i++) {
        progress_part_command(&b->parts[i], &parts[i]);
        list[i] = &parts[i];
    }
    Store__Progress body = STORE__PROGRESS__INIT;
    body.n_sessions = b->count;
    body.sessions = list;
    proposal_fill(&b->proposal, STORE_COMMAND(PROGRESS, progress, &body));
    free((void *)list);
    free(parts);
    b->proposal.home = w->loop;
    b->proposal.answered = progress_answered;
    w->pending++;
    const int rc =
        FAULT("progress.propose") ? ERR_FULL : replica_propose(im_replica(w->im), &b->proposal);
    if (rc < 0) {
        b->proposal.rc = rc;
        progress_answered(&b->proposal, NULL);
    }
}

static struct progress_batch *progress_batch_new(struct im_worker *w, size_t capacity)
{
    struct progress_batch *b = mem_zeroed(1, sizeof(*b) + capacity * sizeof(b->parts[0]));
    b->worker = w;
    return b;
}

/* ---- Sessions with pending updates ------------------------------------------------------ */

void progress_touch(struct session *s)
{
    struct progress *p = &s->worker->progress;
    if (s->is_in_progress || !s->user)
        return;
    s->is_in_progress = true;
    s->progress_next = NULL;
    if (p->last)
        p->last->progress_next = s;
    else
        p->first = s;
    p->last = s;
    if (!wheel_is_set(&p->timer))
        loop_timer_after(s->worker->loop, &p->timer, PROGRESS_DELAY_MS);
}

void progress_forget(struct session *s)
{
    struct progress *p = &s->worker->progress;
    if (!s->is_in_progress)
        return;
    struct session *before = NULL;
    for (struct session *at = p->first; at != s; at = at->progress_next)
        before = at;
    if (before)
        before->progress_next = s->progress_next;
    else
        p->first = s->progress_next;
    if (p->last == s)
        p->last = before;
    s->is_in_progress = false;
}

void progress_flush_session(struct session *s)
{
    progress_forget(s);
    s->is_safe_due = s->inbound.safe > s->safe_stored;
    if (s->is_resuming) {
        progress_touch(s); /* the claim in flight would fence an update with this epoch */
        return;
    }
    struct progress_batch *b = progress_batch_new(s->worker, 1);
    if (progress_take(s, &b->parts[0])) {
        b->count = 1;
        progress_propose(b);
    } else {
        free(b);
    }
}

/* Whether the batch is urgent. It is not if the send marks and the clients' h already imply its
 * content. */
static bool progress_is_awaited(const struct progress_batch *b)
{
    for (size_t i = 0; i < b->count; i++)
        if (b->parts[i].safe || b->parts[i].is_resumable || b->parts[i].unmarked_count)
            return true;
    return false;
}

static void progress_flush_some(struct progress *p, bool is_urgent)
{
    struct progress_batch *b = progress_batch_new(p->worker, PROGRESS_SESSIONS_MAX);
    struct session *busy = NULL;
    while (p->first && b->count < PROGRESS_SESSIONS_MAX) {
        struct session *s = p->first;
        progress_forget(s);
        /* A provisional session that has ended still waits for its claim. */
        if (s->is_resuming || (s->live.epoch == 0 && s->claim_count)) {
            s->progress_next = busy;
            busy = s;
        } else if (progress_take(s, &b->parts[b->count])) {
            b->count++;
        }
    }
    while (busy) {
        struct session *s = busy;
        busy = s->progress_next;
        progress_touch(s);
    }
    b->proposal.may_wait = !is_urgent && !p->first && !progress_is_awaited(b);
    if (b->count)
        progress_propose(b);
    else
        free(b);
}

static void progress_flush_all(struct progress *p, bool is_urgent)
{
    p->confirmed_count = 0;
    struct progress_batch *refused = p->refused;
    p->refused = NULL;
    while (refused) {
        struct progress_batch *b = refused;
        refused = b->next;
        for (size_t i = 0; i < b->count; i++) {
            const struct session *s = hashmap_find(
                &p->worker->sessions, span_of(b->parts[i].session_id, SESSION_ID_SIZE));
            if (s)
                b->parts[i].epoch = s->live.epoch;
        }
        progress_propose(b);
    }
    progress_flush_some(p, is_urgent);
}

void progress_flush(struct progress *p)
{
    progress_flush_all(p, true);
}

static void progress_due(struct wheel_timer *t, void *arg)
{
    (void)t;
    struct progress *p = arg;
    if (!p->worker->degraded.is_on || p->worker->is_closing) /* or refused batches pile up */
        progress_flush_all(p, false);
    if ((p->first || p->refused) && !wheel_is_set(&p->timer))
        loop_timer_after(p->worker->loop, &p->timer, PROGRESS_DELAY_MS);
}

static struct progress *progress_of_turn(struct message *message)
{
    return CONTAINER_OF(message, struct progress, turn);
}

static void progress_turn(struct message *message, void *owner)
{
    (void)owner;
    struct progress *p = progress_of_turn(message);
    p->is_turn_asked = false;
    if (!p->worker->degraded.is_on)
        progress_flush(p);
}

static void progress_turn_discard(struct message *message)
{
    progress_of_turn(message)->is_turn_asked = false;
}

void progress_open(struct progress *p, struct im_worker *w)
{
    p->turn.deliver = progress_turn;
    p->turn.discard = progress_turn_discard;
    p->worker = w;
    p->timer.expired = progress_due;
    p->timer.arg = p;
    p->mirrored = (struct wheel_timer){.expired = progress_mirrored_due, .arg = p};
}

void progress_done(struct progress *p)
{
    wheel_cancel(loop_wheel(p->worker->loop), &p->timer);
    wheel_cancel(loop_wheel(p->worker->loop), &p->mirrored);
}
