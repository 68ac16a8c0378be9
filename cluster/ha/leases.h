/* SPDX-License-Identifier: Apache-2.0 */
/* Drives the failure detector (liveness.h) with node reports, link events and the node table.
 * On the leader it logs which nodes are down or up again.
 *
 * Plain data of the cluster thread; zeroed is ready. */
#pragma once

#include <stdint.h>

#include "cluster/ha/liveness.h"

struct cluster_nodes;
struct cluster_report;
struct links;
struct node_view;
struct replica;
struct replica_group;

struct leases {
    struct liveness liveness;
    uint64_t yielded_ms; /* when this node last stepped down because it was unhealthy */
};

/* Adds the nodes found dead to this node's report, and marks it not ready while this node is
 * considered down or lags in applying. Then records the report. */
void leases_report(struct leases *l, const struct node_view *view, const struct links *links,
                   const struct replica_group *group, struct cluster_report *report,
                   uint64_t now_ms);

/* Records another node's report. Returns whether to run leases_look() at once. */
bool leases_received(struct leases *l, uint64_t from, const struct cluster_report *report,
                     uint64_t commit_index, uint64_t now_ms);

/* Records that our link to a node came up (rc 0), went down or failed. Returns the same. */
bool leases_link(struct leases *l, uint64_t peer, int rc);

/* On the leader: logs changes of node liveness. */
void leases_look(struct leases *l, const struct node_view *view, const struct links *links,
                 const struct replica_group *group, struct replica *replica, uint64_t now_ms);

/* Fills in each node's apply lag. */
void leases_show(const struct leases *l, struct cluster_nodes *nodes, uint64_t now_ms);
