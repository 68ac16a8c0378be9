/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/message/degraded_send.h"

#include "base/util/err.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/im/core/user.h"
#include "node/im/stream/pending_op.h"
#include "node/im/stream/session_input.h"

enum { DEGRADED_SEND_AGAIN_MS = 1000 };

/* The log will refuse the others. */
static bool degraded_send_may_send(const struct pending_op *work)
{
    const struct session *s = work->session;
    return im_is_local(s->worker->im, work->target) && span_is_none(work->packet->room) &&
           !user_blocks(s->user, work->packet->to) &&
           !span_equal(work->target, s->live.bare); /* notes to oneself can wait */
}

static void degraded_send_send(struct pending_op *work)
{
    struct session *s = work->session;
    struct actor_msg *note = actor_msg_new(ACTOR_MSG_PACKET);
    const struct pending_op *former = work->previous;
    while (former && !(former->packet && span_equal(former->target, work->target)))
        former = former->previous;
    actor_msg_add_user(note, work->target);
    note->packet = packet_new(work->packet);
    note->packet->former_n = former ? former->n : 0;
    note->packet->bound_index = s->live.epoch ? s->live.bound_index : 0;
    note->after_index = s->live.last_put;
    actor_msg_send(s->worker, note);
}

/* A request that was not proposed, and will not be. */
static struct pending_op *degraded_send_refusable(const struct session *s)
{
    struct pending_op *work = s->works;
    while (work && (!work->command || work->is_flying || pending_op_waits(work)))
        work = work->next;
    return work;
}

void degraded_send_session(struct session *s)
{
    const uint64_t now_ms = im_worker_now_ms(s->worker);
    for (struct pending_op *work = s->works; work; work = work->next) {
        if (!work->packet || work->is_early_taken || now_ms < work->early_ms ||
            !degraded_send_may_send(work))
            continue;
        work->early_ms =
            now_ms + DEGRADED_SEND_AGAIN_MS; /* nobody may have been there to take it */
        degraded_send_send(work);
    }
    for (struct pending_op *work = degraded_send_refusable(s); work && !s->inbound.is_repairing;
         work = degraded_send_refusable(s)) {
        inbound_seq_refused(&s->inbound, work->n);
        session_input_refuse(work, ERR_NOT_LEADER);
        session_input_settle(work);
    }
    session_input_moved(s);
}

void degraded_send_taken(struct session *s, uint64_t n, const struct sendmarks_mark *by)
{
    struct pending_op *work = s->works;
    while (work && !(work->packet && work->n == n))
        work = work->next;
    if (!work)
        return;
    work->is_early_taken = true;
    if (by->seq && work->taker_count < PENDING_OP_TAKERS_MAX)
        work->takers[work->taker_count++] = *by;
}
