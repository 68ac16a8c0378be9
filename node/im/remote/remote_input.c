/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/remote/remote_input.h"

#include <stdlib.h>

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "node/im/core/im_command.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/presence.h"
#include "node/im/message/delivery.h"
#include "node/im/stream/session_input.h"
#include "replication/raft/proposal.h"
#include "replication/replica.h"

struct remote_input {
    struct proposal proposal; /* first; filled, unless it is live */
    struct remote_input *next;
    struct remote_input_queue *queue;
    struct span target;        /* bare address of whom it is for, a part of it */
    struct packet *packet;     /* a message to be kept; or NULL */
    struct presence *presence; /* a subscription; or NULL */
    struct actor_msg *note;    /* live; or NULL */
    struct order_barrier_wait passage;
    bool is_flying, is_done; /* of what goes into the log: proposed, answered */
};

static struct remote_input *remote_input_new(struct remote_input_queue *q)
{
    struct remote_input *work = mem_zeroed(1, sizeof(*work));
    work->queue = q;
    if (q->last)
        q->last->next = work;
    else
        q->first = work;
    q->last = work;
    q->count++;
    return work;
}

static void remote_input_free(struct remote_input *work)
{
    struct remote_input_queue *q = work->queue;
    struct remote_input *before = NULL;
    for (struct remote_input *at = q->first; at != work; at = at->next)
        before = at;
    if (before)
        before->next = work->next;
    else
        q->first = work->next;
    if (q->last == work)
        q->last = before;
    q->count--;
    order_barrier_forget(&work->passage);
    packet_unref(work->packet);
    presence_unref(work->presence);
    proposal_release(&work->proposal);
    free(work);
}

/* ---- What the log takes ----------------------------------------------------------------- */

/* Why it was not taken, or NULL. */
static const char *remote_input_refusal(const struct proposal *p)
{
    if (p->rc < 0) /* of ERR_UNKNOWN it may still come true */
        return p->rc == ERR_UNKNOWN ? NULL : "resource-constraint";
    return p->result->outcome == STORE__RESULT__OUTCOME__REFUSED
               ? delivery_refusal(p->result->reason)
               : NULL;
}

static void remote_input_refuse(struct im_worker *w, const struct remote_input *work,
                                const char *reason)
{
    if (work->packet) {
        delivery_bounce(w, work->packet, reason);
        return;
    }
    const struct presence fault = {.kind = PRESENCE_FAULT,
                                   .from = work->presence->to,
                                   .to = work->presence->from,
                                   .id = work->presence->id,
                                   .reason = reason};
    struct actor_msg *n = actor_msg_new(ACTOR_MSG_PRESENCE);
    actor_msg_add_user(n, im_bare(fault.to));
    n->presence = presence_new(&fault);
    actor_msg_send(w, n);
}

/* It has its effect, or never will. */
static void remote_input_finish(struct remote_input *work)
{
    struct remote_input_queue *q = work->queue;
    const struct proposal *p = &work->proposal;
    const char *reason = remote_input_refusal(p);
    if (reason && !q->worker->is_closing)
        remote_input_refuse(q->worker, work, reason);
    if (p->rc == 0 && p->result->index > q->last_index)
        q->last_index = p->result->index;
    remote_input_free(work);
}

static void remote_input_answered(struct proposal *proposal, void *owner);
static void remote_input_passed(struct order_barrier_wait *wait);

/* What was said live to the same user before it is on its way to him still. */
static bool remote_input_is_held(struct remote_input *work)
{
    const struct remote_input_queue *q = work->queue;
    work->passage.over = remote_input_passed;
    return !work->is_flying && !work->is_done &&
           order_barrier_holds(&work->passage, &q->said, q->worker, SPAN_NONE, work->target);
}

static bool remote_input_propose(struct remote_input *work)
{
    struct im_worker *w = work->queue->worker;
    work->proposal.home = w->loop;
    work->proposal.answered = remote_input_answered;
    const int rc = replica_propose(im_replica(w->im), &work->proposal);
    if (rc < 0)
        work->proposal.rc = rc;
    work->is_flying = rc == 0;
    w->pending += work->is_flying;
    return work->is_flying;
}

/* For one address what is live goes when nothing is before it, and into the log goes what has
 * nothing live before it. Nobody else waits (rules.md: M2). */
static void remote_input_advance(struct remote_input_queue *q, struct span address)
{
    CLEANUP(mem_release) char *text = mem_text(address.ptr, address.size); /* a work's */
    const struct span target = span_text(text);
    bool is_behind = false;
    struct remote_input *next = NULL;
    for (struct remote_input *work = q->first; work; work = next) {
        next = work->next;
        if (!span_equal(work->target, target))
            continue;
        if (work->note ? is_behind : !is_behind && remote_input_is_held(work))
            break;
        if (work->note) {
            work->note->after_index = q->last_index;
            order_barrier_said(&q->said, q->worker, target, false);
            q->pass(q->arg, STEAL(work->note));
            remote_input_free(work);
        } else if (!work->is_done && (work->is_flying || remote_input_propose(work))) {
            is_behind = true;
        } else {
            remote_input_finish(work);
        }
    }
    q->counted(q->arg); /* NOLINT(clang-analyzer-unix.Malloc): CLEANUP() frees text */
}

static void remote_input_passed(struct order_barrier_wait *wait)
{
    const struct remote_input *work =
        (struct remote_input *)((char *)wait - offsetof(struct remote_input, passage));
    remote_input_advance(work->queue, work->target);
}

static void remote_input_answered(struct proposal *proposal, void *owner)
{
    struct remote_input *work = (struct remote_input *)proposal;
    struct remote_input_queue *q = work->queue;
    struct im_worker *w = q->worker;
    (void)owner;
    work->is_done = true;
    remote_input_advance(q, work->target);
    w->pending--;
    im_worker_settled(w);
}

void remote_input_message(struct remote_input_queue *q, struct packet *p)
{
    struct remote_input *work = remote_input_new(q);
    Store__Command command = STORE__COMMAND__INIT;
    Store__MessagePut put;
    work->packet = packet_ref(p);
    im_command_borrow_put(q->worker, p, &put);
    command.body_case = STORE__COMMAND__BODY_MESSAGE_PUT;
    command.message_put = &put;
    proposal_fill(&work->proposal, &command);
    work->target = im_bare(work->packet->to);
    remote_input_advance(q, work->target);
}

void remote_input_subscription(struct remote_input_queue *q, const struct presence *p)
{
    struct remote_input *work = remote_input_new(q);
    Store__Command *command = im_command_subscribe(q->worker, im_bare(p->from), p);
    work->presence = presence_new(p);
    proposal_fill(&work->proposal, command);
    store__command__free_unpacked(command, NULL);
    work->target = im_bare(work->presence->to);
    remote_input_advance(q, work->target);
}

/* ---- What is live ----------------------------------------------------------------------- */

void remote_input_live(struct remote_input_queue *q, struct actor_msg *n)
{
    struct remote_input *work = remote_input_new(q);
    work->note = n;
    work->target = actor_msg_user(n);
    remote_input_advance(q, work->target);
}
