/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/stream/pending_op.h"

#include <assert.h>
#include <stdlib.h>

#include "base/util/mem.h"
#include "node/im/core/actor_msg.h"
#include "node/im/core/session_state.h"

struct pending_op *pending_op_new(struct session *s, uint64_t n)
{
    struct pending_op *work = mem_zeroed(1, sizeof(*work));
    work->session = s;
    work->worker = s->worker;
    work->n = n;
    work->previous = s->works_tail;
    if (s->works_tail)
        s->works_tail->next = work;
    else
        s->works = work;
    s->works_tail = work;
    return work;
}

void pending_op_free(struct session *s, struct pending_op *work)
{
    assert((work == s->works) == !work->previous);
    if (work->previous)
        work->previous->next = work->next;
    else
        s->works = work->next;
    if (work->next)
        work->next->previous = work->previous;
    else
        s->works_tail = work->previous;
    order_barrier_forget(&work->passage);
    const Store__Result *result = work->is_flying ? NULL : work->proposal.result;
    if (work->command && s->front && s->front->change_finished)
        s->front->change_finished(s->arg, result ? result->index : 0);
    if (work->command)
        store__command__free_unpacked(work->command, NULL);
    packet_unref(work->packet);
    presence_unref(work->presence);
    strbuf_done(&work->ticket);
    actor_msg_free(work->note);
    work->session = NULL;
    if (!work->is_flying)
        pending_op_free_answered(work);
}

void pending_op_free_answered(struct pending_op *work)
{
    proposal_release(&work->proposal);
    free(work);
}

bool pending_op_is_there(const struct session *s, uint64_t n)
{
    for (const struct pending_op *at = s->works; at; at = at->next)
        if (at->n == n)
            return true;
    return false;
}

bool pending_op_waits(const struct pending_op *work)
{
    return work->packet ||
           (work->command && work->command->body_case == STORE__COMMAND__BODY_ROOM_LEAVE);
}

uint64_t pending_op_barrier(const struct session *s, struct span bare, uint64_t before)
{
    uint64_t n = 0;
    for (const struct pending_op *at = s->works; at; at = at->next)
        if (at->packet && span_equal(bare, at->target) && (before == 0 || at->n < before))
            n = at->n;
    return n;
}

uint64_t pending_op_newest_message(const struct session *s)
{
    const struct pending_op *at = s->works_tail;
    while (at && !at->packet)
        at = at->previous;
    return at ? at->n : 0;
}

void pending_op_finish(struct session *s, uint64_t n)
{
    if (n && !pending_op_is_there(s, n))
        inbound_seq_finish(&s->inbound, n);
}
