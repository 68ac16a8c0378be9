/* SPDX-License-Identifier: Apache-2.0 */
/* What the comparison with a peer cluster needs of shared rooms.
 *
 * The host numbers its updates of each mirror, so a mirror notices what was dropped, has
 * expired or was lost in a restore. A room's digest covers that number, the configuration, the
 * subject, and the occupants with their roles and affiliations. The host alone stores the
 * affiliations of others.
 *
 * Digests of the two sides may differ only because updates are on their way. So a repair sends
 * the host's digest through the queue (RoomUpdate.digest), and a mirror that differs at that
 * point is closed: its local occupants are told, and the host removes them. */
#pragma once

#include "replication/apply/apply.h"
#include "replication/apply/chat/apply_room_row.h"

/* The digest of a room that the peer mirrors, or of a mirror of the peer's room; else 0. The
 * two also differ if an occupant's session has ended, or its address has got another home. */
uint64_t apply_room_compare_digest(struct apply *a, uint64_t peer,
                                   const struct apply_room_row *room);
/* Whether a mirror has the content that its host's digest stands for. */
bool apply_room_compare_matches(struct apply *a, const struct apply_room_row *mirror,
                                uint64_t digest);

/* Whether the peer has occupants in the room. */
bool apply_room_compare_is_mirrored(const Store__RoomRow *row, uint64_t peer);
/* Whether the occupant entered through a peer that is no longer home to its address. */
bool apply_room_compare_is_stray(struct apply *a, uint64_t peer,
                                 const Store__RoomOccupantRow *occupant);
/* Whether the occupant is a session of this cluster that has not ended. */
bool apply_room_compare_is_live(struct apply *a, const Store__RoomOccupantRow *occupant);

/* At the host: the number of the next update; 0 if the peer takes none. */
uint64_t apply_room_compare_next(struct apply *a, uint64_t peer, struct span name);
/* At a mirror: counts an update. Returns true if it is the first that follows a missing one. */
bool apply_room_compare_finds_gap(struct apply *a, const struct apply_room_row *mirror,
                                  uint64_t sequence);
/* On either side: the mirror is closed. */
void apply_room_compare_forget(struct apply *a, uint64_t peer, struct span name);

/* Whether both clusters number and verify updates. */
bool apply_room_compare_is_used(struct apply *a, uint64_t peer);
