/* SPDX-License-Identifier: Apache-2.0 */
/* Remote occupants of the rooms that this cluster hosts.
 *
 * A remote occupant is a full JID and an opaque id, without a session row. Its requests run
 * through the ordinary room code with a synthetic session, so all privileges and limits apply.
 * Every event and message of the room is queued once for each peer that has occupants in it
 * (apply_room_mirror.h is the other side). */
#pragma once

#include "replication/apply/apply.h"
#include "replication/apply/chat/apply_room_row.h"

/* A request of the peer a->peer, which is home to its sender. */
void apply_room_host_request(struct apply *a, const Peering__RoomRequest *request,
                             const Store__PeerLimits *limits);

/* The peer a->peer has no mirror of the room, so its occupants are out. */
void apply_room_host_reset(struct apply *a, struct span name);
/* Removes the occupants who entered through a peer, and stores the room. */
void apply_room_host_evict(struct apply *a, struct apply_room_row *room, uint64_t peer);

/* Makes a remote full JID the command's requester in a room. */
void apply_room_host_act_for(struct apply *a, struct span room, const char *address);

/* Counts an occupant who enters or leaves. The caller stores the room's row. */
void apply_room_host_count(struct apply *a, const struct apply_room_row *room,
                           const Store__RoomOccupantRow *occupant, bool is_entering);

/* Forward a room's feed row, or the entry's room message, to the peers. */
void apply_room_host_event(struct apply *a, const struct apply_room_row *room,
                           Store__FeedRow__Kind kind, const Store__RoomEvent *event);
void apply_room_host_message(struct apply *a, struct span name, const Store__MessagePut *c,
                             const Store__RoomMessage *about);

/* The peer's digest of the room differs, or only one side has one (apply_room_compare.h). */
void apply_room_host_repair(struct apply *a, uint64_t peer, struct span name);
