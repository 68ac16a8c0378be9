/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/stream/input_order.h"

#include <stdlib.h>

#include "base/event/loop.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/im/stream/pending_op.h"
#include "node/im/stream/session_output.h"

uint64_t input_order_pending(const struct session *s, uint64_t after)
{
    for (const struct pending_op *op = TAILQ_TAIL(&s->ops, entry); op && op->n > after;
         op = TAILQ_BEFORE(&s->ops, op, entry))
        if (op->command && !op->is_set_aside &&
            op->command->body_case != STORE__COMMAND__BODY_ROOM_LEAVE)
            return op->n;
    return 0;
}

bool input_order_has_only_joins(const struct session *s)
{
    TAILQ_EACH (op, &s->ops, entry)
        if (op->command && op->command->body_case != STORE__COMMAND__BODY_ROOM_ENTER &&
            op->command->body_case != STORE__COMMAND__BODY_ROOM_LEAVE)
            return false;
    return true;
}

/* Refers to the session by id, because reading the feed may end it. */
struct input_order_reply {
    struct message message;
    struct im_worker *worker;
    char session_id[SESSION_ID_SIZE];
    uint64_t index;
    size_t size;
    char wire[];
};

static void input_order_discard(struct message *message)
{
    free(CONTAINER_OF(message, struct input_order_reply, message));
}

static void input_order_deliver(struct message *message, void *owner)
{
    struct input_order_reply *reply = CONTAINER_OF(message, struct input_order_reply, message);
    struct im_worker *w = reply->worker;
    const struct span id = span_of(reply->session_id, SESSION_ID_SIZE);
    (void)owner;

    if (hashmap_find(&w->sessions, id))
        feed_follow(w, reply->index);
    struct session *s = hashmap_find(&w->sessions, id);
    if (s)
        session_output_wire(s, span_of(reply->wire, reply->size));
    free(reply);
}

void input_order_write_after(struct session *s, uint64_t index, struct span wire)
{
    struct input_order_reply *reply = mem_zeroed(1, sizeof(*reply) + wire.size);

    reply->message.deliver = input_order_deliver;
    reply->message.discard = input_order_discard;
    reply->worker = s->worker;
    reply->index = index;
    reply->size = wire.size;
    memcpy(reply->session_id, s->live.id, SESSION_ID_SIZE);
    memcpy(reply->wire, wire.ptr, wire.size);
    loop_later(s->worker->loop, &reply->message);
}
