/* SPDX-License-Identifier: Apache-2.0 */
#include "node/thread/loop_call.h"

#include "base/event/loop.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"

struct loop_call {
    struct message message;
    void (*fn)(void *arg);
    void *arg;
};

static void loop_call_deliver(struct message *message, void *owner)
{
    struct loop_call *posted = CONTAINER_OF(message, struct loop_call, message);
    const struct loop_call call = *posted;
    (void)owner;
    free(posted);
    call.fn(call.arg);
}

static void loop_call_discard(struct message *message)
{
    free(CONTAINER_OF(message, struct loop_call, message));
}

void loop_call_send(struct loop *loop, void (*fn)(void *arg), void *arg)
{
    struct loop_call *call = mem_zeroed(1, sizeof(*call));
    *call = (struct loop_call){
        .message = {.deliver = loop_call_deliver, .discard = loop_call_discard},
        .fn = fn,
        .arg = arg};
    loop_reply(loop, &call->message);
}
