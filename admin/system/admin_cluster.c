/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/system/admin_cluster.h"

#include "admin/core/admin_hooks.h"
#include "admin/system/admin_status.h"
#include "base/sys/entropy.h"
#include "base/sys/log.h"
#include "cluster/cluster.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/core/services_wait.h"
#include "cluster/services/directory/directory_account.h"
#include "presenced/admin/v1/admin.rpc.h"
#include "proto/auth/address.h"
#include "proto/rpc/rpc_message.h"
#include "replication/raft/command.h"
#include "replication/replica.h"

struct cluster_init {
    uint8_t id[ADMIN_CLUSTER_ID_SIZE];
    struct address_part domain;
};

void admin_cluster_begun(const struct rpc_call *call, const char *domain)
{
    const struct admin_hooks *hooks = services_context_of(call)->hooks;
    if (hooks->cluster_initialised)
        hooks->cluster_initialised(domain, hooks->arg);
}

static void cluster_initialised(struct rpc_call *call, const Store__Result *result)
{
    const struct services_context *services = services_context_of(call);
    struct cluster_init *init = call->user;
    if (result->outcome != STORE__RESULT__OUTCOME__DONE) {
        const char *domain = directory_account_domain(call);
        rpc_call_fail(call, RPC_STATUS_ALREADY_EXISTS, "presencectl cluster status",
                      "the cluster is already initialised for %s",
                      domain ? domain : "another domain");
        return;
    }
    log_info("admin: cluster initialised", LOG_STR("domain", init->domain.bytes));
    admin_cluster_begun(call, init->domain.bytes);

    Admin__ClusterInitResponse answer = ADMIN__CLUSTER_INIT_RESPONSE__INIT;
    answer.cluster_id = (ProtobufCBinaryData){.len = sizeof(init->id), .data = init->id};
    answer.domain = init->domain.bytes;
    answer.node_name = UNCONST(services->node->name);
    rpc_call_finish(call, &answer.base);
}

/* Fails the call if this node has joined a cluster but has no data yet: it must not bootstrap a
 * second one. */
static bool cluster_is_joined(struct rpc_call *call)
{
    struct admin_status_nodes all;
    admin_status_collect(call, &all);
    if (!all.is_joined)
        return false;
    rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, "presencectl cluster status",
                  "this node has joined a cluster and is waiting for its data");
    return true;
}

static Store__NodeData *cluster_first_node(struct rpc_call *call)
{
    const struct services_context *services = services_context_of(call);
    const char **addresses =
        arena_zeroed(&call->arena, NODE_CONFIG_ADDRESSES_MAX * sizeof(*addresses));
    Store__NodeData *data = RPC_MESSAGE_NEW(&call->arena, store__node_data);
    data->n_addresses = node_config_link_addresses(services->node, addresses);
    data->addresses = UNCONST(addresses);
    data->port = services->cluster ? cluster_port(services->cluster)
                                   : services->node->listeners.link.port;
    data->version = UNCONST(services->version);
    return data;
}

const Store__Command *admin_cluster_founding(struct rpc_call *call, const uint8_t *cluster_id,
                                             const char *domain)
{
    const struct services_context *services = services_context_of(call);
    Store__ClusterInit *body = RPC_MESSAGE_NEW(&call->arena, store__cluster_init);
    Store__Command *command = RPC_MESSAGE_NEW(&call->arena, store__command);
    struct replica_status status;
    replica_status(services->replica, &status);
    body->cluster_id =
        (ProtobufCBinaryData){.len = ADMIN_CLUSTER_ID_SIZE, .data = UNCONST(cluster_id)};
    body->domain = UNCONST(domain);
    body->node_id = status.node_id;
    body->node_name = UNCONST(services->node->name);
    body->node = cluster_first_node(call);
    *command = *STORE_COMMAND(CLUSTER_INIT, cluster_init, body);
    return command;
}

static bool cluster_propose(struct rpc_call *call)
{
    struct cluster_init *init = call->user;
    struct replica_status status;
    replica_status(services_context_of(call)->replica, &status);
    if (!status.is_ready)
        return false;
    services_propose(call, admin_cluster_founding(call, init->id, init->domain.bytes),
                     cluster_initialised);
    return true;
}

bool admin_cluster_may_begin(struct rpc_call *call, struct span domain)
{
    const struct services_context *services = services_context_of(call);
    const char *wanted = services->node->domain;
    if (wanted[0] && !span_is(domain, wanted)) {
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION,
                      "use that domain, or change node.yaml", "node.yaml sets the domain %s",
                      wanted);
        return false;
    }
    if (services_context_is_initialised(services))
        return true;
    if (cluster_is_joined(call))
        return false;
    const enum cluster_hold hold = cluster_join_hold_formation(services->cluster);
    if (hold == CLUSTER_HOLD_TOO_EARLY)
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, "try again in a moment",
                      "this node is still asking its seeds whether they have a cluster");
    else if (hold == CLUSTER_HOLD_REFUSED)
        rpc_call_fail(
            call, RPC_STATUS_FAILED_PRECONDITION,
            "see presencectl cluster status; to replace that cluster, stop its nodes first",
            "a seed already belongs to a cluster, and this would create a second one");
    return hold == CLUSTER_HOLD_GRANTED;
}

static void admin_cluster_initialize(struct rpc_call *call,
                                     const Admin__ClusterInitRequest *request)
{
    struct cluster_init *init = arena_zeroed(&call->arena, sizeof(*init));
    struct span domain;
    if (address_domain(span_text(request->domain), &init->domain, &domain) < 0) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, "give a domain such as example.com",
                      "invalid domain");
        return;
    }
    if (!admin_cluster_may_begin(call, domain))
        return;
    entropy_fill(init->id, sizeof(init->id));
    call->user = init;
    /* The Raft log is created only now, so that until this point the node could still join a
     * cluster. */
    replica_found(services_context_of(call)->replica);
    services_wait_start(call, cluster_propose, "the store does not accept changes");
}

static const struct rpc_method admin_cluster_methods[] = {
    ADMIN_METHOD(ClusterService_Initialize, ADMIN, admin_cluster_initialize),
};

const struct services_module admin_cluster_module = {SERVICES_METHODS(admin_cluster_methods)};
