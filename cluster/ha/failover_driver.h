/* SPDX-License-Identifier: Apache-2.0 */
/* The failover states of all nodes (failover.h). The leader recomputes them at each check and
 * logs the changes; every node shows the logged states.
 *
 * Plain data of the cluster thread; zeroed is ready. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "cluster/ha/liveness.h"

struct cluster_nodes;
struct liveness;
struct metric;
struct node_view;
struct replica;
struct replica_group;

struct failover_driver_shown {
    uint64_t id;
    int state;
    struct metric *metric;
};

struct failover_driver {
    struct failover_driver_shown shown[LIVENESS_NODES_MAX];
    size_t count;
};

void failover_driver_look(const struct node_view *view, const struct liveness *liveness,
                          const struct replica_group *group, struct replica *replica,
                          uint64_t now_ms, uint64_t now_us);

/* For /metrics: one gauge per node and state, 1 for the current state. */
void failover_driver_show(struct failover_driver *s, const struct cluster_nodes *nodes);
