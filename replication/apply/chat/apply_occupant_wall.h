/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the two sides of a wall out of one room (read_wall_room.h). */
#pragma once

#include "replication/apply/chat/apply_room_row.h"
#include "replication/apply/refusal.h"

/* Stores the room's sides, and removes the occupants that a wall excludes. It covers all walls
 * and occupants if the walls have changed since the room's last check, and in any case those of
 * `user`, which may be SPAN_NONE. Call it before anything happens in a room, and before its row
 * is looked up, because this may delete it. */
void apply_occupant_wall_check(struct apply *a, struct span name, struct span user);

/* REFUSAL_WALLED if the room excludes the user. Otherwise the room takes the user's sides, and
 * the caller writes its row. room->row NULL: the room does not exist yet. */
enum refusal apply_occupant_wall_admit(struct apply *a, const struct apply_room_row *room,
                                       struct span user);

/* The same for a session's change of a room. A user whom it excludes may only give up the
 * affiliation, and nobody makes a member of somebody behind a wall. */
enum refusal apply_occupant_wall_change(struct apply *a, const struct apply_room_row *room,
                                        const Store__RoomChange *c);

/* Call it after the change. The room takes the sides of its new members and teams, and the
 * caller writes its row. */
void apply_occupant_wall_changed(struct apply *a, const struct apply_room_row *room,
                                 const Store__RoomChange *c);

/* The refusal of a join to a destroyed room. A user whom the room excluded gets REFUSAL_WALLED,
 * because REFUSAL_GONE shows the reason and the alternate address. */
enum refusal apply_occupant_wall_gone(struct apply *a, struct span name, struct span user);
