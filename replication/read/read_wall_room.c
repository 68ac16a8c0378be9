/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/read/read_wall_room.h"

#include <string.h>

#include "base/sys/failed_read.h"
#include "base/util/cleanup.h"
#include "proto/auth/address.h"
#include "replication/read/read.h"
#include "replication/read/read_room.h"

struct read_wall_sides read_wall_room_stored(const struct read_wall_room *room)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct read_wall_sides stored = {0}, sides = {0};

    if (room->row->wall_sides.len != sizeof(stored))
        return sides;
    memcpy(&stored, room->row->wall_sides.data, sizeof(stored));
    const Store__WallHeadRow *head = read_wall_head(room->view, &arena);
    if (head && head->table_index == room->row->walls_index)
        return stored;
    /* A later wall may have got the number of one that has ended. */
    const Store__WallTableRow *table = read_wall_table(room->view, &arena);
    for (size_t i = 0; i < table->n_slots; i++)
        for (enum read_wall_side side = READ_WALL_FIRST; side <= READ_WALL_SECOND; side++)
            if (table->slots[i]->since_index <= room->row->walls_index &&
                read_wall_is_on(&stored, table->slots[i]->number, side))
                read_wall_put_on(&sides, table->slots[i]->number, side);
    return sides;
}

/* ---- Deciding --------------------------------------------------------------------------- */

/* Whose side the room takes. The first rank that has a claim decides. */
enum wall_room_rank {
    WALL_ROOM_NO_CLAIM,
    WALL_ROOM_LAST_OCCUPANT, /* whose removal would delete the room */
    WALL_ROOM_CREATOR,       /* who is still an owner */
    WALL_ROOM_OWNER,
    WALL_ROOM_MEMBER,
    WALL_ROOM_TEAM,
    WALL_ROOM_OCCUPANT,
};

struct wall_room_claim {
    enum wall_room_rank rank;
    enum read_wall_side side;
    uint64_t order; /* within the rank, the lowest wins */
};

struct wall_room_vote {
    uint16_t numbers[READ_WALL_MAX]; /* of the undecided walls */
    struct wall_room_claim claims[READ_WALL_MAX];
    size_t count;
};

static bool wall_room_beats(const struct wall_room_claim *claim,
                            const struct wall_room_claim *best)
{
    if (best->rank == WALL_ROOM_NO_CLAIM)
        return true;
    return claim->rank != best->rank ? claim->rank < best->rank : claim->order < best->order;
}

/* Somebody on both sides of a wall has no claim there. */
static void wall_room_count(struct wall_room_vote *v, struct read_wall_sides sides,
                            struct wall_room_claim claim)
{
    if (!read_wall_has_side(&sides))
        return;
    for (size_t i = 0; i < v->count; i++) {
        const bool is_first = read_wall_is_on(&sides, v->numbers[i], READ_WALL_FIRST);
        const bool is_second = read_wall_is_on(&sides, v->numbers[i], READ_WALL_SECOND);
        claim.side = is_second ? READ_WALL_SECOND : READ_WALL_FIRST;
        if (is_first != is_second && wall_room_beats(&claim, &v->claims[i]))
            v->claims[i] = claim;
    }
}

static struct read_wall_sides wall_room_person(const struct read_wall_room *room,
                                               struct span address)
{
    address = address_bare_of(address);
    return room->new_wall ? read_wall_sides_of_new(room->view, room->new_wall, address)
                          : read_wall_sides(room->view, address);
}

static struct read_wall_sides wall_room_team(const struct read_wall_room *room,
                                             const char *team)
{
    struct read_wall_sides sides = {0};

    if (!room->new_wall)
        return read_wall_team_sides(room->view, team);
    if (strcmp(team, room->new_wall->team) == 0)
        read_wall_put_on(&sides, READ_WALL_NEW, READ_WALL_FIRST);
    else if (strcmp(team, room->new_wall->other_team) == 0)
        read_wall_put_on(&sides, READ_WALL_NEW, READ_WALL_SECOND);
    return sides;
}

static void wall_room_count_all(struct wall_room_vote *v, const struct read_wall_room *room)
{
    READ_EACH (read_room_members, it, room->view, room->name, NULL) {
        struct wall_room_claim claim = {.rank = WALL_ROOM_MEMBER, .order = it.row->stamp_us};
        if (it.row->affiliation == STORE__ROOM_AFFILIATION__AFFILIATION_OWNER)
            claim.rank =
                span_is(it.address, room->row->maker) ? WALL_ROOM_CREATOR : WALL_ROOM_OWNER;
        if (it.row->affiliation >= STORE__ROOM_AFFILIATION__AFFILIATION_MEMBER)
            wall_room_count(v, wall_room_person(room, it.address), claim);
    }
    for (size_t i = 0; i < room->row->n_teams; i++)
        wall_room_count(v, wall_room_team(room, room->row->teams[i]),
                        (struct wall_room_claim){.rank = WALL_ROOM_TEAM, .order = i});
    READ_EACH (read_room_occupants, it, room->view, room->name, NULL)
        wall_room_count(
            v, wall_room_person(room, span_text(it.row->address)),
            (struct wall_room_claim){.rank = WALL_ROOM_OCCUPANT, .order = it.row->entered});
}

static void wall_room_add_result(const struct wall_room_vote *v, struct read_wall_sides *sides)
{
    for (size_t i = 0; i < v->count; i++)
        if (v->claims[i].rank != WALL_ROOM_NO_CLAIM)
            read_wall_put_on(sides, v->numbers[i], v->claims[i].side);
}

/* Whether the room would be deleted if its last occupant left. */
static bool wall_room_is_temporary(const Store__RoomRow *row)
{
    return (!row->config->is_persistent || row->is_locked) && !read_room_is_held(row);
}

/* If the vote would exclude every occupant, the earliest one that can stay wins it. */
static void wall_room_keep_occupant(struct wall_room_vote *v, const struct read_wall_room *room,
                                    const struct read_wall_sides *stored)
{
    struct read_wall_sides voted = *stored, earliest = {0};
    uint64_t entered = UINT64_MAX;

    wall_room_add_result(v, &voted);
    READ_EACH (read_room_occupants, it, room->view, room->name, NULL) {
        const struct read_wall_sides person =
            wall_room_person(room, span_text(it.row->address));
        if (!read_wall_room_opposes(&voted, &person))
            return;
        if (it.row->entered < entered && !read_wall_room_opposes(stored, &person)) {
            entered = it.row->entered;
            earliest = person;
        }
    }
    wall_room_count(v, earliest, (struct wall_room_claim){.rank = WALL_ROOM_LAST_OCCUPANT});
}

static bool wall_room_has_side_of(const struct read_wall_sides *sides, unsigned number)
{
    return read_wall_is_on(sides, number, READ_WALL_FIRST) ||
           read_wall_is_on(sides, number, READ_WALL_SECOND);
}

void read_wall_room_decide(const struct read_wall_room *room,
                           const struct read_wall_sides *wanted, struct read_wall_sides *sides)
{
    struct wall_room_vote v;

    v.count = 0;
    for (unsigned number = 0; number < READ_WALL_MAX; number++)
        if (wall_room_has_side_of(wanted, number) && !wall_room_has_side_of(sides, number)) {
            v.claims[v.count] = (struct wall_room_claim){.rank = WALL_ROOM_NO_CLAIM};
            v.numbers[v.count++] = (uint16_t)number;
        }
    if (v.count == 0)
        return;
    wall_room_count_all(&v, room);
    if (wall_room_is_temporary(room->row))
        wall_room_keep_occupant(&v, room, sides);
    wall_room_add_result(&v, sides);
}

/* ---- Excluding -------------------------------------------------------------------------- */

/* Results of read_wall_room_excludes() that are no time. */
enum { WALL_ROOM_ADMITTED = 0, WALL_ROOM_ALWAYS_EXCLUDED = 1 };

static uint64_t wall_room_excluded_since(const struct statedb_view *view, struct span room,
                                         struct span address)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const struct read_wall_sides person = read_wall_sides(view, address);
    READ_OWNED Store__RoomRow *row = NULL;
    uint64_t since_us = UINT64_MAX;

    if (!read_wall_has_side(&person))
        return WALL_ROOM_ADMITTED;
    const int rc = read_room(view, room, &row);
    if (rc != 1 || row->host_peer) /* the caller notices a failed read */
        return WALL_ROOM_ADMITTED;
    const struct read_wall_room found = {view, room, row, NULL};
    struct read_wall_sides sides = read_wall_room_stored(&found);
    read_wall_room_decide(&found, &person, &sides);
    if (!read_wall_room_opposes(&sides, &person))
        return WALL_ROOM_ADMITTED;
    const Store__WallTableRow *table = read_wall_table(view, &arena);
    for (size_t i = 0; i < table->n_slots; i++) {
        const Store__WallSlot *slot = table->slots[i];
        if (read_wall_opposes_at(&sides, &person, slot->number) ||
            read_wall_opposes_at(&person, &person, slot->number))
            since_us = MIN(since_us, slot->since_us);
    }
    if (since_us == UINT64_MAX) /* the wall has just ended */
        return WALL_ROOM_ALWAYS_EXCLUDED;
    return MAX(since_us, (uint64_t)WALL_ROOM_ALWAYS_EXCLUDED);
}

uint64_t read_wall_room_excludes(const struct statedb_view *view, struct span room,
                                 struct span address)
{
    const uint64_t mark = failed_read_mark();
    const uint64_t since_us = wall_room_excluded_since(view, room, address);

    return failed_read_since(mark) ? WALL_ROOM_ALWAYS_EXCLUDED : since_us;
}

bool read_wall_room_hides(const struct statedb_view *view, struct span room,
                          const Store__RoomRow *row, struct span address)
{
    return row->config->is_hidden &&
           read_wall_room_excludes(view, room, address) != WALL_ROOM_ADMITTED;
}
