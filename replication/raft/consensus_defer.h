/* SPDX-License-Identifier: Apache-2.0 */
/* Deferred replication: only a quorum syncs an entry before it commits.
 *
 * The leader chooses the voters that acknowledged first, just enough for a quorum. It holds new
 * entries back from the other members until they are committed, and then sends entries and
 * commit index in one message, marked as deferrable. Such a follower applies the entries at
 * once, and writes and acknowledges them later, many together. It gets one message for each
 * commit instead of two, and its clients wait no longer.
 *
 * To Raft this is only a slow network and a slow disk, so safety is unaffected. If the commit
 * index stalls for CONSENSUS_DEFER_STALL_MS, all members get the entries, and the leader
 * chooses again. Nothing is held back while membership or leadership changes.
 *
 * Private to consensus*.c. */
#pragma once

#include "replication/raft/consensus_core.h"

enum {
    CONSENSUS_DEFER_STALL_MS = 20,
    CONSENSUS_DEFER_CHOICE_MS = 1000, /* interval for choosing the fastest voters */
};

/* Leader: sends or holds an AppendEntries message of the core. */
int consensus_defer_append(struct consensus *c, uint64_t to,
                           const struct raft_append_entries *in);

/* Leader, at the end of each step: sends what is due, and chooses the quorum. */
int consensus_defer_conclude(struct consensus *c, bool has_committed);

/* The deadline for sending held entries; UINT64_MAX: none are held. */
uint64_t consensus_defer_wake_ms(const struct consensus *c);

/* Follower: call after the core has processed a deferrable message. */
void consensus_defer_received(struct consensus *c, const struct consensus_message *in);
