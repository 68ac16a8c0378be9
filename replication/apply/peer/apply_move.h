/* SPDX-License-Identifier: Apache-2.0 */
/* Moves a user to a peer cluster.
 *
 * The home cluster offers the user. When the peer accepts, one log entry puts the account and
 * all its data into the queue, removes them here and makes the peer the user's home. The data
 * is thus always in one of two replicated stores, and later messages queue up behind it. The
 * rosters and archives of contacts stay as they are. */
#pragma once

#include "replication/apply/apply.h"

void apply_move_offer(struct apply *a, uint64_t peer, char *user);

/* A part from the peer a->peer. */
void apply_move_receive(struct apply *a, const Peering__MovePart *part);

/* Whether the user came from that peer. */
bool apply_move_is_from(struct apply *a, uint64_t peer, struct span user);

/* Forgets the moves to and from a peer that is removed. */
void apply_move_forget_peer(struct apply *a, uint64_t peer);
