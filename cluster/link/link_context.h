/* SPDX-License-Identifier: Apache-2.0 */
/* The context of the RPC handlers on port 7500.
 *
 * Threads: the cluster thread. */
#pragma once

#include "cluster/link/cluster_types.h"
#include "proto/rpc/rpc_call.h"

struct cluster_report;
struct file_service;
struct formation;
struct link_forward;
struct links;
struct loop;
struct node_view;
struct replica;
struct replica_group;

/* All borrowed. */
struct link_context {
    struct loop *loop;
    struct replica *replica;
    struct links **links;
    struct file_service *files;
    struct link_forward *forward;
    struct formation *formation;
    const struct replica_group *group;   /* as of the last check */
    const struct cluster_report *report; /* this node's latest */
    const struct node_view *view;
    const char *kind; /* of this node; may be NULL */
    struct cluster_limits limits;
};

static inline const struct link_context *link_context_of(const struct rpc_call *call)
{
    return call->host->context;
}
