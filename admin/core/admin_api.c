/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/core/admin_api.h"

#include "admin/core/node_config.h"
#include "replication/read/read.h"
#include "replication/replica.h"

struct admin_api *admin_api_of(const struct rpc_call *call)
{
    return call->host->context;
}

void admin_api_hold(struct admin_api *api)
{
    api->hold_count++;
}

void admin_api_release(struct admin_api *api)
{
    if (--api->hold_count == 0 && api->released)
        api->released(api);
}

bool admin_api_is_initialised(const struct admin_api *api)
{
    Store__ClusterRow *row = NULL;
    const bool is_there = read_cluster(replica_view(api->replica), &row) == 1;
    store__cluster_row__free_unpacked(row, NULL);
    return is_there;
}

bool admin_api_has_users(struct rpc_call *call)
{
    if (admin_api_of(call)->node->role == NODE_CONFIG_FULL)
        return true;
    rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, "use another node",
                  "this node is a witness: it serves no users");
    return false;
}

bool admin_api_has_directory(struct rpc_call *call)
{
    if (!admin_api_has_users(call))
        return false;
    if (admin_api_is_initialised(admin_api_of(call)))
        return true;
    rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION,
                  "presencectl cluster init --domain DOMAIN", "the cluster is not initialised");
    return false;
}

struct span admin_api_page_start(struct rpc_call *call, const char *token, const char *prefix)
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
