/* SPDX-License-Identifier: Apache-2.0 */
/* Cluster membership: nodes, the CA that signs their certificates, and join tokens.
 *
 * The node table is authoritative: a certificate identifies a node, and its row shows whether
 * it is still a member. The leader adjusts the Raft configuration to the table
 * (cluster/ha/voter_plan.h). store.proto lists each command's refusals and reason codes.
 *
 * Every change adds a NODE or AUTHORITY feed row, except for entries written before those rows
 * existed: an old log must replay to the same state. */
#pragma once

#include "presenced/store/v1/store.pb-c.h"

struct apply;

enum {
    APPLY_NODE_MAX = 7,          /* current nodes: five voters and two standbys */
    APPLY_NODE_TOKENS_MAX = 100, /* join tokens that have not expired */
};

/* Gets a node's row (or NULL); stores a changed row and adds a feed row. */
Store__NodeRow *apply_node_get(struct apply *a, uint64_t node_id);
void apply_node_change(struct apply *a, const Store__NodeRow *row);

/* Applies a command about the cluster, its nodes, join tokens or CA. */
void apply_node_command(struct apply *a, const Store__Command *c);
