/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/link/nodecall.h"

#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "cluster/link/nodeclient.h"
#include "proto/rpc/rpc_message.h"

struct nodecall {
    struct loop *loop;
    struct rpc_client *call; /* NULL if the call could not start */
    const char *path;
    uint32_t deadline_ms;
    nodecall_done_fn done;
    void *arg;
    struct strbuf request; /* with its gRPC prefix */
    struct strbuf body;    /* of the answer */
    struct wheel_timer deadline;
    struct message refusal;
};

/* Wipes the buffers, because a join request carries the token's secret. */
static void nodecall_free(struct nodecall *c)
{
    strbuf_wipe(&c->request);
    strbuf_wipe(&c->body);
    free(c);
}

static void nodecall_end(struct nodecall *c, const struct nodecall_answer *answer)
{
    wheel_cancel(loop_wheel(c->loop), &c->deadline);
    c->done(answer, c->arg);
    nodecall_free(c);
}

static void nodecall_received(struct span message, void *arg)
{
    struct nodecall *c = arg;
    if (c->body.size == 0)
        strbuf_add(&c->body, message);
}

static void nodecall_ended(const struct rpc_client_outcome *outcome, void *arg)
{
    struct nodecall *c = arg;
    const struct nodecall_answer answer = {.status = outcome->status,
                                           .body = strbuf_span(&c->body),
                                           .message = outcome->message,
                                           .hint = outcome->hint};
    nodecall_end(c, &answer);
}

static void nodecall_deadline_passed(struct wheel_timer *timer, void *arg)
{
    struct nodecall *c = arg;
    (void)timer;
    rpc_client_expire(c->call);
}

void nodecall_fail(struct nodecall *c, struct span message)
{
    const struct nodecall_answer answer = {.status = RPC_STATUS_UNAVAILABLE,
                                           .message = message};
    nodecall_end(c, &answer);
}

static void nodecall_refused(struct message *self, void *owner)
{
    struct nodecall *c = CONTAINER_OF(self, struct nodecall, refusal);
    (void)owner;
    nodecall_fail(c, SPAN("there is no link to the node"));
}

static void nodecall_refusal_discarded(struct message *self)
{
    nodecall_free(CONTAINER_OF(self, struct nodecall, refusal));
}

struct nodecall *nodecall_new(struct loop *loop, const char *path,
                              const ProtobufCMessage *request, uint32_t deadline_ms,
                              nodecall_done_fn done, void *arg)
{
    struct nodecall *c = mem_zeroed(1, sizeof(*c));
    c->loop = loop;
    c->path = path;
    c->deadline_ms = deadline_ms;
    c->done = done;
    c->arg = arg;
    rpc_message_pack_frame(request, &c->request);
    return c;
}

void nodecall_start(struct nodecall *c, struct nodeclient *client)
{
    static const struct rpc_client_events events = {.received = nodecall_received,
                                                    .ended = nodecall_ended};
    if (client)
        c->call =
            nodeclient_call(client, c->path, c->deadline_ms, NODECALL_ANSWER_MAX, &events, c);
    if (!c->call) {
        c->refusal = (struct message){.deliver = nodecall_refused,
                                      .discard = nodecall_refusal_discarded};
        loop_later(c->loop, &c->refusal);
        return;
    }
    c->deadline = (struct wheel_timer){.expired = nodecall_deadline_passed, .arg = c};
    wheel_set(loop_wheel(c->loop), &c->deadline, loop_now_ms(c->loop) + c->deadline_ms);
    rpc_client_send_frames(c->call, strbuf_span(&c->request));
    rpc_client_finish(c->call);
}
