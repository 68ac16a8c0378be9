/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the moves of users between peer clusters (apply_move.h). read_peer.h has the keys.
 *
 * Threads: any. */
#pragma once

#include "replication/read/read_peer.h"

/* Both are borrowed. Returns false to stop. */
typedef bool (*read_move_fn)(struct span user, const Store__PeerMoveRow *row, void *arg);

/* The last move of each user after one (empty: from the first). */
void read_move_all(const struct statedb_view *view, struct span after, read_move_fn each,
                   void *arg);
/* The same for the pending moves to and from a peer. Level 3. */
void read_move_pending(const struct statedb_view *view, uint64_t peer, struct span after,
                       read_move_fn each, void *arg);

/* Whether the move, to or from a peer, has not ended. */
bool read_move_is_pending(const Store__PeerMoveRow *row);
/* Whether the account was moved to a peer, and no cluster is home to its ID any more. */
bool read_move_is_lost(const struct statedb_view *view, struct span user,
                       const Store__PeerMoveRow *row);

/* Whether the account here is only kept until the peer confirms the move. It may not change. */
bool read_move_is_sent(const struct statedb_view *view, struct span user);

/* The address under which a peer lists an account's ID, or NULL. */
char *read_move_find_account(const struct statedb_view *view, uint64_t peer, const char *id,
                             struct arena *arena);

/* The peer that a user has moved to from here, and is at home at; or 0. Level 3. */
uint64_t read_move_destination(const struct statedb_view *view, struct span user,
                               struct arena *arena);

/* What a pending move waits for, as the object of "waits for"; otherwise "". */
char *read_move_waits_for(const struct statedb_view *view, const Store__PeerMoveRow *row,
                          struct arena *arena);
