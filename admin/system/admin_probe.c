/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/system/admin_probe.h"

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "presenced/admin/v1/probe.pb-c.h"
#include "replication/apply/apply_probe.h"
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
    if (state.is_refused && strcmp(result->reason, "other-value") != 0) {
        rpc_call_fail(call, RPC_STATUS_RESOURCE_EXHAUSTED, "remove some probes",
                      "probe limit reached: %s", result->reason);
        return;
    }
    state.value = result->value;
    state.number = result->number;
    rpc_call_finish(call, &state.base);
}

static void probe_change(struct rpc_call *call, const ProtobufCMessage *request,
                         Store__ProbeChange__Kind kind)
{
    const Admin__ProbeRequest *ask = (const void *)request;
    const size_t value_max = kind == STORE__PROBE_CHANGE__KIND__APPEND ? APPLY_PROBE_ITEM_MAX
                                                                       : APPLY_PROBE_VALUE_MAX;
    Store__ProbeChange body = STORE__PROBE_CHANGE__INIT;
    if (!probe_is_on(call))
        return;
    if (!ask->key[0] || strlen(ask->key) > APPLY_PROBE_KEY_MAX || ask->value.len > value_max ||
        ask->expected.len > APPLY_PROBE_VALUE_MAX) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL,
                      "a key has 1 to %d bytes, and this value at most %zu",
                      APPLY_PROBE_KEY_MAX, value_max);
        return;
    }
    body.kind = kind;
    body.key = ask->key;
    body.value = ask->value;
    body.expected = ask->expected;
    body.amount = ask->amount;
    services_propose(call, STORE_COMMAND(PROBE_CHANGE, probe_change, &body), probe_changed);
}

void admin_probe_put(struct rpc_call *call, const ProtobufCMessage *request)
{
    probe_change(call, request, STORE__PROBE_CHANGE__KIND__PUT);
}

void admin_probe_swap(struct rpc_call *call, const ProtobufCMessage *request)
{
    probe_change(call, request, STORE__PROBE_CHANGE__KIND__SWAP);
}

void admin_probe_append(struct rpc_call *call, const ProtobufCMessage *request)
{
    probe_change(call, request, STORE__PROBE_CHANGE__KIND__APPEND);
}

void admin_probe_add(struct rpc_call *call, const ProtobufCMessage *request)
{
    probe_change(call, request, STORE__PROBE_CHANGE__KIND__ADD);
}

void admin_probe_remove(struct rpc_call *call, const ProtobufCMessage *request)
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

void admin_probe_get(struct rpc_call *call, const ProtobufCMessage *request)
{
    const Admin__ProbeRequest *ask = (const void *)request;
    Admin__ProbeState state = ADMIN__PROBE_STATE__INIT;
    CLEANUP(strbuf_done) struct strbuf value = {0};
    if (!probe_is_on(call))
        return;
    const int rc = read_probe_register(services_context_view(call), ask->key, &value);
    state.value = (ProtobufCBinaryData){.len = value.size, .data = (uint8_t *)value.data};
    probe_reply(call, rc, &state);
}

void admin_probe_count(struct rpc_call *call, const ProtobufCMessage *request)
{
    const Admin__ProbeRequest *ask = (const void *)request;
    Admin__ProbeState state = ADMIN__PROBE_STATE__INIT;
    if (!probe_is_on(call))
        return;
    const int rc = read_probe_counter(services_context_view(call), ask->key, &state.number);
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

void admin_probe_list(struct rpc_call *call, const ProtobufCMessage *request)
{
    const Admin__ProbeRequest *ask = (const void *)request;
    struct probe_listing list = {.arena = &call->arena, .state = ADMIN__PROBE_STATE__INIT};
    if (!probe_is_on(call))
        return;
    list.state.values =
        arena_zeroed(&call->arena, APPLY_PROBE_LIST_MAX * sizeof(*list.state.values));
    const int rc =
        read_probe_list(services_context_view(call), ask->key, probe_list_add, &list);
    list.state.number = list.state.n_values;
    probe_reply(call, rc, &list.state);
}
