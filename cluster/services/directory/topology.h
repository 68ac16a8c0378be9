/* SPDX-License-Identifier: Apache-2.0 */
/* The nodes that serve clients, in Cisco's terms: the oldest is the publisher, the others are
 * subscribers. Witnesses and removed nodes are left out. Threads: any. */
#pragma once

#include "base/util/arena.h"
#include "cluster/ha/placement.h"
#include "replication/read/read_node.h"

struct topology_node {
    uint64_t id, joined_us;
    const char *name;
    const char *address; /* where clients reach it */
    const char *group;   /* its redundancy group, or "" */
    bool is_down;
    bool is_closed; /* topology_is_closed() */
};

struct topology {
    struct topology_node nodes[PLACEMENT_NODES_MAX]; /* the publisher first */
    size_t count;
};

/* Texts live in the arena. Returns 0 or a store error. */
int topology_read(const struct statedb_view *view, struct arena *arena,
                  struct topology *ret_topology);

/* NULL if there is none. */
const struct topology_node *topology_find(const struct topology *topology, uint64_t id);

/* Whether no client should be sent to a node: it is down, or it is drained and refuses clients
 * (cluster/ha/admission.h). */
bool topology_is_closed(const Store__NodeRow *row);
