/* SPDX-License-Identifier: Apache-2.0 */
/* Route selection for live messages: the direct link, or, while that is down, a relay whose
 * reports say that it reaches the target. At most one relay.
 *
 * Pure data of the cluster thread; zeroed is ready. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "cluster/link/cluster_types.h"

/* A working relay is replaced by the direct link only after that has been up this long, because
 * each route change resends the full state. */
enum { LIVE_ROUTE_STEADY_MS = 3000 };

struct live_route_node {
    uint64_t id;
    bool is_up;     /* our link to it */
    bool is_failed; /* the link went down or could not connect */
    uint64_t since_ms;
    uint64_t reached[CLUSTER_NODES_MAX];
    size_t reached_count;
};

struct live_route {
    struct live_route_node nodes[CLUSTER_NODES_MAX];
    size_t count;
};

/* Records the state of our link to a node. Nodes beyond CLUSTER_NODES_MAX are ignored. */
void live_route_set_link(struct live_route *r, uint64_t node, bool is_up, uint64_t now_ms);

/* Records which nodes a node reports links to. */
void live_route_set_reached(struct live_route *r, uint64_t node, const uint64_t *reached,
                            size_t count);
void live_route_forget(struct live_route *r, uint64_t node);

/* Whether messages get to the target over `via`, which may be the target itself. */
bool live_route_leads(const struct live_route *r, uint64_t via, uint64_t target);

/* Returns the next hop: the target; a relay, once our own link has failed; or 0. present: the
 * current working route, or 0. failed: a relay that delivered nothing; others are tried
 * first. */
uint64_t live_route_choose(const struct live_route *r, uint64_t target, uint64_t present,
                           uint64_t failed, uint64_t now_ms);
