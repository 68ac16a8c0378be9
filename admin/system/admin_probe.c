/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/system/admin_probe.h"

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "presenced/admin/v1/probe.rpc.h"
#include "replication/apply/apply_probe.h"
#include "replication/apply/refusal.h"
#include "replication/raft/command.h"
#include "replication/read/read_probe.h"

/* Fails the call and returns false if the service is disabled. */
static bool probe_is_on(struct rpc_call *call)
{
    if (services_context_of(call)->node->probe.is_enabled)
        return true;
    rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION,
                  "set probe: {enabled: true} in the node file", "probes are disabled");
    return false;
}

/* ---- Changing --------------------------------------------------------------------------- */

static void probe_changed(struct rpc_call *call, const Store__Result *result)
{
    Admin__ProbeState state = ADMIN__PROBE_STATE__INIT;
    state.is_refused = result->outcome == STORE__RESULT__OUTCOME__REFUSED;
    if (state.is_refused && refusal_of(result) != REFUSAL_OTHER_VALUE) {
        rpc_call_fail(call, RPC_STATUS_RESOURCE_EXHAUSTED, "remove some probes",
                      "probe limit reached: %s", result->reason);
        return;
    }
    state.value = result->value;
    state.number = result->number;
    rpc_call_finish(call, &state.base);
}

static void probe_change(struct rpc_call *call, const Admin__ProbeRequest *request,
                         Store__ProbeChange__Kind kind)
{
    const size_t value_max = kind == STORE__PROBE_CHANGE__KIND__APPEND ? APPLY_PROBE_ITEM_MAX
                                                                       : APPLY_PROBE_VALUE_MAX;
    Store__ProbeChange body = STORE__PROBE_CHANGE__INIT;
    if (!probe_is_on(call))
        return;
    if (!request->key[0] || strlen(request->key) > APPLY_PROBE_KEY_MAX ||
        request->value.len > value_max || request->expected.len > APPLY_PROBE_VALUE_MAX) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL,
                      "a key has 1 to %d bytes, and this value at most %zu",
                      APPLY_PROBE_KEY_MAX, value_max);
        return;
    }
    body.kind = kind;
    body.key = request->key;
    body.value = request->value;
    body.expected = request->expected;
    body.amount = request->amount;
    services_propose(call, STORE_COMMAND(PROBE_CHANGE, probe_change, &body), probe_changed);
}

static void admin_probe_put(struct rpc_call *call, const Admin__ProbeRequest *request)
{
    probe_change(call, request, STORE__PROBE_CHANGE__KIND__PUT);
}

static void admin_probe_swap(struct rpc_call *call, const Admin__ProbeRequest *request)
{
    probe_change(call, request, STORE__PROBE_CHANGE__KIND__SWAP);
}

static void admin_probe_append(struct rpc_call *call, const Admin__ProbeRequest *request)
{
    probe_change(call, request, STORE__PROBE_CHANGE__KIND__APPEND);
}

static void admin_probe_add(struct rpc_call *call, const Admin__ProbeRequest *request)
{
    probe_change(call, request, STORE__PROBE_CHANGE__KIND__ADD);
}

static void admin_probe_remove(struct rpc_call *call, const Admin__ProbeRequest *request)
{
    probe_change(call, request, STORE__PROBE_CHANGE__KIND__REMOVE);
}

/* ---- Reading ---------------------------------------------------------------------------- */

/* Completes a read call. rc is the result of the read. */
static void probe_reply(struct rpc_call *call, int rc, const Admin__ProbeState *state)
{
    if (rc < 0)
        rpc_call_fail(call, rpc_status_of_err(rc), NULL, "the store cannot be read: %s",
                      err_name(rc));
    else
        rpc_call_finish(call, &state->base);
}

static void admin_probe_get(struct rpc_call *call, const Admin__ProbeRequest *request)
{
    Admin__ProbeState state = ADMIN__PROBE_STATE__INIT;
    CLEANUP(strbuf_done) struct strbuf value = {0};
    if (!probe_is_on(call))
        return;
    const int rc = read_probe_register(services_context_view(call), request->key, &value);
    state.value = (ProtobufCBinaryData){.len = value.size, .data = (uint8_t *)value.data};
    probe_reply(call, rc, &state);
}

static void admin_probe_count(struct rpc_call *call, const Admin__ProbeRequest *request)
{
    Admin__ProbeState state = ADMIN__PROBE_STATE__INIT;
    if (!probe_is_on(call))
        return;
    const int rc = read_probe_counter(services_context_view(call), request->key, &state.number);
    probe_reply(call, rc, &state);
}

struct probe_listing {
    struct arena *arena;
    Admin__ProbeState state;
};

static void probe_list_add(struct span value, void *arg)
{
    struct probe_listing *list = arg;
    if (list->state.n_values == APPLY_PROBE_LIST_MAX)
        return;
    const struct span copy = arena_copy(list->arena, value);
    list->state.values[list->state.n_values++] =
        (ProtobufCBinaryData){.len = copy.size, .data = UNCONST(copy.ptr)};
}

static void admin_probe_list(struct rpc_call *call, const Admin__ProbeRequest *request)
{
    struct probe_listing list = {.arena = &call->arena, .state = ADMIN__PROBE_STATE__INIT};
    if (!probe_is_on(call))
        return;
    list.state.values =
        arena_zeroed(&call->arena, APPLY_PROBE_LIST_MAX * sizeof(*list.state.values));
    const int rc =
        read_probe_list(services_context_view(call), request->key, probe_list_add, &list);
    list.state.number = list.state.n_values;
    probe_reply(call, rc, &list.state);
}

/* ---- The module -------------------------------------------------------------------------- */

/* These methods need no role, because benchmark tools present no client certificate. */
static const struct rpc_method admin_probe_methods[] = {
    ADMIN_METHOD(ProbeService_Put, ANYONE, admin_probe_put),
    ADMIN_METHOD(ProbeService_Swap, ANYONE, admin_probe_swap),
    ADMIN_METHOD_WITH(ProbeService_Get, ANYONE, admin_probe_get, .is_consistent = true),
    ADMIN_METHOD(ProbeService_Append, ANYONE, admin_probe_append),
    ADMIN_METHOD_WITH(ProbeService_List, ANYONE, admin_probe_list, .is_consistent = true),
    ADMIN_METHOD(ProbeService_Add, ANYONE, admin_probe_add),
    ADMIN_METHOD_WITH(ProbeService_Count, ANYONE, admin_probe_count, .is_consistent = true),
    ADMIN_METHOD(ProbeService_Remove, ANYONE, admin_probe_remove),
};

const struct services_module admin_probe_module = {SERVICES_METHODS(admin_probe_methods)};
