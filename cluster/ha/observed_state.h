/* SPDX-License-Identifier: Apache-2.0 */
/* Node states without a quorum. The states in the log cannot change then, so a node replaces
 * them by what it observes: unreachable nodes are down, and it serves their users. Pure. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "cluster/ha/cluster_status.h"

struct placement;

enum { OBSERVED_STATE_SILENT_MS = 5000 }; /* several missed reports */

/* Whether the node is this one, or is linked and sends heartbeats. */
bool observed_state_answers(const struct cluster_node *node);

/* For a node that knows no leader: if at most half of the voters answer, sets has_no_quorum and
 * replaces the states. previous: the last result, for the times of the states; may be NULL. */
void observed_state_apply(struct cluster_nodes *nodes, const struct cluster_nodes *previous,
                          uint64_t now_us);

/* The node, if its state is an observed one; otherwise NULL. nodes may be NULL. */
const struct cluster_node *observed_state_find(const struct cluster_nodes *nodes, uint64_t id);

/* Copies the observed states into a placement that was read from the store. */
void observed_state_place(const struct cluster_nodes *nodes, struct placement *placement);
