/* SPDX-License-Identifier: Apache-2.0 */
/* Local sessions that have asked to enter a peer's room. The peer's answer may never come, so
 * the request is recorded, and the leader has it fail after a time. The record outlasts the
 * answer by up to that time, because a client that has asked again gets further answers.
 *
 * Below command level 3 nothing is recorded. */
#pragma once

#include "replication/apply/apply.h"

void apply_room_entry_asked(struct apply *a, uint64_t peer,
                            const Peering__RoomRequest *request);

/* The peer a->peer has admitted the session. Returns false if it no longer waits for that. */
bool apply_room_entry_admitted(struct apply *a, struct span room,
                               ProtobufCBinaryData session_id);

/* The peer has refused one request of the session, and the client is told. */
void apply_room_entry_refused(struct apply *a, uint64_t peer, struct span room,
                              ProtobufCBinaryData session_id);

/* Removes the records up to that time. Each session without an answer gets an error, and is
 * passed to unanswered(). */
typedef void (*apply_room_entry_fn)(struct apply *a, uint64_t peer,
                                    const Store__PeerRoomEntryRow *row);
void apply_room_entry_expire(struct apply *a, uint64_t peer, uint64_t until_us,
                             apply_room_entry_fn unanswered);
