/* SPDX-License-Identifier: Apache-2.0 */
/* Queues the data of a user who moves to a peer cluster (apply_move.h). The functions advance
 * the cursors in the move's row, which the caller stores. */
#pragma once

#include "replication/apply/apply.h"

struct apply_move_send {
    struct apply *apply;
    char *user;
    Store__PeerMoveRow *row;
    size_t size_max, size; /* bytes that this step may queue, and has queued */
};

void apply_move_send_offer(struct apply_move_send *m);

/* One step of the archive and the inbox, in their order. Returns whether none is left. */
bool apply_move_send_messages(struct apply_move_send *m);

/* The account, preferences, roster and block list. Returns the ACCOUNT part. */
Peering__MovePart *apply_move_send_account(struct apply_move_send *m,
                                           const Store__UserRow *account);

/* Whether the user's privacy lists, or a PEP item, are too large for a peer's queue. */
bool apply_move_send_has_large_item(struct apply *a, struct span user);

/* One step of the PEP items, and END after the last. Without a move ID all of them, and all
 * messages too. */
void apply_move_send_rest(struct apply_move_send *m);

/* Also repeats it. */
void apply_move_send_end(struct apply_move_send *m);
