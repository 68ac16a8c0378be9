/* SPDX-License-Identifier: Apache-2.0 */
#include "node/peering/peering_conversations.h"

#include "base/event/pool.h"
#include "base/util/container_of.h"
#include "base/util/macros.h"
#include "node/im/core/im.h"
#include "node/peering/peering_item.h"
#include "node/xmpp/iq/conversation_peer.h"
#include "node/xmpp/iq/iq_inbox.h"
#include "proto/rpc/rpc_call.h"

/* In the call's arena. The call keeps the service open. */
struct room_list_job {
    struct pool_job job;
    struct rpc_call *call;
    struct conversation_list list;
    Peering__ListedRooms answer;
    int rc;
};

static void room_list_work(struct pool_job *work)
{
    struct room_list_job *job = CONTAINER_OF(work, struct room_list_job, job);

    job->rc = conversation_peer_answer(&job->list, &job->answer);
}

static void room_list_dropped(struct message *m)
{
    (void)m; /* the loop stops only after the service has closed */
}

static void room_list_done(struct message *m, void *owner)
{
    struct room_list_job job = *CONTAINER_OF(m, struct room_list_job, job.done);

    (void)owner;
    if (job.rc < 0)
        rpc_call_fail(job.call, RPC_STATUS_UNAVAILABLE, NULL, "the store cannot be read");
    else
        rpc_call_finish(job.call, &job.answer.base);
    conversation_list_done(&job.list);
}

void peering_conversations_list(struct peering_context *c, struct rpc_call *call)
{
    const Peering__ListRoomsRequest *request =
        RPC_CALL_REQUEST(call, Peering__ListRoomsRequest);
    const char *fault = peering_item_message_fault(UNCONST(&request->base));
    const struct span user = span_text(request->user);
    struct room_list_job *job = arena_zeroed(&call->arena, sizeof(*job));

    *job = (struct room_list_job){
        .job = {.done = {.deliver = room_list_done, .discard = room_list_dropped},
                .work = room_list_work,
                .home = c->loop},
        .call = call,
        .list = {.view = c->view,
                 .domain = im_domain(c->im),
                 .has_rooms = im_worker_settings(c->worker)->has_rooms,
                 .request = request}};
    if (fault)
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL, "%s", fault);
    else if (im_resource(user).size || im_peer_of(c->im, user) != call->caller.node_id)
        rpc_call_fail(call, RPC_STATUS_PERMISSION_DENIED, NULL,
                      "the caller is not home to the user");
    else if (!iq_inbox_submit(c->worker, &job->job, user))
        rpc_call_fail(call, RPC_STATUS_RESOURCE_EXHAUSTED, NULL, "too many lists are waiting");
}
