/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/session/abandoned_session.h"

#include <stdlib.h>
#include <string.h>

#include "base/event/loop.h"
#include "base/sys/monoclock.h"
#include "base/util/err.h"
#include "base/util/list.h"
#include "base/util/mem.h"
#include "node/im/core/im_commit.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/im/core/user.h"
#include "node/im/message/delivery.h"
#include "node/im/message/inbox.h"
#include "node/im/presence/availability.h"
#include "node/im/room/room_status.h"
#include "node/im/session/session_teardown.h"
#include "node/im/session/takeover.h"
#include "node/im/session/takeover_check.h"
#include "node/im/spool/spool_backlog.h"
#include "node/im/sync/session_mirror.h"
#include "replication/raft/command.h"
#include "replication/read/read.h"

enum {
    ABANDONED_RETRY_MS = 250,
    ABANDONED_UNKNOWN_MAX = 16, /* per user: IDs that this node's store does not have */
    ABANDONED_DEFERRED_STEP = 64,
};

struct abandoned_session {
    struct abandoned_session *next;
    struct user *user;
    char id[SESSION_ID_SIZE];
    uint32_t client_h;
    uint64_t abandoned_us;     /* sessions that were bound earlier are those of other clients */
    uint64_t position;         /* of the change feed at the bind */
    struct takeover_sent sent; /* by the send marks that this node had then */
    uint64_t epoch;            /* in which this node served it; 0: it did not */
    struct hashmap copies;     /* the early copies that h counts in that epoch */
    struct wheel_timer retry;
};

static struct span abandoned_id(const struct abandoned_session *a)
{
    return span_of(a->id, SESSION_ID_SIZE);
}

bool abandoned_session_is(const struct user *u, struct span id)
{
    for (const struct abandoned_session *a = u ? u->abandoned : NULL; a; a = a->next)
        if (span_equal(abandoned_id(a), id))
            return true;
    return false;
}

/* ---- Messages that are held back -------------------------------------------------------- */

/* A claim that was in flight can be applied meanwhile. The session then goes on deferring, so
 * that it gets each message once and in order. */
static bool abandoned_is_deferring(const struct session *s)
{
    return s->live.epoch == 0 || s->deferred_count > 0;
}

bool abandoned_session_holds(const struct session *s, uint64_t index)
{
    for (const struct abandoned_session *a = s->user->abandoned; a; a = a->next)
        if (takeover_has(&a->sent, index) || (abandoned_is_deferring(s) && index > a->position))
            return true;
    return false;
}

bool abandoned_session_holds_copy(const struct user *u, const struct packet *p)
{
    for (const struct abandoned_session *a = u->abandoned; a; a = a->next)
        if (early_delivery_is_among(&a->copies, p))
            return true;
    return false;
}

bool abandoned_session_defers(struct session *s, uint64_t index)
{
    if (!abandoned_is_deferring(s) || !abandoned_session_holds(s, index))
        return false;
    /* Both the feed and the inbox can offer a message. The list is in log order. */
    for (size_t i = s->deferred_count; i > 0 && s->deferred[i - 1] >= index; i--)
        if (s->deferred[i - 1] == index)
            return true;
    if (s->deferred_count % ABANDONED_DEFERRED_STEP == 0)
        s->deferred = mem_resized(s->deferred, s->deferred_count + ABANDONED_DEFERRED_STEP,
                                  sizeof(index));
    size_t at = s->deferred_count++;
    for (; at > 0 && s->deferred[at - 1] > index; at--)
        s->deferred[at] = s->deferred[at - 1];
    s->deferred[at] = index;
    return true;
}

static bool abandoned_has_received(const struct session *s, const Store__SessionRow *ended,
                                   const struct packet *p)
{
    const struct span id = span_of(ended->session_id.data, ended->session_id.len);
    const struct user *u = s->user;
    /* A session gets a message from before its claim only through the inbox, and not at all if
     * that claim was committed after its client had left. */
    const bool was_due = p->index > ended->bind_index ||
                         (!p->is_delivered && ended->claimed_us <= s->live.bound_us);
    return ((was_due && p->index <= ended->position) || packet_was_early(p, id)) &&
           read_inbox_has(im_view(u->worker->im), user_name(u), p->index) == 0;
}

/* Leaves out what the session `ended` has received, unless that is NULL. Another abandoned
 * session of the user may defer the messages again. */
static void abandoned_deliver(struct session *s, const Store__SessionRow *ended)
{
    CLEANUP(mem_release) uint64_t *indexes = STEAL(s->deferred);
    const size_t count = s->deferred_count;
    s->deferred_count = 0;
    for (size_t i = 0; i < count; i++) {
        READ_OWNED Store__MessageRow *row = NULL;
        if (outbound_queue_has_message(&s->outbound, indexes[i]) ||
            read_message(im_view(s->worker->im), indexes[i], &row) < 1)
            continue;
        struct packet *p = packet_of_row(row, indexes[i]);
        if (!ended || !abandoned_has_received(s, ended, p))
            delivery_stored_to(s, p);
        packet_unref(p);
    }
}

/* ---- SessionEnd ------------------------------------------------------------------------- */

/* If another node has served the session since, h counts that node's stanzas instead. */
static void abandoned_settle_copies(struct abandoned_session *a, const Store__SessionRow *ended)
{
    struct user *u = a->user;
    if (hashmap_count(&a->copies) == 0 || u->worker->is_closing)
        return;
    if (!ended || ended->epoch != a->epoch) {
        spool_backlog_flush(u->worker, user_name(u));
        return;
    }
    early_delivery_confirm_all(u, abandoned_id(a), &a->copies);
    for (struct session *s = u->sessions; s; s = s->next)
        if (s->live.epoch == 0)
            early_delivery_inherit(s, &a->copies);
}

/* ended: the session's row after the SessionEnd, or NULL. */
static void abandoned_finish(struct abandoned_session *a, const Store__SessionRow *ended)
{
    struct user *u = a->user;
    struct im_worker *w = u->worker;
    const uint64_t abandoned_us = a->abandoned_us;
    CHAIN_REMOVE(&u->abandoned, a, next);
    abandoned_settle_copies(a, ended);
    early_delivery_free_all(&a->copies);
    takeover_sent_done(&a->sent);
    free(a);
    for (struct session *s = u->sessions; s; s = s->next)
        abandoned_deliver(s, s->live.bound_us >= abandoned_us ? ended : NULL);
    inbox_spread_addressed(u);
    u->pending--;
    user_release(u);
    w->pending--;
    im_worker_settled(w);
}

static void abandoned_answered(int rc, const Store__Result *result, void *arg)
{
    struct abandoned_session *a = arg;
    struct im_worker *w = a->user->worker;
    if (rc == ERR_UNKNOWN || rc == ERR_NOT_LEADER || rc == ERR_FULL || rc == ERR_STORAGE ||
        (rc == 0 && result->outcome == STORE__RESULT__OUTCOME__STALE)) {
        loop_timer_after(w->loop, &a->retry, ABANDONED_RETRY_MS);
        return;
    }
    if (rc == 0 && !w->is_closing)
        feed_follow(w, result->index);
    abandoned_finish(a, rc == 0 ? result->session : NULL);
}

/* Without the row, the command has epoch 0 and changes nothing. Its result shows whether the
 * session exists, and by then this node has the row. */
static void abandoned_propose(struct wheel_timer *t, void *arg)
{
    struct abandoned_session *a = arg;
    struct im_worker *w = a->user->worker;
    READ_OWNED Store__SessionRow *row = NULL;
    Store__SessionEnd end = STORE__SESSION_END__INIT;
    if (w->degraded.is_on && !w->is_closing) {
        loop_timer_after(w->loop, t, ABANDONED_RETRY_MS);
        return;
    }
    if (w->is_closing || read_session(im_view(w->im), abandoned_id(a), &row) < 0 ||
        (row && !span_is(user_name(a->user), row->user))) {
        abandoned_finish(a, NULL);
        return;
    }
    end.session_id = (ProtobufCBinaryData){SESSION_ID_SIZE, (uint8_t *)a->id};
    end.epoch = row ? row->epoch : 0;
    end.has_client_h = end.is_resume_failed = true;
    end.client_h = takeover_check_full_h(row ? row->client_h : 0, a->client_h);
    im_commit(w, STORE_COMMAND(SESSION_END, session_end, &end), abandoned_answered, a);
}

/* Starts to end the session in the log, if it may be there. local: NULL if this node does not
 * serve it. */
static void abandoned_add(struct user *u, struct span id, uint32_t client_h,
                          const struct session *local)
{
    struct im_worker *w = u->worker;
    READ_OWNED Store__SessionRow *row = NULL;
    size_t count = 0;
    for (const struct abandoned_session *a = u->abandoned; a; a = a->next)
        count++;
    (void)read_session(im_view(w->im), id, &row);
    if (row ? !span_is(user_name(u), row->user) : count >= ABANDONED_UNKNOWN_MAX)
        return;

    struct abandoned_session *a = mem_zeroed(1, sizeof(*a));
    *a = (struct abandoned_session){.next = u->abandoned,
                                    .user = u,
                                    .client_h = client_h,
                                    .abandoned_us = wallclock_us(),
                                    .position = w->feed.position,
                                    .retry = {.expired = abandoned_propose, .arg = a}};
    memcpy(a->id, id.ptr, SESSION_ID_SIZE);
    if (row)
        takeover_read_sent(w, row, takeover_check_full_h(row->client_h, client_h), &a->sent);
    if (local && !local->awaits_ack) {
        a->epoch = local->live.epoch;
        early_delivery_collect(
            local, takeover_check_full_h(local->outbound.acked_seq, client_h), &a->copies);
    }
    u->abandoned = a;
    u->pending++;
    w->pending++;
    abandoned_propose(&a->retry, a);
}

/* ---- The end on this node --------------------------------------------------------------- */

/* Early copies have no send marks, so only this queue can interpret h for them. They are
 * confirmed at once if no other node can have served the session since. The other node of a
 * pair asks before it does. */
static void abandoned_end_local(struct session *s, uint32_t client_h, struct hashmap *copies)
{
    const bool is_provisional = s->live.epoch == 0;
    if (!s->awaits_ack &&
        (is_provisional || (takeover_check_is_in_pair(s->worker) && !s->may_have_moved)))
        (void)session_acked(s, client_h);
    early_delivery_collect(s, 0, copies);
    if (s->worker->degraded.is_on)
        room_status_set_absent(s->user, &s->live, true);
    availability_gone(s->user, &s->live);
    live_send_update(s, 0, NULL);
    s->is_fenced = s->is_fenced || !is_provisional;
    /* A provisional session proposes its own end, because its claim may still commit. */
    session_teardown_end(s, is_provisional ? SESSION_END_RESUMED : SESSION_END_REPLACED);
}

void abandoned_session_end(struct user *u, struct span id, uint32_t client_h,
                           struct hashmap *copies)
{
    struct im_worker *w = u->worker;
    struct session *s = hashmap_find(&w->sessions, id);
    if ((s && s->user != u) || abandoned_session_is(u, id))
        return;
    if (!s || s->live.epoch)
        abandoned_add(u, id, client_h, s);
    if (s)
        abandoned_end_local(s, client_h, copies);
    const struct live_session *mirror = hashmap_find(&w->mirrors, id);
    if (!mirror || !span_equal(mirror->bare, user_name(u)))
        return;
    if (w->degraded.is_on && !mirror->is_suspended)
        room_status_set_absent(u, mirror, true);

    session_mirror_over(w, id, false);
}
