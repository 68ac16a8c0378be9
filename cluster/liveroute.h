/* SPDX-License-Identifier: Apache-2.0 */
/* Live route: which way live messages take to a node: our link to it, or, while that is down,
 * the link to a third node that reaches it, as its reports say. Never over more than one.
 *
 * Pure data of the cluster's thread; zeroed is ready. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster/cluster_types.h"

/* A way over a third node that works is left for a link only when that has been up for so long:
 * each change makes everything be said again. */
enum { LIVEROUTE_STEADY_MS = 3000 };

struct liveroute_node {
    uint64_t id;
    bool is_up;     /* our link to it */
    bool is_failed; /* it went down, or could not be made */
    uint64_t since_ms;
    uint64_t reached[CLUSTER_NODES_MAX];
    size_t reached_count;
};

struct liveroute {
    struct liveroute_node nodes[CLUSTER_NODES_MAX];
    size_t count;
};

/* What becomes of our link to a node. More than CLUSTER_NODES_MAX nodes are not seen. */
void liveroute_set_link(struct liveroute *r, uint64_t node, bool is_up, uint64_t now_ms);

/* What a node says whom it has links to. */
void liveroute_set_reached(struct liveroute *r, uint64_t node, const uint64_t *reached,
                           size_t count);
void liveroute_forget(struct liveroute *r, uint64_t node);

/* Whether messages get to the target over `via`, which may be the target itself. */
bool liveroute_leads(const struct liveroute *r, uint64_t via, uint64_t target);

/* The way to take: the target itself; a third node, once our own link has failed; or 0.
 * present: the way that is taken now and works, or 0. failed: a third node that did not get
 * anything there; the others are tried first. */
uint64_t liveroute_choose(const struct liveroute *r, uint64_t target, uint64_t present,
                          uint64_t failed, uint64_t now_ms);
