/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/message/set_aside.h"

#include <string.h>

#include "base/util/err.h"
#include "node/im/core/frontend.h"
#include "node/im/core/session_state.h"
#include "node/im/stream/pending_op.h"
#include "node/im/stream/session_input.h"

/* The operation's RoomEnter, if no proposal of it can be in the log. */
static Store__RoomEnter *set_aside_unproposed(const struct pending_op *op)
{
    return op && op->epoch == 0 && op->command->body_case == STORE__COMMAND__BODY_ROOM_ENTER
               ? op->command->room_enter
               : NULL;
}

/* The previous operation that concerns the same room, or NULL. */
static struct pending_op *set_aside_previous(struct pending_op *op)
{
    const char *room = pending_op_room(op);
    while ((op = TAILQ_BEFORE(&op->session->ops, op, entry))) {
        const char *other = pending_op_room(op);
        if (other && (!other[0] || strcmp(other, room) == 0))
            break;
    }
    return op;
}

/* A repeated join replaces the previous stanza, and a status replaces its payload. op is left
 * with what was replaced. */
static bool set_aside_merge(struct pending_op *op)
{
    struct pending_op *previous = set_aside_previous(op);
    Store__RoomEnter *newer = set_aside_unproposed(op), *older = set_aside_unproposed(previous);
    if (!newer || !older || strcmp(newer->nick, older->nick) != 0)
        return false;
    if (newer->is_joining) {
        const struct strbuf ticket = previous->ticket;
        previous->command->room_enter = newer;
        previous->ticket = op->ticket;
        previous->done = op->done;
        op->command->room_enter = older;
        op->ticket = ticket;
    } else {
        const ProtobufCBinaryData body = older->body;
        older->body = newer->body;
        newer->body = body;
    }
    return true;
}

static bool set_aside_has_space(const struct pending_op *op)
{
    size_t size = 0;
    TAILQ_EACH (at, &op->session->ops, entry)
        if (at->is_set_aside || at == op)
            size += store__command__get_packed_size(at->command) + at->ticket.size;
    return size <= SET_ASIDE_SIZE_MAX;
}

static void set_aside_complete(struct pending_op *op)
{
    inbound_seq_withdraw(&op->session->inbound, op->n);
    inbound_seq_finish(&op->session->inbound, op->n);
    session_input_settle(op);
}

void set_aside_session(struct session *s)
{
    TAILQ_EACH_SAFE (op, &s->ops, entry) {
        if (op->is_set_aside || !pending_op_room(op))
            continue;
        const bool has_space = set_aside_has_space(op);
        if (has_space && set_aside_merge(op)) {
            set_aside_complete(op);
        } else if (has_space && s->inbound.aside_count < SET_ASIDE_COUNT_MAX) {
            op->is_set_aside = true;
            inbound_seq_set_aside(&s->inbound, op->n);
            if (s->frontend && s->frontend->change_finished)
                s->frontend->change_finished(s->arg, 0);
        } else if (set_aside_unproposed(op)) {
            session_input_refuse(op, ERR_FULL);
            set_aside_complete(op);
        }
    }
}

bool set_aside_has_acknowledged(const struct session *s)
{
    TAILQ_EACH (op, &s->ops, entry)
        if (op->is_set_aside && op->n <= s->safe_local)
            return true;
    return false;
}
