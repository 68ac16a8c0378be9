/* SPDX-License-Identifier: Apache-2.0 */
/* Moves a user to a peer cluster. The rosters and archives of contacts stay as they are.
 *
 *   OFFERED  The peer is asked.
 *   COPYING  It has accepted. Steps that the link paces queue the archive and the inbox, while
 *            the user goes on working here. When they have caught up, the sessions end.
 *   SENT     One entry has queued the account, roster and block list, and made the peer the
 *            user's home, so later messages follow them. Further steps queue the PEP items.
 *            The account stays here without IM. It returns if the peer declines or is removed.
 *   DONE     The peer has confirmed all parts, and the user's rows are deleted here. The move's
 *            row keeps what is needed to create the account again.
 *   LOST     The peer has withdrawn the user without a reason, as after a restore.
 *
 * A move that would lose data ends before SENT, unless its offer accepts the loss.
 *
 * Parts are numbered, so the peer notices when a restore of either side has left a gap. A peer
 * of an earlier release needs the account first, and gets all data in one entry. Below command
 * level 3, the entry that receives ACCEPT queues everything and deletes it here. */
#pragma once

#include "replication/apply/apply.h"

void apply_move_change(struct apply *a, const Store__PeerRow *peer, const Store__PeerChange *c);

/* A part from the peer a->peer. */
void apply_move_receive(struct apply *a, const Peering__MovePart *part);

/* Whether the user's last move was from or to that peer. */
bool apply_move_is_from(struct apply *a, uint64_t peer, struct span user);

/* Whether the user's roster is on its way, from here or to here. */
bool apply_move_is_under_way(struct apply *a, struct span user);

/* Acts on the users in a->withdrawn, and empties the list. */
void apply_move_follow_withdrawn(struct apply *a);

/* Ends and forgets the moves to and from a peer that is removed. The records of the users who
 * have moved there stay, because the peer may be added again without them. */
void apply_move_forget_peer(struct apply *a, uint64_t peer);
