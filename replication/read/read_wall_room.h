/* SPDX-License-Identifier: Apache-2.0 */
/* Walls in rooms (read_wall.h). A room belongs to at most one side of each wall, and excludes
 * the other side. Its side is stored as soon as it has a member, a team or an occupant of
 * either side, and lasts as long as the wall. Otherwise a change of teams would open what one
 * side has written to the other. The host decides for a peer's room.
 *
 * Threads: any. */
#pragma once

#include "replication/read/read_wall.h"

struct read_wall_room {
    const struct statedb_view *view;
    struct span name;
    const Store__RoomRow *row;
    const Store__Wall *new_wall; /* not NULL: only this wall counts, which is not stored */
};

/* The room's stored sides, without those of walls that have ended. */
struct read_wall_sides read_wall_room_stored(const struct read_wall_room *room);

/* For each wall that `wanted` is on a side of and *sides is not, adds the side of the room's
 * first owner; or else of its earliest member, its first team, or its earliest occupant. A room
 * that is not persistent takes its earliest occupant's side if it would otherwise lose all. */
void read_wall_room_decide(const struct read_wall_room *room,
                           const struct read_wall_sides *wanted, struct read_wall_sides *sides);

/* Whether a room with these sides excludes somebody, who may be on both sides of a wall. */
static inline bool read_wall_room_opposes(const struct read_wall_sides *room,
                                          const struct read_wall_sides *person)
{
    return read_wall_opposes(room, person) || read_wall_opposes(person, person);
}

/* 0 if the room admits the address. Otherwise the time of the earliest wall that excludes it.
 */
uint64_t read_wall_room_excludes(const struct statedb_view *view, struct span room,
                                 struct span address);

/* Whether the room is hidden and excludes the address, which then may not see its name and
 * description. */
bool read_wall_room_hides(const struct statedb_view *view, struct span room,
                          const Store__RoomRow *row, struct span address);
