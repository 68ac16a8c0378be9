/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/system/removal_guard.h"

#include <inttypes.h>

#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "cluster/cluster.h"
#include "cluster/services/backup/upload_census.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_task.h"
#include "cluster/transfer/file_remote.h"

#define GUARD_FORCE "; --force removes the node and loses them"

enum { GUARD_COPYING_MS = 10000 };

/* In the call's arena. */
struct removal_guard {
    struct upload_census census;
    size_t node;  /* the one to remove */
    size_t first; /* the first node that may hold a copy: a witness is not one */
    uint64_t waiting_count, failed_count; /* of its only copies */
    void (*passed)(struct rpc_call *call);
};

/* Has any other node copy a file. Returns 0 also if it has been deleted meanwhile. */
static int guard_copy(const struct removal_guard *g, const char *id)
{
    const struct upload_census *c = &g->census;
    struct file_service *files = cluster_files(c->services->cluster);
    CLEANUP(strbuf_done) struct strbuf bytes = {0};
    struct file_store_label label;
    int rc = upload_census_read(c, g->node, id, 0, &label, &bytes);
    if (rc < 0)
        return rc == ERR_NOT_FOUND ? 0 : rc;
    rc = ERR_CLOSED;
    for (size_t i = g->first; i < c->node_count && rc < 0 && rc != ERR_TIMEOUT; i++)
        if (i != g->node && !c->nodes[i].is_missing)
            rc = i == 0 ? file_remote_fetch(files, id)
                        : file_remote_copy(files, c->nodes[i].id, id, &label);
    return rc;
}

static void guard_copy_files(struct rpc_call *call)
{
    struct removal_guard *g = call->user;
    struct upload_census *c = &g->census;
    uint64_t copying_ms = 0;
    for (size_t i = 0; i < c->node_count; i++)
        c->nodes[i].listing = i == g->node ? FILE_STORE_LIST_ALL : FILE_STORE_LIST_UNDAMAGED;
    for (unsigned folder = 0; folder < FILE_STORE_FOLDERS; folder++) {
        upload_census_list(c, folder);
        for (size_t i = 0, count = 0; i < c->count; i += count) {
            count = upload_census_group(c, i);
            if (c->copies[i].node != g->node || c->copies[i + count - 1].node != g->node)
                continue;
            const uint64_t began_ms = monoclock_ms();
            const int rc =
                copying_ms < GUARD_COPYING_MS ? guard_copy(g, c->copies[i].id) : ERR_TIMEOUT;
            copying_ms += monoclock_ms() - began_ms;
            g->waiting_count += rc == ERR_TIMEOUT;
            g->failed_count += rc < 0 && rc != ERR_TIMEOUT;
        }
    }
    upload_census_done(c);
}

static void guard_decide(struct rpc_call *call)
{
    const struct removal_guard *g = call->user;
    const struct upload_census_node *node = &g->census.nodes[g->node];
    if (node->is_missing)
        rpc_call_fail(call, RPC_STATUS_ABORTED, "try again" GUARD_FORCE,
                      "%s does not list its uploaded files, which may have no other copy",
                      node->name);
    else if (g->waiting_count > 0)
        rpc_call_fail(call, RPC_STATUS_ABORTED, "try again to go on copying" GUARD_FORCE,
                      "%s still has the only copy of %" PRIu64 " uploaded files", node->name,
                      g->waiting_count + g->failed_count);
    else if (g->failed_count > 0)
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION,
                      "start the other nodes, and see `check disk`" GUARD_FORCE,
                      "%s has the only copy of %" PRIu64
                      " uploaded files that cannot be copied",
                      node->name, g->failed_count);
    else
        g->passed(call);
}

void removal_guard_check(struct rpc_call *call, const struct cluster_node *node,
                         void (*passed)(struct rpc_call *call))
{
    const struct services_context *services = services_context_of(call);
    if (node->is_witness || !(node->is_self || node->is_up)) {
        passed(call);
        return;
    }
    struct removal_guard *g = arena_zeroed(&call->arena, sizeof(*g));
    upload_census_init(&g->census, services);
    g->node = upload_census_find(&g->census, node->name);
    g->first = services->node->role == NODE_CONFIG_FULL ? 0 : 1;
    g->passed = passed;
    call->user = g;
    /* The applier refuses to remove an unknown node, and the last full one. */
    if (g->node == g->census.node_count || g->census.node_count - g->first == 1)
        passed(call);
    else if (node->report.spooled_count > 0)
        rpc_call_fail(call, RPC_STATUS_ABORTED,
                      "it commits them once it reaches the leader" GUARD_FORCE,
                      "%s has the only copy of %" PRIu64 " spooled messages", node->name,
                      (uint64_t)node->report.spooled_count);
    else
        services_task_run_for(call, guard_copy_files, guard_decide);
}
