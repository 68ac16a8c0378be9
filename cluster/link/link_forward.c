/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/link/link_forward.h"

#include "base/util/container_of.h"
#include "cluster/link/link_context.h"
#include "cluster/link/links.h"

static void forward_returned(struct message *message, void *owner)
{
    struct link_forward_call *call = CONTAINER_OF(message, struct link_forward_call, message);
    (void)owner;
    call->answered(call);
}

/* These messages own nothing, and home runs until it has its answer. */
static void forward_discarded(struct message *message)
{
    (void)message;
}

static void forward_answered(const struct node_call_answer *answer, void *arg)
{
    struct link_forward_call *call = arg;
    call->status = answer->status;
    strbuf_add(&call->answer, answer->status == RPC_STATUS_OK ? answer->body : answer->message);
    call->message = (struct message){.deliver = forward_returned, .discard = forward_discarded};
    loop_reply(call->home, &call->message);
}

static void forward_refuse(struct message *message)
{
    const struct node_call_answer answer = {.status = RPC_STATUS_UNAVAILABLE,
                                            .message = SPAN("this node is stopping")};
    forward_answered(&answer, CONTAINER_OF(message, struct link_forward_call, message));
}

static void forward_arrived(struct message *message, void *owner)
{
    struct link_forward_call *call = CONTAINER_OF(message, struct link_forward_call, message);
    struct links *links = *call->forward->links;
    (void)owner;
    if (links)
        links_call(links, call->to, LINK_FORWARD_PATH, &call->request->base, call->deadline_ms,
                   forward_answered, call);
    else
        forward_refuse(message);
}

void link_forward_send(struct link_forward *f, struct link_forward_call *call)
{
    call->forward = f;
    call->message = (struct message){.deliver = forward_arrived, .discard = forward_refuse};
    loop_reply(f->loop, &call->message);
}

static void forward_attached(struct message *message, void *owner)
{
    (void)owner;
    (CONTAINER_OF(message, struct link_forward, attach))->has_server = true;
}

void link_forward_set_server(struct link_forward *f, link_forward_serve_fn serve, void *arg)
{
    f->serve = serve;
    f->arg = arg;
    f->attach = (struct message){.deliver = forward_attached, .discard = forward_discarded};
    loop_reply(f->loop, &f->attach);
}

void link_forward_handle(struct rpc_call *call, const ProtobufCMessage *request)
{
    const struct link_forward *f = link_context_of(call)->forward;
    (void)request;
    if (f->has_server)
        f->serve(call, RPC_CALL_REQUEST(call, Link__ForwardedCall), f->arg);
    else
        rpc_call_fail(call, RPC_STATUS_UNAVAILABLE, NULL, "the node is starting");
}
