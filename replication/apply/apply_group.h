/* SPDX-License-Identifier: Apache-2.0 */
/* High availability state: redundancy groups, administrators' orders for nodes, the node states
 * that the leader observes (cluster/ha/failover.h) and their recent changes. store.proto lists
 * each command's refusals and reason codes. */
#pragma once

#include "presenced/store/v1/store.pb-c.h"

struct apply;

enum {
    APPLY_GROUP_NODES_MAX = 2,
    APPLY_GROUP_NAME_MAX = 128,
    APPLY_GROUP_EVENTS_MAX = 500, /* retained events */
};

/* Applies GroupPut, GroupRemove, NodeOrder or NodeStates. */
void apply_group_command(struct apply *a, const Store__Command *c);

/* Puts a node in the place of another one in its group. */
void apply_group_replace(struct apply *a, uint64_t former_id, uint64_t node_id);

/* Removes a node that left the cluster from its group; deletes the group if it is empty. */
void apply_group_forget(struct apply *a, uint64_t node_id);
