/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/link/node_call.h"

#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "cluster/link/node_client.h"
#include "proto/rpc/rpc_message.h"

struct node_call {
    struct loop *loop;
    struct rpc_client *call; /* NULL if the call could not start */
    const char *path;
    uint32_t deadline_ms;
    node_call_done_fn done;
    void *arg;
    struct strbuf request; /* with its gRPC prefix */
    struct strbuf body;    /* of the answer */
    struct wheel_timer deadline;
    struct message refusal;
};

/* Wipes the buffers, because a join request carries the token's secret. */
static void node_call_free(struct node_call *c)
{
    strbuf_wipe(&c->request);
    strbuf_wipe(&c->body);
    free(c);
}

static void node_call_end(struct node_call *c, const struct node_call_answer *answer)
{
    wheel_cancel(loop_wheel(c->loop), &c->deadline);
    c->done(answer, c->arg);
    node_call_free(c);
}

static void node_call_received(struct span message, void *arg)
{
    struct node_call *c = arg;
    if (c->body.size == 0)
        strbuf_add(&c->body, message);
}

static void node_call_ended(const struct rpc_client_outcome *outcome, void *arg)
{
    struct node_call *c = arg;
    const struct node_call_answer answer = {.status = outcome->status,
                                            .body = strbuf_span(&c->body),
                                            .message = outcome->message,
                                            .hint = outcome->hint};
    node_call_end(c, &answer);
}

static void node_call_deadline_passed(struct wheel_timer *timer, void *arg)
{
    struct node_call *c = arg;
    (void)timer;
    rpc_client_expire(c->call);
}

void node_call_fail(struct node_call *c, struct span message)
{
    const struct node_call_answer answer = {.status = RPC_STATUS_UNAVAILABLE,
                                            .message = message};
    node_call_end(c, &answer);
}

static void node_call_refused(struct message *self, void *owner)
{
    struct node_call *c = CONTAINER_OF(self, struct node_call, refusal);
    (void)owner;
    node_call_fail(c, SPAN("there is no link to the node"));
}

static void node_call_refusal_discarded(struct message *self)
{
    node_call_free(CONTAINER_OF(self, struct node_call, refusal));
}

struct node_call *node_call_new(struct loop *loop, const char *path,
                                const ProtobufCMessage *request, uint32_t deadline_ms,
                                node_call_done_fn done, void *arg)
{
    struct node_call *c = mem_zeroed(1, sizeof(*c));
    c->loop = loop;
    c->path = path;
    c->deadline_ms = deadline_ms;
    c->done = done;
    c->arg = arg;
    rpc_message_pack_frame(request, &c->request);
    return c;
}

void node_call_start(struct node_call *c, struct node_client *client)
{
    static const struct rpc_client_events events = {.received = node_call_received,
                                                    .ended = node_call_ended};
    if (client)
        c->call =
            node_client_call(client, c->path, c->deadline_ms, NODE_CALL_ANSWER_MAX, &events, c);
    if (!c->call) {
        c->refusal = (struct message){.deliver = node_call_refused,
                                      .discard = node_call_refusal_discarded};
        loop_later(c->loop, &c->refusal);
        return;
    }
    c->deadline = (struct wheel_timer){.expired = node_call_deadline_passed, .arg = c};
    loop_timer_after(c->loop, &c->deadline, c->deadline_ms);
    rpc_client_send_frames(c->call, strbuf_span(&c->request));
    rpc_client_finish(c->call);
}
