/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/system/admin_takeover.h"

#include <string.h>

#include "admin/system/admin_status.h"
#include "base/sys/log.h"
#include "base/util/cleanup.h"
#include "cluster/cluster.h"
#include "cluster/ha/observed_state.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/core/services_wait.h"
#include "presenced/admin/v1/admin.rpc.h"
#include "replication/replica.h"

#define TAKEOVER_START_HINT "start the other node; " SERVICES_PROPOSE_RECOVERY_HINT

static const struct {
    const char *text, *hint;
} takeover_refusals[] = {
    [PAIR_TAKEOVER_NO_PAIR] =
        {"only a node of a pair can take over",
         "start the nodes that are down; " SERVICES_PROPOSE_RECOVERY_HINT},
    [PAIR_TAKEOVER_NO_VOTE] =
        {"this node has handed over its vote, so its partner may have data that it lacks",
         TAKEOVER_START_HINT},
    [PAIR_TAKEOVER_NO_STATE] = {"this node has no complete, intact copy of the data",
                                TAKEOVER_START_HINT},
    [PAIR_TAKEOVER_OLD_LEVEL] = {"a takeover needs the new version on both nodes",
                                 TAKEOVER_START_HINT},
};

/* The call can be repeated after a takeover. After a handover it is refused. */
static bool takeover_is_over(struct rpc_call *call)
{
    const struct services_context *services = services_context_of(call);
    const enum pair_takeover answer = replica_pair_answer(services->replica);
    if (answer == PAIR_TAKEOVER_PENDING)
        return false;
    if (takeover_refusals[answer].text) {
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, takeover_refusals[answer].hint,
                      "%s", takeover_refusals[answer].text);
        return true;
    }
    CLEANUP(cluster_nodes_release)
    struct cluster_nodes *nodes = cluster_nodes(services->cluster);
    if (!nodes || !nodes->own.is_ready)
        return false;
    bool has_taken_over = answer == PAIR_TAKEOVER_BEGUN;
    for (size_t i = 0; i < nodes->count; i++) {
        if (nodes->nodes[i].is_voter != nodes->nodes[i].is_self)
            return false;
        has_taken_over |= nodes->nodes[i].is_replaceable;
    }
    if (!has_taken_over) {
        rpc_call_fail(
            call, RPC_STATUS_FAILED_PRECONDITION,
            "start the partner; if its disk is empty: presencectl node remove, then "
            "join it and add it to its group",
            "nothing was changed: this node already has the only vote, and full service");
        return true;
    }
    if (answer == PAIR_TAKEOVER_BEGUN)
        log_warn("admin: this node has taken over from its partner, and new data has one copy");
    Admin__TakeOverNodeResponse response = ADMIN__TAKE_OVER_NODE_RESPONSE__INIT;
    response.node_name = UNCONST(services->node->name);
    rpc_call_finish(call, &response.base);
    return true;
}

void admin_takeover_handle(struct rpc_call *call, const Admin__TakeOverNodeRequest *request)
{
    const struct cluster_node *partner = NULL;
    struct admin_status_nodes all;
    struct replica_status status;
    replica_status(services_context_of(call)->replica, &status);
    admin_status_collect(call, &all);
    for (size_t i = 0; i < all.count; i++)
        if (strcmp(all.nodes[i].name, request->name) == 0)
            partner = &all.nodes[i];
    if (!request->is_off) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL,
                      "is_off must confirm that the partner is off");
    } else if (!partner) {
        rpc_call_fail(call, RPC_STATUS_NOT_FOUND, "presencectl node list",
                      "the cluster has no node %.64s", request->name);
    } else if (partner->is_self) {
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, "name the node that is off",
                      "%s is this node", partner->name);
    } else if (partner->is_up && partner->silent_ms <= OBSERVED_STATE_SILENT_MS &&
               status.pair_wait != PAIR_WAIT_AHEAD) {
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION,
                      "only a node of a pair can take over, and its partner must be off",
                      "%s is running", partner->name);
    } else if (partner->is_awaited && status.pair_wait != PAIR_WAIT_AHEAD) {
        rpc_call_fail(call, RPC_STATUS_UNAVAILABLE, "try again in a moment",
                      "this node has just started, and still looks for %s", partner->name);
    } else {
        replica_pair_take_over(services_context_of(call)->replica);
        services_wait_start(call, takeover_is_over,
                            "the takeover has not finished; repeat the command");
    }
}
