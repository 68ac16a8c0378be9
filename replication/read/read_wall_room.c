/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/read/read_wall_room.h"

#include <string.h>

#include "base/sys/failed_read.h"
#include "base/util/cleanup.h"
#include "proto/auth/address.h"
#include "proto/auth/text_fold.h"
#include "replication/read/read.h"
#include "replication/read/read_guest.h"
#include "replication/read/read_identity.h"
#include "replication/read/read_peer.h"
#include "replication/read/read_room.h"
#include "replication/read/read_upload.h"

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
    if (text_fold_case_equal(team, room->new_wall->team))
        read_wall_put_on(&sides, READ_WALL_NEW, READ_WALL_FIRST);
    else if (text_fold_case_equal(team, room->new_wall->other_team))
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

void read_wall_room_decide(const struct read_wall_room *room,
                           const struct read_wall_sides *wanted, struct read_wall_sides *sides)
{
    struct wall_room_vote v;

    v.count = 0;
    for (unsigned number = 0; number < READ_WALL_MAX; number++)
        if (read_wall_is_at(wanted, number) && !read_wall_is_at(sides, number)) {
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

struct read_wall_sides read_wall_room_sides(const struct read_wall_room *room,
                                            const struct read_wall_sides *wanted)
{
    struct read_wall_sides sides = read_wall_room_stored(room);

    read_wall_room_decide(room, wanted, &sides);
    return sides;
}

/* Values of excluded_us that are no time. */
enum { WALL_ROOM_ADMITTED = 0, WALL_ROOM_ALWAYS_EXCLUDED = 1 };

static const Store__RoomCrossing *wall_room_crossing(const struct read_wall_room *room,
                                                     struct span address, struct arena *arena)
{
    char *account = NULL;

    if (room->row->n_crossings == 0 || address.size == 0 ||
        read_peer_home(room->view, address) ||
        read_identity(room->view, address, arena, &account) != 1)
        return NULL;
    for (size_t i = 0; i < room->row->n_crossings; i++)
        if (strcmp(room->row->crossings[i]->account, account) == 0)
            return room->row->crossings[i];
    return NULL;
}

static bool wall_room_is_crossed(const Store__RoomCrossing *crossing,
                                 const Store__WallSlot *slot)
{
    for (size_t i = 0; crossing && slot->since_index < crossing->id && i < crossing->n_walls;
         i++)
        if (crossing->walls[i] == slot->number)
            return true;
    return false;
}

struct read_wall_access read_wall_room_judge(const struct read_wall_room *room,
                                             const struct read_wall_sides *sides,
                                             struct span address,
                                             const struct read_wall_sides *person)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const bool is_opposed = read_wall_room_opposes(sides, person);
    struct read_wall_access access = {0};
    uint64_t excluded_us = UINT64_MAX;

    if (!is_opposed && !(room->row->exemption && read_wall_has_side(person)))
        return access;
    const Store__RoomCrossing *crossing =
        wall_room_crossing(room, address_bare_of(address), &arena);
    const Store__WallTableRow *table = read_wall_table(room->view, &arena);
    for (size_t i = 0; i < table->n_slots; i++) {
        const Store__WallSlot *slot = table->slots[i];
        const Store__RoomCrossing *pass = slot->wall->n_domains ? NULL : room->row->exemption;
        const bool is_on_both = read_wall_opposes_at(person, person, slot->number);
        access.is_confined |= pass && read_wall_is_at(person, slot->number);
        if (!is_on_both && !read_wall_opposes_at(sides, person, slot->number))
            continue;
        if (!is_on_both && wall_room_is_crossed(crossing, slot))
            pass = crossing;
        if (pass)
            access.admitted_us = MAX(access.admitted_us, pass->since_us);
        else
            excluded_us = MIN(excluded_us, slot->since_us);
    }
    access.is_confined |= access.admitted_us != 0;
    if (excluded_us != UINT64_MAX)
        access.excluded_us = MAX(excluded_us, (uint64_t)WALL_ROOM_ALWAYS_EXCLUDED);
    else if (is_opposed && !access.admitted_us) /* the wall has just ended */
        access.excluded_us = WALL_ROOM_ALWAYS_EXCLUDED;
    return access;
}

/* When a crossing has let the address into a members-only room; 0 if it has another way in.
 * That also counts once no wall is in between, as after a release. */
static uint64_t wall_room_member_since(const struct read_wall_room *room, struct span address)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const Store__RoomCrossing *crossing = wall_room_crossing(room, address, &arena);
    READ_OWNED Store__RoomMemberRow *member = NULL;

    if (!crossing || !crossing->has_made_member || !room->row->config->is_members_only ||
        read_room_member(room->view, room->name, address, &member) != 1 ||
        member->affiliation != STORE__ROOM_AFFILIATION__AFFILIATION_MEMBER ||
        member->stamp_us != crossing->since_us ||
        read_room_has_team_of(room->view, room->name, address))
        return 0;
    return crossing->since_us;
}

static const struct read_wall_access wall_room_closed = {WALL_ROOM_ALWAYS_EXCLUDED, INT64_MAX,
                                                         true};

static struct read_wall_access wall_room_access(const struct statedb_view *view,
                                                struct span room, struct span address)
{
    const struct read_wall_sides person = read_wall_sides(view, address);
    READ_OWNED Store__RoomRow *row = NULL;
    struct read_wall_access access = {0};

    const bool is_guest = read_guest_is(view, address);
    const uint64_t since_us = is_guest ? read_guest_since(view, room, address) : 0;
    if (is_guest && !since_us)
        return wall_room_closed;
    if (read_room(view, room, &row) != 1 || row->host_peer)
        return access; /* the caller notices a failed read */
    const struct read_wall_room found = {view, room, row, NULL};
    if (read_wall_has_side(&person)) {
        const struct read_wall_sides sides = read_wall_room_sides(&found, &person);
        access = read_wall_room_judge(&found, &sides, address, &person);
    }
    if (!access.admitted_us)
        access.admitted_us = wall_room_member_since(&found, address_bare_of(address));
    access.admitted_us = MAX(access.admitted_us, since_us);
    access.is_confined |= is_guest;
    return access;
}

struct read_wall_access read_wall_room_access(const struct statedb_view *view, struct span room,
                                              struct span address)
{
    const uint64_t mark = failed_read_mark();
    const struct read_wall_access access = wall_room_access(view, room, address);

    return failed_read_since(mark) ? wall_room_closed : access;
}

bool read_wall_room_hides(const struct statedb_view *view, struct span room,
                          const Store__RoomRow *row, struct span address)
{
    return row->config->is_hidden &&
           read_wall_room_excludes(view, room, address) != WALL_ROOM_ADMITTED;
}

/* ---- Files ------------------------------------------------------------------------------ */

static bool wall_room_has_post(const struct statedb_view *view, const Store__MessageRow *m,
                               uint64_t index)
{
    READ_OWNED Store__RoomRow *row = NULL;

    return m->room && !read_room_is_private(m) &&
           read_room(view, address_bare_of(span_text(m->to)), &row) == 1 && !row->host_peer &&
           row->created_index <= index;
}

static bool wall_room_withholds_post(const struct statedb_view *view, struct span room,
                                     uint64_t stamp_us, struct span reader)
{
    const struct read_wall_access access = read_wall_room_access(view, room, reader);

    return stamp_us < access.admitted_us ||
           (access.excluded_us && stamp_us >= access.excluded_us);
}

static bool wall_room_shows_file_to_guest(const struct statedb_view *view,
                                          const Store__UploadRow *row, struct span guest)
{
    CLEANUP(arena_done) struct arena arena = {0};

    for (size_t i = 0; i < row->n_guest_posts; i++)
        if (!wall_room_withholds_post(view, span_text(row->guest_posts[i]->room),
                                      row->guest_posts[i]->stamp_us, guest))
            return true;
    return span_is(guest, read_upload_uploader(view, row, &arena));
}

bool read_wall_room_withholds_file(const struct statedb_view *view, const Store__UploadRow *row,
                                   struct span reader)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const struct read_wall_sides person = read_wall_sides(view, reader);
    READ_OWNED Store__MessageRow *m = NULL;

    if (read_guest_is(view, reader))
        return !row || !wall_room_shows_file_to_guest(view, row, reader);
    if (!row || !read_wall_has_side(&person))
        return false;
    const struct span uploader = span_text(read_upload_uploader(view, row, &arena));
    if (span_equal(uploader, reader))
        return false;
    if (!row->message || read_message(view, row->message, &m) != 1)
        return read_wall_separates(view, reader, uploader);
    const struct span to = address_bare_of(span_text(m->to));
    if (!wall_room_has_post(view, m, row->message))
        return !span_equal(to, reader) && read_wall_separates(view, reader, uploader);
    return wall_room_withholds_post(view, to, m->stamp_us, reader);
}
