/* SPDX-License-Identifier: Apache-2.0 */
/* Rooms that a peer hosts. While local users are in such a room, this cluster keeps a mirror of
 * it in the ordinary room rows, so clients are served, resumed and failed over as in a local
 * room.
 *
 * Only the host decides. Requests of local sessions are queued for it, and the mirror changes
 * when its updates arrive (apply_room_host.h is the other side). */
#pragma once

#include "replication/apply/apply.h"

/* Asks the host for the conditional change of a session's status. */
void apply_room_mirror_status(struct apply *a, const Store__SessionRow *session,
                              const Store__RoomEnter *c);

/* Each returns false if the room is not a peer's; otherwise the request is queued or refused.
 */
bool apply_room_mirror_enter(struct apply *a, const Store__RoomEnter *c);
bool apply_room_mirror_leave(struct apply *a, struct span room,
                             const Store__SessionRow *session, ProtobufCBinaryData body);
bool apply_room_mirror_send(struct apply *a, const Store__MessagePut *c);

/* PeerChange.room_entries (apply_room_entry.h). */
void apply_room_mirror_entries(struct apply *a, uint64_t host, const Store__PeerRoomEntries *c);

/* An update from the peer a->peer. */
void apply_room_mirror_update(struct apply *a, const Peering__RoomUpdate *update);

/* The peer is removed: its users leave our rooms, and ours leave its rooms. */
void apply_room_mirror_forget_peer(struct apply *a, uint64_t peer);
