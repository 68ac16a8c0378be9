/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/message/bridge.h"

#include "base/util/err.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/im/core/user.h"
#include "node/im/stream/intake.h"
#include "node/im/stream/work.h"

enum { BRIDGE_AGAIN_MS = 1000 };

/* The log will refuse the others. */
static bool bridge_may_send(const struct work *work)
{
    const struct session *s = work->session;
    return im_is_local(s->worker->im, work->target) && span_is_none(work->packet->room) &&
           !user_blocks(s->user, work->packet->to) &&
           !span_equal(work->target, s->live.bare); /* notes to oneself can wait */
}

static void bridge_send(struct work *work)
{
    struct session *s = work->session;
    struct note *note = note_new(NOTE_PACKET);
    const struct work *former = work->previous;
    while (former && !(former->packet && span_equal(former->target, work->target)))
        former = former->previous;
    note_add_user(note, work->target);
    note->packet = packet_new(work->packet);
    note->packet->former_n = former ? former->n : 0;
    note->packet->bound_index = s->live.epoch ? s->live.bound_index : 0;
    note->after_index = s->live.last_put;
    note_send(s->worker, note);
}

/* A request that was not proposed, and will not be. */
static struct work *bridge_refusable(const struct session *s)
{
    struct work *work = s->works;
    while (work && (!work->command || work->is_flying || work_waits(work)))
        work = work->next;
    return work;
}

void bridge_session(struct session *s)
{
    const uint64_t now_ms = im_worker_now_ms(s->worker);
    for (struct work *work = s->works; work; work = work->next) {
        if (!work->packet || work->is_early_taken || now_ms < work->early_ms ||
            !bridge_may_send(work))
            continue;
        work->early_ms = now_ms + BRIDGE_AGAIN_MS; /* nobody may have been there to take it */
        bridge_send(work);
    }
    for (struct work *work = bridge_refusable(s); work && !s->inbound.is_repairing;
         work = bridge_refusable(s)) {
        inbound_refused(&s->inbound, work->n);
        intake_refuse(work, ERR_NOT_LEADER);
        intake_settle(work);
    }
    intake_moved(s);
}

void bridge_taken(struct session *s, uint64_t n, const struct marks_mark *by)
{
    struct work *work = s->works;
    while (work && !(work->packet && work->n == n))
        work = work->next;
    if (!work)
        return;
    work->is_early_taken = true;
    if (by->seq && work->taker_count < WORK_TAKERS_MAX)
        work->takers[work->taker_count++] = *by;
}
