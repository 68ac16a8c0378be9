/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/remote/gatework.h"

#include <stdlib.h>

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "node/im/core/im_command.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/presence.h"
#include "node/im/message/delivery.h"
#include "node/im/stream/intake.h"
#include "replication/raft/proposal.h"
#include "replication/replica.h"

struct gatework {
    struct proposal proposal; /* first; filled, unless it is live */
    struct gatework *next;
    struct gatework_queue *queue;
    struct span target;        /* bare address of whom it is for, a part of it */
    struct packet *packet;     /* a message to be kept; or NULL */
    struct presence *presence; /* a subscription; or NULL */
    struct note *note;         /* live; or NULL */
    struct passage_wait passage;
    bool is_flying, is_done; /* of what goes into the log: proposed, answered */
};

static struct gatework *gatework_new(struct gatework_queue *q)
{
    struct gatework *work = mem_zeroed(1, sizeof(*work));
    work->queue = q;
    if (q->last)
        q->last->next = work;
    else
        q->first = work;
    q->last = work;
    q->count++;
    return work;
}

static void gatework_free(struct gatework *work)
{
    struct gatework_queue *q = work->queue;
    struct gatework *before = NULL;
    for (struct gatework *at = q->first; at != work; at = at->next)
        before = at;
    if (before)
        before->next = work->next;
    else
        q->first = work->next;
    if (q->last == work)
        q->last = before;
    q->count--;
    passage_forget(&work->passage);
    packet_unref(work->packet);
    presence_unref(work->presence);
    proposal_release(&work->proposal);
    free(work);
}

/* ---- What the log takes ----------------------------------------------------------------- */

/* Why it was not taken, or NULL. */
static const char *gatework_refusal(const struct proposal *p)
{
    if (p->rc < 0) /* of ERR_UNKNOWN it may still come true */
        return p->rc == ERR_UNKNOWN ? NULL : "resource-constraint";
    return p->result->outcome == STORE__RESULT__OUTCOME__REFUSED
               ? delivery_refusal(p->result->reason)
               : NULL;
}

static void gatework_refuse(struct im_worker *w, const struct gatework *work,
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
    struct note *n = note_new(NOTE_PRESENCE);
    note_add_user(n, im_bare(fault.to));
    n->presence = presence_new(&fault);
    note_send(w, n);
}

/* It has its effect, or never will. */
static void gatework_finish(struct gatework *work)
{
    struct gatework_queue *q = work->queue;
    const struct proposal *p = &work->proposal;
    const char *reason = gatework_refusal(p);
    if (reason && !q->worker->is_closing)
        gatework_refuse(q->worker, work, reason);
    if (p->rc == 0 && p->result->index > q->last_index)
        q->last_index = p->result->index;
    gatework_free(work);
}

static void gatework_answered(struct proposal *proposal, void *owner);
static void gatework_passed(struct passage_wait *wait);

/* What was said live to the same user before it is on its way to him still. */
static bool gatework_is_held(struct gatework *work)
{
    const struct gatework_queue *q = work->queue;
    work->passage.over = gatework_passed;
    return !work->is_flying && !work->is_done &&
           passage_holds(&work->passage, &q->said, q->worker, SPAN_NONE, work->target);
}

static bool gatework_propose(struct gatework *work)
{
    struct im_worker *w = work->queue->worker;
    work->proposal.home = w->loop;
    work->proposal.answered = gatework_answered;
    const int rc = replica_propose(im_replica(w->im), &work->proposal);
    if (rc < 0)
        work->proposal.rc = rc;
    work->is_flying = rc == 0;
    w->pending += work->is_flying;
    return work->is_flying;
}

/* For one address what is live goes when nothing is before it, and into the log goes what has
 * nothing live before it. Nobody else waits (rules.md: M2). */
static void gatework_advance(struct gatework_queue *q, struct span address)
{
    CLEANUP(mem_release) char *text = mem_text(address.ptr, address.size); /* a work's */
    const struct span target = span_text(text);
    bool is_behind = false;
    struct gatework *next = NULL;
    for (struct gatework *work = q->first; work; work = next) {
        next = work->next;
        if (!span_equal(work->target, target))
            continue;
        if (work->note ? is_behind : !is_behind && gatework_is_held(work))
            break;
        if (work->note) {
            work->note->after_index = q->last_index;
            passage_said(&q->said, q->worker, target, false);
            q->pass(q->arg, STEAL(work->note));
            gatework_free(work);
        } else if (!work->is_done && (work->is_flying || gatework_propose(work))) {
            is_behind = true;
        } else {
            gatework_finish(work);
        }
    }
    q->counted(q->arg); /* NOLINT(clang-analyzer-unix.Malloc): CLEANUP() frees text */
}

static void gatework_passed(struct passage_wait *wait)
{
    const struct gatework *work =
        (struct gatework *)((char *)wait - offsetof(struct gatework, passage));
    gatework_advance(work->queue, work->target);
}

static void gatework_answered(struct proposal *proposal, void *owner)
{
    struct gatework *work = (struct gatework *)proposal;
    struct gatework_queue *q = work->queue;
    struct im_worker *w = q->worker;
    (void)owner;
    work->is_done = true;
    gatework_advance(q, work->target);
    w->pending--;
    im_worker_settled(w);
}

void gatework_message(struct gatework_queue *q, struct packet *p)
{
    struct gatework *work = gatework_new(q);
    Store__Command command = STORE__COMMAND__INIT;
    Store__MessagePut put;
    work->packet = packet_ref(p);
    im_command_borrow_put(q->worker, p, &put);
    command.body_case = STORE__COMMAND__BODY_MESSAGE_PUT;
    command.message_put = &put;
    proposal_fill(&work->proposal, &command);
    work->target = im_bare(work->packet->to);
    gatework_advance(q, work->target);
}

void gatework_subscription(struct gatework_queue *q, const struct presence *p)
{
    struct gatework *work = gatework_new(q);
    Store__Command *command = im_command_subscribe(q->worker, im_bare(p->from), p);
    work->presence = presence_new(p);
    proposal_fill(&work->proposal, command);
    store__command__free_unpacked(command, NULL);
    work->target = im_bare(work->presence->to);
    gatework_advance(q, work->target);
}

/* ---- What is live ----------------------------------------------------------------------- */

void gatework_live(struct gatework_queue *q, struct note *n)
{
    struct gatework *work = gatework_new(q);
    work->note = n;
    work->target = note_user(n);
    gatework_advance(q, work->target);
}
