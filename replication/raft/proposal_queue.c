/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/raft/proposal_queue.h"

#include "base/event/loop.h"
#include "base/util/container_of.h"
#include "base/util/err.h"

void proposal_queue_push(struct proposal_queue *q, struct proposal *p)
{
    p->next = NULL;
    if (!q->head)
        q->tail = &q->head;
    *q->tail = p;
    q->tail = &p->next;
    q->count++;
    q->size += p->command.size;
}

struct proposal *proposal_queue_pop(struct proposal_queue *q)
{
    struct proposal *p = q->head;
    q->head = p->next;
    q->count--;
    q->size -= p->command.size;
    return p;
}

static void proposal_returned(struct message *self, void *owner)
{
    struct proposal *p = CONTAINER_OF(self, struct proposal, message);
    p->answered(p, owner);
}

static void proposal_undeliverable(struct message *self)
{
    struct proposal *p = CONTAINER_OF(self, struct proposal, message);
    proposal_release(p);
    if (p->discarded)
        p->discarded(p);
}

void proposal_queue_answer(struct proposal *p, int rc)
{
    p->rc = rc;
    p->message.deliver = proposal_returned;
    p->message.discard = proposal_undeliverable;
    loop_reply(p->home, &p->message);
}

void proposal_queue_rejected(struct message *self)
{
    proposal_queue_answer(CONTAINER_OF(self, struct proposal, message), ERR_CLOSED);
}
