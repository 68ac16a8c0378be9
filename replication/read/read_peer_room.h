/* SPDX-License-Identifier: Apache-2.0 */
/* Reads of the rooms that are shared with a peer cluster; see also read_peer.h.
 *
 * Threads: any. */
#pragma once

#include "replication/read/read_peer.h"

/* Set in a mirror's sequence once it has missed an update. */
static constexpr uint64_t READ_PEER_ROOM_GAP = UINT64_C(1) << 63;

uint64_t read_peer_room_sequence(const struct statedb_view *view, uint64_t peer,
                                 struct span room);

/* Whether a session waits to enter one of the peer's rooms. */
bool read_peer_room_has_entries(const struct statedb_view *view, uint64_t peer);
/* The unanswered request of a full JID (SPAN_NONE: of anybody) to enter the room, or NULL. */
Store__PeerRoomEntryRow *read_peer_room_unanswered(const struct statedb_view *view,
                                                   uint64_t peer, struct span room,
                                                   struct span address, struct arena *arena);

/* Whether an update has RoomUpdate.is_archiving_inverted: those that occupants get with status
 * 170. */
bool read_peer_room_states_archiving(const Peering__RoomUpdate *update);
