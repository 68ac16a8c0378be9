/* SPDX-License-Identifier: Apache-2.0 */
/* Node status: ClusterService.GetStatus, which any node can answer, and the report that this
 * node sends to the others. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "cluster/services/core/services_module.h"
#include "presenced/admin/v1/admin.pb-c.h"
#include "proto/rpc/rpc_call.h"

struct services_context;
struct admin_hooks;
struct cluster_node;
struct cluster_report;
struct replica;

extern const struct services_module admin_status_module;

/* Builds the handler's response, in the arena. */
Admin__ClusterStatus *admin_status_describe(const struct services_context *services,
                                            struct arena *arena);

/* Describes a deferred upgrade, in the arena; NULL if there is none. */
Admin__ClusterNote *admin_status_deferral(const struct services_context *services,
                                          struct arena *arena);

/* All nodes as this node knows them, sorted by name. Its own row is current. */
struct admin_status_nodes {
    const struct cluster_node *nodes; /* in the call's arena */
    size_t count;                     /* >= 1 */
    uint64_t leader_id;               /* 0: no leader */
    bool is_joined;                   /* this node belongs to a cluster */
    bool is_initialised;              /* and has its data */
};
void admin_status_collect(struct rpc_call *call, struct admin_status_nodes *ret_nodes);
void admin_status_collect_nodes(const struct services_context *services, struct arena *arena,
                                struct admin_status_nodes *ret_nodes);

/* Adds this node's session counts and any reasons for degraded service to its report. The first
 * reason is the one to act on. For cluster_config.look; any thread. */
void admin_status_look(const struct admin_hooks *hooks, struct replica *replica,
                       struct cluster_report *report);
