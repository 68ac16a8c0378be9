/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/chat/apply_occupant_wall.h"

#include <string.h>

#include "replication/apply/chat/apply_occupant.h"
#include "replication/apply/compliance/apply_wall.h"
#include "replication/read/read_room.h"
#include "replication/read/read_wall_room.h"

/* The room's sides, with those of the walls that `wanted` is on. */
static struct read_wall_sides occupant_wall_sides(struct apply *a,
                                                  const struct apply_room_row *room,
                                                  const struct read_wall_sides *wanted)
{
    const struct read_wall_room found = {a->view, room->name, room->row, NULL};
    struct read_wall_sides sides = read_wall_room_stored(&found);

    read_wall_room_decide(&found, wanted, &sides);
    return sides;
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

void apply_occupant_wall_check(struct apply *a, struct span name, struct span user)
{
    const Store__WallHeadRow *head = read_wall_head(a->view, a->arena);
    Store__RoomEvent event = STORE__ROOM_EVENT__INIT;
    struct read_wall_sides wanted = {0};
    struct apply_room_row room;

    if (!head || !apply_room_row_find(a, name, &room) || room.row->host_peer ||
        (room.row->walls_index == head->table_index && span_is_none(user)))
        return;
    const bool is_checked = room.row->walls_index == head->table_index;
    const struct apply_room_row_list occupants =
        is_checked ? apply_occupant_of_user(a, name, user) : apply_room_row_occupants(a, name);
    struct read_wall_sides *people =
        arena_zeroed(a->arena, (occupants.count + 1) * sizeof(*people));
    for (size_t i = 0; i < occupants.count; i++)
        people[i] = read_wall_sides(a->view, span_text(occupants.rows[i]->address));
    if (is_checked)
        wanted = read_wall_sides(a->view, user);
    else
        memset(&wanted, UINT8_MAX, sizeof(wanted));
    const struct read_wall_sides sides = occupant_wall_sides(a, &room, &wanted);
    const uint32_t count = room.row->occupant_count;
    occupant_wall_store(a, room.row, &sides);
    event.cause = STORE__ROOM_EVENT__CAUSE__KICKED;
    event.reason = UNCONST(READ_WALL_TEXT);
    for (size_t i = 0; i < occupants.count; i++)
        if (read_wall_room_opposes(&sides, &people[i]))
            apply_occupant_change(a, &room, occupants.rows[i], occupants.rows[i]->affiliation,
                                  STORE__ROOM_ROLE__ROLE_NONE, &event);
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
    struct read_wall_sides sides =
        room->row ? occupant_wall_sides(a, room, &person) : (struct read_wall_sides){0};
    if (read_wall_room_opposes(&sides, &person))
        return apply_wall_refuse(a, user, room->name, "room");
    read_wall_add_sides(&sides, &person);
    if (room->row)
        occupant_wall_store(a, room->row, &sides);
    return REFUSAL_NONE;
}

enum refusal apply_occupant_wall_change(struct apply *a, const struct apply_room_row *room,
                                        const Store__RoomChange *c)
{
    if (!a->session ||
        (c->n_steps == 1 && c->steps[0]->kind == STORE__ROOM_STEP__KIND__UNREGISTER &&
         !c->config && !c->vcard && !c->is_destroyed))
        return REFUSAL_NONE;
    const struct span user = span_text(a->session->user);
    for (size_t i = 0; i < c->n_steps; i++)
        if (c->steps[i]->affiliation >= STORE__ROOM_AFFILIATION__AFFILIATION_MEMBER &&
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
