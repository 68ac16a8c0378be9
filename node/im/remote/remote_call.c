/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/remote/remote_call.h"

#include "base/event/loop.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/macros.h"
#include "node/im/core/im_worker.h"

static void remote_call_returned(struct message *m, void *owner)
{
    struct remote_call *call = CONTAINER_OF(m, struct remote_call, message);
    CLEANUP(strbuf_done) struct strbuf answer = call->answer;
    struct im_worker *w = call->worker;

    (void)owner;
    call->done(call, call->is_answered ? strbuf_span(&answer) : SPAN_NONE);
    w->pending--;
    im_worker_settled(w);
}

static void remote_call_lost(struct message *m)
{
    (void)m; /* the caller's loop stops only after the call has ended */
}

void remote_call_end(struct remote_call *call, struct span answer)
{
    call->is_answered = !span_is_none(answer);
    if (answer.size)
        strbuf_add(&call->answer, answer);
    call->message =
        (struct message){.deliver = remote_call_returned, .discard = remote_call_lost};
    loop_reply(call->worker->loop, &call->message);
}

static void remote_call_refused(struct message *m)
{
    remote_call_end(CONTAINER_OF(m, struct remote_call, message), SPAN_NONE);
}

void remote_call_start(struct im_worker *w, struct remote_call *call)
{
    w->pending++;
    call->worker = w;
    call->message =
        (struct message){.deliver = w->peer_calls.deliver, .discard = remote_call_refused};
    if (w->peer_calls.loop)
        loop_reply(w->peer_calls.loop, &call->message);
    else
        remote_call_end(call, SPAN_NONE);
}
