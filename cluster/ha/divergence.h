/* SPDX-License-Identifier: Apache-2.0 */
/* Finds a node whose state has diverged, by comparing the hashes that nodes report for the same
 * log entry (replication/state/state_check.h). */
#pragma once

#include <stddef.h>
#include <stdint.h>

struct node_view;
struct replica;
struct replica_group;

struct divergence_report {
    uint64_t node, index, hash;
    bool is_standby; /* is checked, but does not count towards a majority */
};

/* Returns true, with the entry and hash, if more than half of `voters` agree on a hash and
 * another node reports a different one. False if the reports agree, are too few or are for
 * different entries. */
bool divergence_find(const struct divergence_report *reports, size_t count, size_t voters,
                     uint64_t *ret_index, uint64_t *ret_hash);

/* On the leader: logs a detected divergence. judged_index is the state kept between calls,
 * initially 0. If the entry is lost, later reports trigger another. */
void divergence_look(uint64_t *judged_index, const struct node_view *view,
                     const struct replica_group *group, struct replica *replica);
