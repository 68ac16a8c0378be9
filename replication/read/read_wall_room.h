/* SPDX-License-Identifier: Apache-2.0 */
/* Walls in rooms (read_wall.h). A room belongs to at most one side of each wall, and excludes
 * the other side. Its side is stored as soon as it has a member, a team or an occupant of
 * either side, and lasts as long as the wall. Otherwise a change of teams would open what one
 * side has written to the other. The host decides for a peer's room.
 *
 * A crossing admits one user of the other side, an insider, and an exemption admits the other
 * side of every wall between teams. They read the room from then on. The applier ends a
 * crossing before anything happens in the room after its end date, so no read needs a clock.
 *
 * Threads: any. */
#pragma once

#include "presenced/store/v1/upload_store.pb-c.h"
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

/* What the walls allow somebody in a room. All 0: everything. */
struct read_wall_access {
    uint64_t excluded_us; /* the time of the earliest wall that excludes the person */
    uint64_t admitted_us; /* the person reads nothing from before this time */
    /* A guest, an insider, or somebody with a side in an exempt room: has no privileges there.
     */
    bool is_confined;
};
struct read_wall_access read_wall_room_access(const struct statedb_view *view, struct span room,
                                              struct span address);
/* The same for a room with these sides, and a person with those. */
struct read_wall_access read_wall_room_judge(const struct read_wall_room *room,
                                             const struct read_wall_sides *sides,
                                             struct span address,
                                             const struct read_wall_sides *person);

static inline uint64_t read_wall_room_excludes(const struct statedb_view *view,
                                               struct span room, struct span address)
{
    return read_wall_room_access(view, room, address).excluded_us;
}

/* The room's stored sides, and those that it would take of the walls that `wanted` is on. */
struct read_wall_sides read_wall_room_sides(const struct read_wall_room *room,
                                            const struct read_wall_sides *wanted);

/* Whether a wall keeps an uploaded file from a user. A file that was posted in a room of this
 * cluster goes with that message. Any other is for its recipient, and for those whom no wall
 * separates from its uploader. A guest gets its own files, and those that were posted in its
 * rooms since its admission. row may be NULL. The caller checks for failed reads. */
bool read_wall_room_withholds_file(const struct statedb_view *view, const Store__UploadRow *row,
                                   struct span reader);

/* Whether the room is hidden and excludes the address, which then may not see its name and
 * description. */
bool read_wall_room_hides(const struct statedb_view *view, struct span room,
                          const Store__RoomRow *row, struct span address);
