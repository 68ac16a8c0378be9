/* SPDX-License-Identifier: Apache-2.0 */
/* Paces the old entries for a member that is catching up.
 *
 * The core sends thousands of entries in one step, and more as soon as they are acknowledged.
 * Reading and encoding them would delay everything else on the replication thread. So they are
 * kept as a range of indexes, which the core considers sent, and leave in small batches with a
 * pause after each. To Raft this is only a slow network.
 *
 * Private to consensus*.c. Leader only. */
#pragma once

#include "replication/raft/consensus_core.h"

enum {
    CONSENSUS_BACKLOG_ENTRIES_MAX = 512,    /* per batch */
    CONSENSUS_BACKLOG_SIZE_MAX = 256 << 10, /* payload bytes; one entry always fits */
    CONSENSUS_BACKLOG_PAUSE_MS = 4,
};

/* Whether this AppendEntries message of the core is for consensus_backlog_add(). */
bool consensus_backlog_concerns(const struct consensus *c,
                                const struct consensus_core_follower *f,
                                const struct raft_append_entries *in);
int consensus_backlog_add(struct consensus *c, struct consensus_core_follower *f,
                          const struct raft_append_entries *in);

/* At the end of each step: sends the batches that are due. */
int consensus_backlog_conclude(struct consensus *c);

/* When the next batch is due; UINT64_MAX: none. */
uint64_t consensus_backlog_wake_ms(const struct consensus *c);
