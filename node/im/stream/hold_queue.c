/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/stream/hold_queue.h"

#include "base/util/cleanup.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/im/core/user.h"
#include "node/im/message/delivery.h"
#include "node/im/stream/pending_op.h"
#include "node/im/stream/session_input.h"

/* ---- What other nodes are told ------------------------------------------------------------
 */

static struct pending_op *hold_queue_told(const struct session *s, uint64_t n)
{
    struct pending_op *work = s->works;
    while (work && !(work->is_telling && (n == 0 || work->n == n)))
        work = work->next;
    return work;
}

void hold_queue_expect(struct session *s, uint64_t n)
{
    pending_op_new(s, n)->is_telling = true;
}

bool hold_queue_told_later(struct session *s, uint64_t n)
{
    struct pending_op *work = hold_queue_told(s, n);
    if (work)
        pending_op_free(s, work);
    return work != NULL;
}

void hold_queue_heard(struct session *s, uint64_t n)
{
    if (!hold_queue_told_later(s, n))
        return;
    pending_op_finish(s, n);
    session_input_go_on(s);
}

void hold_queue_stop_telling(struct session *s)
{
    for (struct pending_op *work = hold_queue_told(s, 0); work; work = hold_queue_told(s, 0)) {
        const uint64_t n = work->n;
        pending_op_free(s, work);
        pending_op_finish(s, n);
    }
}

/* ---- Live stanzas --------------------------------------------------------------------- */

bool hold_queue_is_behind(const struct session *s, struct span bare)
{
    return pending_op_barrier(s, bare, 0) != 0;
}

/* What the session showed was held up so long that its address shows something newer: the same,
 * when it goes on elsewhere, is news to who has not heard it. Who was blocked meanwhile hears
 * nothing; what he is shown when he is let in again is the newest. */
static bool hold_queue_is_old_news(const struct session *s, const struct actor_msg *note)
{
    if (note->kind != ACTOR_MSG_PRESENCE || note->is_directed)
        return false;
    for (const struct live_session *l = s->user->lives; l; l = l->next)
        if (l->shown && !l->is_hidden && l->shown != note->presence &&
            span_equal(l->resource, s->live.resource))
            return true;
    return user_blocks(s->user, actor_msg_user(note));
}

void hold_queue_post(struct session *s, struct actor_msg *note)
{
    if (hold_queue_is_old_news(s, note)) {
        actor_msg_free(note);
        return;
    }
    if (note->after_index < s->live.last_put)
        note->after_index = s->live.last_put;
    if (note->kind != ACTOR_MSG_PACKET) {
        actor_msg_send(s->worker, note);
        return;
    }
    struct packet *p = packet_ref(note->packet);
    if (!s->is_ending && packet_is_message(p)) {
        if (s->live.last_put > s->worker->feed.position)
            feed_follow(s->worker, s->live.last_put); /* carbons keep the order, too */
        delivery_carbons(s->user, session_info_id(s), p);
    }
    order_barrier_said(&s->said, s->worker, actor_msg_user(note), p->is_carbon_sent);
    const int rc = actor_msg_post(s->worker->im, s->worker, note);
    if (rc < 0) {
        actor_msg_free(note);
        delivery_bounce(s->worker, p, "resource-constraint");
    }
    packet_unref(p);
}

void hold_queue_put(struct session *s, uint64_t n, struct actor_msg *note)
{
    const struct span bare = actor_msg_user(note);
    const uint64_t behind = pending_op_barrier(s, bare, 0);
    if (behind == 0) {
        hold_queue_post(s, note);
        return;
    }
    struct pending_op *work = pending_op_new(s, n);
    work->note = note;
    work->behind = behind;
    work->target = bare;
}

static void hold_queue_passed(struct order_barrier_wait *wait)
{
    session_input_go_on(
        ((struct pending_op *)((char *)wait - offsetof(struct pending_op, passage)))->session);
}

bool hold_queue_holds(struct pending_op *work)
{
    const struct session *s = work->session;
    bool is_behind_one = false;
    if (!work->packet)
        return false;
    for (const struct pending_op *at = s->works; at != work; at = at->next) {
        const bool is_to_same = span_equal(at->target, work->target);
        if (is_to_same && at->note)
            return true;
        is_behind_one = is_behind_one || (is_to_same && at->packet);
    }
    if (is_behind_one) /* it has waited for both */
        return false;
    work->passage.over = hold_queue_passed;
    return order_barrier_holds(&work->passage, &s->said, s->worker, s->live.bare, work->target);
}

static struct pending_op *hold_queue_behind(const struct session *s, uint64_t n)
{
    struct pending_op *work = s->works;
    while (work && !(work->note && work->behind == n))
        work = work->next;
    return work;
}

/* Posting may end the session, and with it other works: so each is looked for anew. */
void hold_queue_release(struct session *s, uint64_t n)
{
    for (struct pending_op *work = hold_queue_behind(s, n); work;
         work = hold_queue_behind(s, n)) {
        const uint64_t behind = pending_op_barrier(s, work->target, work->n);
        if (behind) {
            work->behind = behind;
            continue;
        }
        struct actor_msg *note = STEAL(work->note);
        const uint64_t mine = work->n;
        pending_op_free(s, work);
        hold_queue_post(s, note);
        pending_op_finish(s, mine);
    }
}

static struct pending_op *hold_queue_outdated(const struct session *s, struct span bare)
{
    struct pending_op *work = s->works;
    while (work && !(work->note && work->note->kind == ACTOR_MSG_PRESENCE &&
                     !work->note->is_directed && span_equal(work->target, bare)))
        work = work->next;
    return work;
}

void hold_queue_outdate(struct session *s, struct span bare)
{
    for (struct pending_op *work = hold_queue_outdated(s, bare); work;
         work = hold_queue_outdated(s, bare)) {
        const uint64_t n = work->n;
        pending_op_free(s, work);
        pending_op_finish(s, n);
    }
}
