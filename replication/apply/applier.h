/* SPDX-License-Identifier: Apache-2.0 */
/* Replicated state machine: applies one log entry. It is a pure function of the state, the
 * command and the leader's timestamp (no clock, randomness or logging), so all nodes compute
 * the same bytes and an old log replays to the same state.
 *
 * Exactly once: a proposer (node, epoch) numbers its proposals. Each result is stored until the
 * proposer releases it (oldest_unanswered); a repeated entry changes nothing and returns the
 * first result. Below that window the outcome is DUPLICATE, reason "already-applied". An epoch
 * older than the node's newest (NodeUp) is STALE. Node 0 means no proposer: its entries are not
 * tracked.
 *
 * A refusal is a result, not an error. Values of Result.reason for REFUSED:
 *
 *   blocked, blocked-by-sender, no-such-user, over-quota, remote-server-not-found,
 *   disabled, self, wrong-domain, has-domain, credentials-changed, expired, replayed,
 *   replaced, newer-session, node-unknown, node-known, node-taken, node-removed, last-node,
 *   name-taken, cluster-full, other-authority, token-unknown, token-expired, token-used,
 *   too-many-tokens; of rooms: apply_room.h.
 *
 * A command whose level some node does not support (command.h) is MALFORMED on all nodes.
 *
 * Threads: the one that owns the batch. */
#pragma once

#include <stdint.h>

#include "base/util/arena.h"
#include "presenced/store/v1/store.pb-c.h"
#include "replication/raft/command.h"

struct statedb_batch;

enum {
    APPLIER_INBOX_MAX = 10000,    /* rows per inbox; further messages are refused */
    APPLIER_FEED_KEPT = 200000,   /* log entries whose feed rows are kept */
    APPLIER_PENDING_MAX = 1000,   /* unanswered subscription requests to one user */
    APPLIER_IMPORT_MAX = 1000,    /* rows per UserImport */
    APPLIER_ENDED_KEPT_S = 600,   /* an ended session's row and marks */
    APPLIER_DEDUPE_KEPT_S = 4200, /* origin ids: the longest resume window + 10 min */
};

/* Whether a witness applies the command. A witness stores the log and votes, but keeps only the
 * cluster's own state (nodes, CA, tokens, settings), so its state hash is not comparable. */
bool applier_concerns_cluster(const Store__Command *command);

/* Applies the entry at index. A NULL command means it could not be parsed; the outcome is
 * MALFORMED. The result, with index and stamp set, points into the arena, the command and
 * constants, and is valid as long as they are. Returns 0; or ERR_STORAGE, ERR_CORRUPT or
 * ERR_FOREIGN (all other nodes support the command, this version does not), and the batch must
 * be abandoned. */
int applier_apply(struct statedb_batch *batch, uint64_t index,
                  const struct command_header *header, const Store__Command *command,
                  struct arena *arena, Store__Result *ret_result);
