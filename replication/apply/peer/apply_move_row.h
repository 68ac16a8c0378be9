/* SPDX-License-Identifier: Apache-2.0 */
/* The row of a user's last move, and the answers that both sides of a move queue. */
#pragma once

#include "replication/apply/apply.h"

#define APPLY_MOVE_ROW_PART(name)  PEERING__MOVE_PART__KIND__##name
#define APPLY_MOVE_ROW_STATE(name) STORE__PEER_MOVE_ROW__STATE__##name

Store__PeerMoveRow *apply_move_row_get(struct apply *a, struct span user); /* or NULL */
void apply_move_row_put(struct apply *a, struct span user, const Store__PeerMoveRow *row);
void apply_move_row_delete(struct apply *a, struct span user);

/* Changes the state, and stores the row. */
void apply_move_row_set(struct apply *a, const char *user, Store__PeerMoveRow *row,
                        Store__PeerMoveRow__State state, const char *reason);

/* Queues a part without data. */
void apply_move_row_signal(struct apply *a, uint64_t peer, const char *user, uint64_t move_id,
                           Peering__MovePart__Kind kind, const char *reason);

/* The move waits for the answer to the part that was just queued. The caller stores the row. */
void apply_move_row_await(struct apply *a, Store__PeerMoveRow *row);

/* Call when an account is renamed, before its messages are erased, and before it is removed. */
void apply_move_row_renamed(struct apply *a, struct span from, struct span to);
void apply_move_row_erased(struct apply *a, struct span user);
void apply_move_row_account_removed(struct apply *a, struct span user);

/* The user's directory entry, or NULL. */
Store__ObjectRow *apply_move_row_entry(struct apply *a, const char *user);
