/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/stream/pending_op.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/event/loop.h"
#include "base/sys/failed_read.h"
#include "base/util/mem.h"
#include "node/im/core/actor_msg.h"
#include "node/im/core/im.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "replication/replica.h"

struct pending_op *pending_op_new(struct session *s, enum pending_op_kind kind, uint64_t n)
{
    struct pending_op *op = mem_zeroed(1, sizeof(*op));
    op->kind = kind;
    op->has_failed_read = failed_read_is_noted();
    op->session = s;
    op->worker = s->worker;
    op->n = n;
    op->cost = scheduler_proposal_cost(s->worker);
    TAILQ_APPEND(&s->ops, op, entry);
    return op;
}

void pending_op_free(struct session *s, struct pending_op *op)
{
    assert(op->session == s);
    TAILQ_REMOVE(&s->ops, op, entry);
    order_barrier_forget(&op->barrier);
    wheel_cancel(loop_wheel(op->worker->loop), &op->reserving);
    wheel_cancel(loop_wheel(op->worker->loop), &op->confirming);
    wheel_cancel(loop_wheel(op->worker->loop), &op->overdue);
    op->worker->uncommitted_count -= op->kind == PENDING_OP_MESSAGE;
    const Store__Result *result = op->is_proposed ? NULL : op->proposal.result;
    if (op->command && s->frontend && s->frontend->change_finished)
        s->frontend->change_finished(s->arg, result ? result->index : 0);
    if (op->command)
        store__command__free_unpacked(op->command, NULL);
    packet_unref(op->packet);
    presence_unref(op->presence);
    strbuf_done(&op->ticket);
    actor_msg_free(op->msg);
    actor_msg_free(op->receipt);
    op->session = NULL;
    if (!op->is_proposed)
        pending_op_free_answered(op);
}

void pending_op_free_answered(struct pending_op *op)
{
    proposal_release(&op->proposal);
    free(op);
}

void pending_op_add_mark(struct pending_op *op, const struct send_marks_mark *by)
{
    size_t i = 0;
    while (i < op->mark_count &&
           !(op->marks[i].is_reserved &&
             memcmp(op->marks[i].session_id, by->session_id, SESSION_ID_SIZE) == 0))
        i++;
    if (by->seq == 0 || i == PENDING_OP_MARKS_MAX)
        return;
    op->marks[i] = *by;
    op->mark_count += i == op->mark_count;
}

bool pending_op_exists(const struct session *s, uint64_t n)
{
    TAILQ_EACH (at, &s->ops, entry)
        if (at->n == n)
            return true;
    return false;
}

const char *pending_op_room(const struct pending_op *op)
{
    const Store__Command *c = op->command;
    if (c && c->body_case == STORE__COMMAND__BODY_ROOM_ENTER)
        return c->room_enter->room;
    return c && c->body_case == STORE__COMMAND__BODY_ROOM_LEAVE ? c->room_leave->room : NULL;
}

bool pending_op_waits(const struct pending_op *op)
{
    return op->kind == PENDING_OP_MESSAGE || pending_op_room(op);
}

uint64_t pending_op_barrier(const struct session *s, struct span bare, uint64_t before)
{
    uint64_t n = 0;
    TAILQ_EACH (at, &s->ops, entry)
        if ((at->kind == PENDING_OP_MESSAGE || at->kind == PENDING_OP_RECEIPT) &&
            span_equal(bare, at->target) && (before == 0 || at->n < before))
            n = at->n;
    return n;
}

uint64_t pending_op_newest_message(const struct session *s)
{
    const struct pending_op *at = TAILQ_TAIL(&s->ops, entry);
    while (at && at->kind != PENDING_OP_MESSAGE)
        at = TAILQ_BEFORE(&s->ops, at, entry);
    return at ? at->n : 0;
}

void pending_op_finish(struct session *s, uint64_t n)
{
    if (n && !pending_op_exists(s, n))
        inbound_seq_finish(&s->inbound, n);
}

void pending_op_will_refuse(const struct pending_op *op)
{
    struct session *s = op->session;
    if (op->packet && op->packet->kind != PACKET_ERROR && s->is_resumable &&
        s->outbound.has_acks && !s->worker->is_alone && !s->is_orderly)
        inbound_seq_need_confirmation(&s->inbound, op->n);
}

bool pending_op_cannot_await_confirmation(const struct pending_op *op)
{
    const struct session *s = op->session;
    struct replica_status status;
    if (!inbound_seq_follows_refusal(&op->session->inbound, op->n) || op->is_set_aside ||
        (op->command && op->command->body_case == STORE__COMMAND__BODY_ROOM_LEAVE))
        return false;
    replica_status(im_replica(s->worker->im), &status);
    return inbound_seq_is_half_full(&s->inbound) ||
           (op->packet && status.disk_free < status.free_space_min);
}

Store__Origin **pending_op_origin(Store__Command *c)
{
    switch (c->body_case) {
    case STORE__COMMAND__BODY_USER_PUT:
        return &c->user_put->origin;
    case STORE__COMMAND__BODY_ROSTER_SET:
        return &c->roster_set->origin;
    case STORE__COMMAND__BODY_ROSTER_REMOVE:
        return &c->roster_remove->origin;
    case STORE__COMMAND__BODY_SUBSCRIBE:
        return &c->subscribe->origin;
    case STORE__COMMAND__BODY_BLOCK_SET:
        return &c->block_set->origin;
    case STORE__COMMAND__BODY_ITEMS_CHANGE:
        return &c->items_change->origin;
    case STORE__COMMAND__BODY_ITEM_SUBSCRIBE:
        return &c->item_subscribe->origin;
    case STORE__COMMAND__BODY_UPLOAD_GRANT:
        return &c->upload_grant->origin;
    case STORE__COMMAND__BODY_REVIEW_CHANGE:
        return &c->review_change->origin;
    case STORE__COMMAND__BODY_GUEST_CHANGE:
        return &c->guest_change->origin;
    case STORE__COMMAND__BODY_ARCHIVE_PREFS_SET:
        return &c->archive_prefs_set->origin;
    case STORE__COMMAND__BODY_ROOM_ENTER:
        return &c->room_enter->origin;
    case STORE__COMMAND__BODY_ROOM_LEAVE:
        return &c->room_leave->origin;
    case STORE__COMMAND__BODY_ROOM_CHANGE:
        return &c->room_change->origin;
    default: /* client sessions propose no other commands */
        assert(false);
        return NULL;
    }
}
