/* SPDX-License-Identifier: Apache-2.0 */
/* Validates the log that a Raft core starts from. Part of consensus.c; pure. */
#pragma once

#include "replication/raft/consensus.h"

struct raft_trail;

/* Returns 0, or ERR_CORRUPT for a gap between snapshot and log, decreasing terms, a first entry
 * that is not a membership, or a state ahead of the log. */
int consensus_boot_check(const struct consensus_boot *b);

/* The membership in force, and the position in entries of the last one that is known to be
 * committed (entry_count: none). */
void consensus_boot_membership(const struct consensus_boot *b, struct membership *ret_members,
                               size_t *ret_committed);

/* Puts the boot image's older entries before those that libraft was started with. Its start
 * event would need memory for each entry, although it keeps only one record for each term. */
void consensus_boot_add_older(const struct consensus_boot *b, struct raft_trail *trail);
