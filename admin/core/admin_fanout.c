/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/core/admin_fanout.h"

#include <stdlib.h>

#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/utf8.h"
#include "cluster/cluster.h"
#include "cluster/link/link_forward.h"
#include "cluster/link/node_call.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "proto/rpc/rpc_message.h"

/* Both are in the call's arena. */
struct fanout_run {
    struct rpc_call *call;
    Link__ForwardedCall request;
    struct admin_fanout_answers answers;
    size_t open_count;
    void (*done)(struct rpc_call *call, struct admin_fanout_answers answers);
};

struct fanout_leg {
    struct link_forward_call forward;
    struct fanout_run *run;
    struct admin_fanout_answer *answer;
};

void *admin_fanout_unpack(const ProtobufCMessageDescriptor *type, struct span bytes,
                          struct arena *arena)
{
    ProtobufCMessage *outer = NULL, *response = NULL;
    if (rpc_message_unpack_large(&link__forwarded_answer__descriptor, bytes,
                                 NODE_CALL_ANSWER_MAX, arena, &outer) < 0)
        return NULL;
    const ProtobufCBinaryData inner = ((Link__ForwardedAnswer *)(void *)outer)->response;
    const int rc = rpc_message_unpack_large(type, span_of(inner.data, inner.len),
                                            NODE_CALL_ANSWER_MAX, arena, &response);
    return rc < 0 ? NULL : response;
}

static void fanout_read(struct rpc_call *call, const struct link_forward_call *forward,
                        struct admin_fanout_answer *answer)
{
    const struct span bytes = forward->answer.size ? strbuf_span(&forward->answer) : SPAN("");
    char *text = NULL;
    switch (forward->status) {
    case RPC_STATUS_OK:
        answer->response = admin_fanout_unpack(call->method->out, bytes, &call->arena);
        answer->outcome = answer->response ? ADMIN_FANOUT_ANSWERED : ADMIN_FANOUT_FAILED;
        answer->why = answer->response ? "" : "its answer cannot be read";
        return;
    case RPC_STATUS_DEADLINE_EXCEEDED:
        answer->outcome = ADMIN_FANOUT_TIMEOUT;
        answer->why = "it did not answer in time";
        return;
    case RPC_STATUS_UNIMPLEMENTED:
        answer->outcome = ADMIN_FANOUT_TOO_OLD;
        answer->why = "it runs an older version";
        return;
    default:
        answer->outcome =
            forward->status == RPC_STATUS_UNAVAILABLE ? ADMIN_FANOUT_DOWN : ADMIN_FANOUT_FAILED;
        text = arena_text(&call->arena, bytes);
        utf8_repair(text);
        answer->why = text;
    }
}

static void fanout_answered(struct link_forward_call *forward)
{
    const struct fanout_leg *leg = CONTAINER_OF(forward, struct fanout_leg, forward);
    struct fanout_run *run = leg->run;
    fanout_read(run->call, forward, leg->answer);
    strbuf_done(&forward->answer);
    if (--run->open_count == 0)
        run->done(run->call, run->answers);
}

static int fanout_by_name(const void *a, const void *b)
{
    const struct admin_fanout_answer *one = a, *other = b;
    return strcmp(one->node, other->node);
}

static struct admin_fanout_answers fanout_choose(struct rpc_call *call,
                                                 const struct admin_fanout *fanout)
{
    CLEANUP(cluster_nodes_release)
    struct cluster_nodes *known = cluster_nodes(services_context_of(call)->cluster);
    struct admin_fanout_answers answers = {0};
    if (!known || known->count == 0 || admin_fanout_is_forwarded(call))
        return answers;
    answers.nodes = arena_zeroed(&call->arena, known->count * sizeof(*answers.nodes));
    for (size_t i = 0; i < known->count; i++) {
        const struct cluster_node *node = &known->nodes[i];
        if (node->is_self || node->is_removed ||
            (node->is_witness && !fanout->with_witnesses) ||
            (fanout->node && fanout->node[0] && strcmp(fanout->node, node->name) != 0))
            continue;
        answers.nodes[answers.count++] = (struct admin_fanout_answer){
            .node_id = node->id, .node = rpc_call_text(call, node->name)};
    }
    qsort(answers.nodes, answers.count, sizeof(*answers.nodes), fanout_by_name);
    return answers;
}

static void fanout_fill(struct rpc_call *call, const ProtobufCMessage *request,
                        Link__ForwardedCall *ret)
{
    link__forwarded_call__init(ret);
    ret->path = UNCONST(call->method->path);
    ret->request.data =
        arena_zeroed(&call->arena, protobuf_c_message_get_packed_size(request) + 1);
    ret->request.len = protobuf_c_message_pack(request, ret->request.data);
    ret->role = UNCONST(rpc_table_role_name(call->caller.role));
    ret->caller = rpc_call_text(call, call->caller.name);
    utf8_repair(ret->caller);
    ret->address = call->caller.address;
}

void admin_fanout_ask(struct rpc_call *call, const struct admin_fanout *fanout)
{
    const struct services_context *services = services_context_of(call);
    const struct admin_fanout_answers answers = fanout_choose(call, fanout);
    if (answers.count == 0) {
        fanout->done(call, answers);
        return;
    }
    uint32_t deadline_ms = fanout->deadline_ms ? fanout->deadline_ms : ADMIN_FANOUT_DEADLINE_MS;
    if (call->timeout_ms && call->timeout_ms / 4 * 3 < deadline_ms)
        deadline_ms = (uint32_t)(call->timeout_ms / 4 * 3) + 1;
    struct fanout_run *run = arena_zeroed(&call->arena, sizeof(*run));
    *run = (struct fanout_run){
        .call = call, .answers = answers, .open_count = answers.count, .done = fanout->done};
    fanout_fill(call, fanout->request ? fanout->request : call->request, &run->request);
    for (size_t i = 0; i < answers.count; i++) {
        struct fanout_leg *leg = arena_zeroed(&call->arena, sizeof(*leg));
        *leg = (struct fanout_leg){.forward = {.home = services->loop,
                                               .to = answers.nodes[i].node_id,
                                               .request = &run->request,
                                               .deadline_ms = deadline_ms,
                                               .answered = fanout_answered},
                                   .run = run,
                                   .answer = &answers.nodes[i]};
        link_forward_send(cluster_forward(services->cluster), &leg->forward);
    }
}

bool admin_fanout_is_forwarded(const struct rpc_call *call)
{
    return call->caller.node_id != 0;
}

bool admin_fanout_select(struct rpc_call *call, const char *name, bool *ret_is_here)
{
    const struct admin_fanout named = {.node = name, .with_witnesses = true};
    *ret_is_here = !name[0] || strcmp(name, services_context_of(call)->node->name) == 0;
    if (*ret_is_here || fanout_choose(call, &named).count > 0)
        return true;
    rpc_call_fail(call, RPC_STATUS_NOT_FOUND, "presencectl node list",
                  "the cluster has no node %.64s", name);
    return false;
}

size_t admin_fanout_silent(struct rpc_call *call, struct admin_fanout_answers answers,
                           Admin__SilentNode ***ret_nodes)
{
    size_t count = 0;
    *ret_nodes = arena_zeroed(&call->arena, (answers.count + 1) * sizeof(void *));
    for (size_t i = 0; i < answers.count; i++) {
        if (answers.nodes[i].response)
            continue;
        Admin__SilentNode *node = RPC_MESSAGE_NEW(&call->arena, admin__silent_node);
        node->node = UNCONST(answers.nodes[i].node);
        node->reason = UNCONST(answers.nodes[i].why);
        (*ret_nodes)[count++] = node;
    }
    return count;
}
