/* SPDX-License-Identifier: Apache-2.0 */
/* The nodes that share replicated records, as one node sees them, and the choice of one of them
 * for a key by rendezvous hashing. Plain data. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/util/span.h"

enum { RECORD_PEERS_MAX = 64 };

struct record_peers_node {
    uint64_t id, epoch;
    bool is_reachable;
};

/* Zeroed, with `self` set, is ready. A node keeps its position in `nodes`. */
struct record_peers {
    struct record_peers_node self;
    struct record_peers_node nodes[RECORD_PEERS_MAX];
    size_t count;
};

/* The epoch of an unreachable node is ignored. */
void record_peers_update(struct record_peers *p, struct record_peers_node node);

/* One bit for each position: of the reachable nodes, or of one node. */
uint64_t record_peers_reachable(const struct record_peers *p);
uint64_t record_peers_bit(const struct record_peers *p, uint64_t id);

/* Whether that incarnation of a node was lost or has been succeeded. False if it is unknown. */
bool record_peers_has_failed(const struct record_peers *p, uint64_t id, uint64_t epoch);
bool record_peers_has_unreachable(const struct record_peers *p);

/* Whether this node ranks first for the key among the reachable nodes. */
bool record_peers_is_first(const struct record_peers *p, struct span key);
