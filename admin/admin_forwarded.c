/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/admin_forwarded.h"

#include <stdio.h>

#include "admin/admin_local_call.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "cluster/cluster.h"
#include "cluster/link/link_forward.h"

struct forwarded {
    struct admin_local_call local;
    struct rpc_call *call; /* on port 7500 */
};

static void forwarded_free(struct admin_local_call *local)
{
    admin_local_call_done(local);
    free(CONTAINER_OF(local, struct forwarded, local));
}

static void forwarded_answered(struct admin_local_call *local, void *owner)
{
    struct rpc_call *call = CONTAINER_OF(local, struct forwarded, local)->call;
    Link__ForwardedAnswer answer = LINK__FORWARDED_ANSWER__INIT;
    (void)owner;
    if (local->status == RPC_STATUS_OK && local->frame.size >= RPC_FRAME_PREFIX_SIZE) {
        answer.response.data = (uint8_t *)local->frame.data + RPC_FRAME_PREFIX_SIZE;
        answer.response.len = local->frame.size - RPC_FRAME_PREFIX_SIZE;
        rpc_call_finish(call, &answer.base);
    } else if (local->text.size > 0) {
        rpc_call_fail(call, local->status, NULL, "%s", local->text.data);
    } else {
        rpc_call_fail(call, RPC_STATUS_UNAVAILABLE, NULL, "the node is stopping");
    }
    forwarded_free(local);
}

static void forwarded_serve(struct rpc_call *call, const Link__ForwardedCall *request,
                            void *arg)
{
    struct forwarded *f = mem_zeroed(1, sizeof(*f));
    struct rpc_caller *caller = &f->local.caller;
    f->call = call;
    f->local.home = loop_current();
    f->local.answered = forwarded_answered;
    f->local.dropped = forwarded_free;
    caller->role = rpc_table_role_parse(span_text(request->role));
    caller->node_id = call->caller.node_id;
    (void)snprintf(caller->name, sizeof(caller->name), "%s", request->caller);
    (void)snprintf(caller->address, sizeof(caller->address), "%s", request->address);
    admin_local_call_fill_packed(&f->local, request->path,
                                 span_of(request->request.data, request->request.len));
    if (admin_local_call_ask(&f->local, arg) == 0)
        return;
    forwarded_free(&f->local);
    rpc_call_fail(call, RPC_STATUS_UNAVAILABLE, NULL, "the node is busy or stopping");
}

void admin_forwarded_serve(struct cluster *cluster, struct admin_server *server)
{
    if (cluster)
        link_forward_set_server(cluster_forward(cluster), forwarded_serve, server);
}
