/* SPDX-License-Identifier: Apache-2.0 */
/* Local sessions that have asked to enter a peer's room. The peer's answer may never come, so a
 * request is recorded until it does, and the leader has it fail after a time.
 *
 * Below command level 3 nothing is recorded. */
#pragma once

#include "replication/apply/apply.h"

/* position: of the request in the queue. */
void apply_room_entry_asked(struct apply *a, uint64_t peer, const Peering__RoomRequest *request,
                            uint64_t position);

enum apply_room_entry_answer {
    APPLY_ROOM_ENTRY_AWAITED,
    APPLY_ROOM_ENTRY_UNASKED,
    APPLY_ROOM_ENTRY_OUTDATED, /* for a request that has failed; the session has asked again */
};
/* The peer has answered the request with this position (0: not known). */
enum apply_room_entry_answer apply_room_entry_answered(struct apply *a, uint64_t peer,
                                                       struct span room,
                                                       ProtobufCBinaryData session_id,
                                                       uint64_t position);

/* Fails the requests to enter a room (SPAN_NONE: any) up to that time, of at most `max`
 * records. Each session gets an error, and is passed to failed() unless that is NULL. */
typedef void (*apply_room_entry_fn)(struct apply *a, uint64_t peer,
                                    const Store__PeerRoomEntryRow *row);
void apply_room_entry_fail(struct apply *a, uint64_t peer, struct span room, uint64_t until_us,
                           size_t max, apply_room_entry_fn failed);
