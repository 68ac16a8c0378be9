/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the two sides of a wall out of one room (read_wall_room.h). */
#pragma once

#include "replication/apply/chat/apply_room_row.h"
#include "replication/apply/refusal.h"

/* Ends the crossings that are due, stores the room's sides, and removes the occupants that a
 * wall excludes. It covers all walls and occupants if the walls have changed since the room's
 * last check, and in any case those of `user`, which may be SPAN_NONE. Call it before anything
 * happens in a room, and before its row is looked up, because this may delete it. */
void apply_occupant_wall_check(struct apply *a, struct span name, struct span user);

/* The same for all walls and occupants of a room that the caller has found, and settles. */
void apply_occupant_wall_review(struct apply *a, struct apply_room_row *room);

/* Whether the address is a guest or an insider of the room, or has a side in an exempt room. */
bool apply_occupant_wall_confines(struct apply *a, const struct apply_room_row *room,
                                  struct span address);
/* The role that an occupant gets in place of this one. An insider is no moderator. In an exempt
 * room everybody is a visitor, except moderators who are on no side. */
Store__RoomRole apply_occupant_wall_role(struct apply *a, const struct apply_room_row *room,
                                         const char *address, Store__RoomRole role);

/* REFUSAL_WALLED if the room excludes the user. Otherwise the room takes the user's sides, and
 * the caller writes its row. room->row NULL: the room does not exist yet. */
enum refusal apply_occupant_wall_admit(struct apply *a, const struct apply_room_row *room,
                                       struct span user);

/* The same for a session's change of a room. A user whom it excludes or confines may only give
 * up the affiliation, and nobody makes a member of somebody behind a wall. */
enum refusal apply_occupant_wall_change(struct apply *a, const struct apply_room_row *room,
                                        const Store__RoomChange *c);

/* Call it after the change. The room takes the sides of its new members and teams, and the
 * caller writes its row. */
void apply_occupant_wall_changed(struct apply *a, const struct apply_room_row *room,
                                 const Store__RoomChange *c);

/* The refusal of a join to a destroyed room. A user whom the room excluded gets REFUSAL_WALLED,
 * because REFUSAL_GONE shows the reason and the alternate address. */
enum refusal apply_occupant_wall_gone(struct apply *a, struct span name, struct span user);
