/* SPDX-License-Identifier: Apache-2.0 */
/* Node states without a quorum. The states in the log cannot change then, so a node replaces
 * them by what it observes: unreachable nodes are down, and it serves their users. Pure. */
#pragma once

#include <stdint.h>

#include "cluster/ha/cluster_status.h"

struct placement;

enum {
    OBSERVED_STATE_SILENT_MS = 5000, /* several missed reports */
    OBSERVED_STATE_START_MS = 3000,  /* after its start, a node waits for all others */
    OBSERVED_STATE_LINK_MS = 10000,  /* and this long for those whose link has not failed */
};

/* Whether the node is this one, or is linked and sends heartbeats. A node that has released its
 * clients and cannot vote does not count. */
bool observed_state_answers(const struct cluster_node *node);

/* Sets is_awaited. up_ms: the time since this node opened its links. */
void observed_state_await(struct cluster_nodes *nodes, uint64_t up_ms);

/* For a node that knows no leader: whether at most half of the voters answer or are awaited,
 * and no node that answers follows a leader. */
bool observed_state_lacks_quorum(const struct cluster_node *nodes, size_t count);

/* If so, sets has_no_quorum and
 * replaces the states. previous: the last result, for the times of the states; may be NULL. */
void observed_state_apply(struct cluster_nodes *nodes, const struct cluster_nodes *previous,
                          uint64_t now_us);

/* The node, if its state is an observed one; otherwise NULL. nodes may be NULL. */
const struct cluster_node *observed_state_find(const struct cluster_nodes *nodes, uint64_t id);

/* Copies the observed states into a placement that was read from the store. A node that
 * releases its clients cannot rely on its store, so there only the nodes that can serve count
 * as serving. */
void observed_state_place(const struct cluster_nodes *nodes, struct placement *placement);
