/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/core/services_context.h"

#include "cluster/services/config/node_config.h"
#include "replication/read/read.h"
#include "replication/replica.h"

struct services_context *services_context_of(const struct rpc_call *call)
{
    return call->host->context;
}

const struct statedb_view *services_context_view(const struct rpc_call *call)
{
    return replica_view(services_context_of(call)->replica);
}

void services_context_hold(struct services_context *services)
{
    services->hold_count++;
}

void services_context_release(struct services_context *services)
{
    if (--services->hold_count == 0 && services->released)
        services->released(services);
}

bool services_context_is_initialised(const struct services_context *services)
{
    READ_OWNED Store__ClusterRow *row = NULL;
    return read_cluster(replica_view(services->replica), &row) == 1;
}

bool services_context_has_users(struct rpc_call *call)
{
    if (services_context_of(call)->node->role == NODE_CONFIG_FULL)
        return true;
    rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, "use another node",
                  "this node is a witness: it serves no users");
    return false;
}

bool services_context_has_directory(struct rpc_call *call)
{
    if (!services_context_has_users(call))
        return false;
    if (services_context_is_initialised(services_context_of(call)))
        return true;
    rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION,
                  "presencectl cluster init --domain DOMAIN", "the cluster is not initialised");
    return false;
}

struct span services_context_page_start(struct rpc_call *call, const char *token,
                                        const char *prefix)
{
    const size_t size = strlen(prefix);
    if (token[0] || size == 0)
        return span_text(token);
    char *key = arena_zeroed(&call->arena, size + 2);
    memcpy(key, prefix, size + 1);
    key[size - 1]--;
    key[size] = '\xff'; /* above every byte of UTF-8 */
    return span_of(key, size + 1);
}
