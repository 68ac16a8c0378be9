/* SPDX-License-Identifier: Apache-2.0 */
/* The rooms that a registered device has joined. Each is an object named "ROOM/USER/HASH", so a
 * room's devices are adjacent. It outlasts the device's session: a sleeping device is notified
 * of the room's messages although it is no longer an occupant.
 *
 * An object may be stale, because nothing removes it with its room or its registration. Its
 * reader checks it with push_room_access(), and removes it.
 *
 * Threads: any. */
#pragma once

#include "cluster/services/object/object_batch.h"
#include "cluster/services/object/object_store.h"
#include "proto/rpc/object/kinds_push.h"

enum push_room_access {
    PUSH_ROOM_STALE,   /* the object should be removed */
    PUSH_ROOM_PRESENT, /* the device's session is an occupant */
    PUSH_ROOM_ASLEEP,  /* it is not, but could enter again and read the archive */
};

/* Records that the device's session is this occupant. Does nothing if the room is gone. */
void push_room_stage(struct object_batch *batch, const struct statedb_view *view,
                     struct span room, const Admin__PushDevice *device,
                     const Store__RoomOccupantRow *occupant);
/* The same for all rooms of a session, until the batch is full. */
void push_room_stage_entered(struct object_batch *batch, const struct statedb_view *view,
                             struct span session_id, const Admin__PushDevice *device);

/* version: removes only that version of the object; 0: any. */
void push_room_stage_removal(struct object_batch *batch, struct span room, struct span device,
                             uint64_t version);

/* Walks a room's objects, which are Admin__PushRoom. */
void push_room_each(const struct statedb_view *view, struct span room, object_store_fn each,
                    void *arg);

/* is_occupant: the device has a session that is in the room. affiliation: the user's. A guest
 * needs no password. Pure. */
enum push_room_access push_room_access(const Admin__PushRoom *joined,
                                       const Admin__PushDevice *device,
                                       const Store__RoomRow *room, bool is_occupant,
                                       Store__RoomAffiliation affiliation, bool is_guest);
