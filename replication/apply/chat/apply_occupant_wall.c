/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/chat/apply_occupant_wall.h"

#include <string.h>

#include "replication/apply/chat/apply_occupant.h"
#include "replication/apply/chat/room_privilege.h"
#include "replication/apply/compliance/apply_crossing.h"
#include "replication/apply/compliance/apply_wall.h"
#include "replication/read/read_guest.h"
#include "replication/read/read_room.h"
#include "replication/read/read_wall_room.h"

/* The room's sides, with those of the walls that `wanted` is on. */
static struct read_wall_sides occupant_wall_sides(struct apply *a,
                                                  const struct apply_room_row *room,
                                                  const struct read_wall_sides *wanted)
{
    return read_wall_room_sides(&(struct read_wall_room){a->view, room->name, room->row, NULL},
                                wanted);
}

static void occupant_wall_store(struct apply *a, Store__RoomRow *row,
                                const struct read_wall_sides *sides)
{
    const Store__WallHeadRow *head = read_wall_head(a->view, a->arena);
    const struct span bytes = arena_copy(a->arena, span_of(sides, sizeof(*sides)));

    row->wall_sides =
        (ProtobufCBinaryData){read_wall_has_side(sides) ? bytes.size : 0, UNCONST(bytes.ptr)};
    row->walls_index = head ? head->table_index : 0;
}

static struct read_wall_access occupant_wall_access(struct apply *a,
                                                    const struct apply_room_row *room,
                                                    const struct read_wall_sides *sides,
                                                    struct span address)
{
    const struct read_wall_sides person = read_wall_sides(a->view, address);

    return read_wall_room_judge(&(struct read_wall_room){a->view, room->name, room->row, NULL},
                                sides, address, &person);
}

bool apply_occupant_wall_confines(struct apply *a, const struct apply_room_row *room,
                                  struct span address)
{
    if (read_guest_is(a->view, address))
        return true;
    if (!room->row->exemption && room->row->n_crossings == 0)
        return false;
    const struct read_wall_sides person = read_wall_sides(a->view, address);
    const struct read_wall_sides sides = occupant_wall_sides(a, room, &person);
    return occupant_wall_access(a, room, &sides, address).is_confined;
}

Store__RoomRole apply_occupant_wall_role(struct apply *a, const struct apply_room_row *room,
                                         const char *address, Store__RoomRole role)
{
    const Store__RoomRole lower =
        room->row->exemption ? ROOM_PRIVILEGE_VISITOR : ROOM_PRIVILEGE_PARTICIPANT;

    if (role != ROOM_PRIVILEGE_MODERATOR)
        return MIN(role, lower);
    return apply_occupant_wall_confines(a, room, span_text(address)) ? lower : role;
}

/* Stores the room's sides at the walls that `wanted` is on, and applies them to the occupants.
 */
static void occupant_wall_enforce(struct apply *a, struct apply_room_row *room,
                                  struct apply_room_row_list occupants,
                                  const struct read_wall_sides *wanted)
{
    const struct read_wall_sides sides = occupant_wall_sides(a, room, wanted);
    Store__RoomEvent kick = STORE__ROOM_EVENT__INIT, demotion = STORE__ROOM_EVENT__INIT;

    occupant_wall_store(a, room->row, &sides);
    kick.cause = STORE__ROOM_EVENT__CAUSE__KICKED;
    kick.reason = UNCONST(READ_WALL_TEXT);
    demotion.cause = STORE__ROOM_EVENT__CAUSE__RIGHTS;
    for (size_t i = 0; i < occupants.count; i++) {
        Store__RoomOccupantRow *row = occupants.rows[i];
        if (occupant_wall_access(a, room, &sides, span_text(row->address)).excluded_us)
            apply_occupant_change(a, room, row, row->affiliation, ROOM_PRIVILEGE_OUTSIDE,
                                  &kick);
        else if (apply_occupant_wall_role(a, room, row->address, row->role) != row->role)
            apply_occupant_change(a, room, row, row->affiliation, row->role, &demotion);
    }
}

void apply_occupant_wall_review(struct apply *a, struct apply_room_row *room)
{
    struct read_wall_sides all;

    memset(&all, UINT8_MAX, sizeof(all));
    occupant_wall_enforce(a, room, apply_room_row_occupants(a, room->name), &all);
}

void apply_occupant_wall_check(struct apply *a, struct span name, struct span user)
{
    const Store__WallHeadRow *head = read_wall_head(a->view, a->arena);
    struct apply_room_row room;

    if (!head || !apply_room_row_find(a, name, &room) || room.row->host_peer)
        return;
    const uint32_t count = room.row->occupant_count;
    const bool has_expired = apply_crossing_expire(a, &room);
    if (room.row->walls_index != head->table_index) {
        apply_occupant_wall_review(a, &room);
    } else if (!span_is_none(user)) {
        const struct read_wall_sides wanted = read_wall_sides(a->view, user);
        occupant_wall_enforce(a, &room, apply_occupant_of_user(a, name, user), &wanted);
    } else if (!has_expired) {
        return;
    }
    if (room.row->occupant_count < count)
        apply_occupant_settle(a, &room);
    else
        apply_room_row_put(a, &room);
}

enum refusal apply_occupant_wall_admit(struct apply *a, const struct apply_room_row *room,
                                       struct span user)
{
    const struct read_wall_sides person = read_wall_sides(a->view, user);

    if (!read_wall_has_side(&person))
        return REFUSAL_NONE;
    if (!room->row)
        return read_wall_opposes(&person, &person)
                   ? apply_wall_refuse(a, user, room->name, "room")
                   : REFUSAL_NONE;
    struct read_wall_sides sides = occupant_wall_sides(a, room, &person);
    if (occupant_wall_access(a, room, &sides, user).excluded_us)
        return apply_wall_refuse(a, user, room->name, "room");
    for (unsigned number = 0; number < READ_WALL_MAX; number++)
        if (read_wall_is_at(&person, number) && !read_wall_is_at(&sides, number))
            read_wall_put_on(&sides, number,
                             read_wall_is_on(&person, number, READ_WALL_FIRST)
                                 ? READ_WALL_FIRST
                                 : READ_WALL_SECOND);
    occupant_wall_store(a, room->row, &sides);
    return REFUSAL_NONE;
}

enum refusal apply_occupant_wall_change(struct apply *a, const struct apply_room_row *room,
                                        const Store__RoomChange *c)
{
    if (room->row->exemption && c->config && !apply_crossing_suits_exemption(c->config))
        return REFUSAL_WALL_EXEMPTION;
    if (!a->session ||
        (c->n_steps == 1 && c->steps[0]->kind == STORE__ROOM_STEP__KIND__UNREGISTER &&
         !c->config && !c->vcard && !c->is_destroyed))
        return REFUSAL_NONE;
    const struct span user = span_text(a->session->user);
    if (apply_occupant_wall_confines(a, room, user))
        return apply_wall_refuse(a, user, room->name, "room");
    for (size_t i = 0; i < c->n_steps; i++)
        if (c->steps[i]->affiliation >= STORE__ROOM_AFFILIATION__AFFILIATION_MEMBER &&
            !read_guest_is(a->view, span_text(c->steps[i]->address)) && /* only a link admits */
            apply_wall_refusal(a, user, span_text(c->steps[i]->address), "invitation"))
            return REFUSAL_WALLED;
    return apply_occupant_wall_admit(a, room, user);
}

void apply_occupant_wall_changed(struct apply *a, const struct apply_room_row *room,
                                 const Store__RoomChange *c)
{
    struct read_wall_sides wanted = {0};

    if (c->n_steps + c->n_added_teams == 0 || !read_wall_exists(a->view))
        return;
    for (size_t i = 0; i < c->n_steps + c->n_added_teams; i++) {
        const struct read_wall_sides added =
            i < c->n_steps ? read_wall_sides(a->view, span_text(c->steps[i]->address))
                           : read_wall_team_sides(a->view, c->added_teams[i - c->n_steps]);
        read_wall_add_sides(&wanted, &added);
    }
    const struct read_wall_sides sides = occupant_wall_sides(a, room, &wanted);
    occupant_wall_store(a, room->row, &sides);
}

enum refusal apply_occupant_wall_gone(struct apply *a, struct span name, struct span user)
{
    const struct read_wall_sides person = read_wall_sides(a->view, user);
    READ_OWNED Store__RoomRow *row = NULL;

    if (!read_wall_has_side(&person) || read_room_tombstone(a->view, name, &row) != 1)
        return REFUSAL_GONE;
    const struct read_wall_sides sides =
        read_wall_room_stored(&(struct read_wall_room){a->view, name, row, NULL});
    return read_wall_room_opposes(&sides, &person) ? apply_wall_refuse(a, user, name, "room")
                                                   : REFUSAL_GONE;
}
