/* SPDX-License-Identifier: Apache-2.0 */
/* Validates the log that a Raft core starts from, and starts it. Part of consensus.c. */
#pragma once

#include "replication/raft/consensus.h"

/* Returns 0, or ERR_CORRUPT for a gap between snapshot and log, decreasing terms, a first entry
 * that is not a membership, or a state ahead of the log. */
int consensus_boot_check(const struct consensus_boot *b);

/* The membership in force, and the position in entries of the last one that is known to be
 * committed (entry_count: none). */
void consensus_boot_membership(const struct consensus_boot *b, struct membership *ret_members,
                               size_t *ret_committed);

struct raft_event;
struct raft_snapshot_metadata;

/* Fills libraft's start event. is_sole: this node is the only voter. */
void consensus_boot_prepare(struct consensus *c, const struct consensus_boot *b, bool is_sole,
                            struct raft_snapshot_metadata *metadata, struct raft_event *event);

/* After that event has succeeded. If it fails, libraft has freed its entries. */
void consensus_boot_finish(struct consensus *c, const struct consensus_boot *b,
                           struct raft_event *event);
