/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/read/read_invitation.h"

#include "base/util/err.h"
#include "replication/read/read.h"
#include "replication/read/read_object.h"
#include "replication/read/read_room.h"
#include "replication/read/read_wall_room.h"
#include "replication/read/row_type.h"

/* An address in a domain that no wall can name (RFC 2606), so it has the sides of "*". */
#define INVITATION_OUTSIDER "outsider@invalid"

int read_invitation(const struct statedb_view *view, struct span key, struct arena *arena,
                    Store__GuestInvitation **ret_invitation)
{
    READ_OWNED Store__ObjectRow *row = NULL;
    const int rc = read_object(view, READ_OBJECT_INVITATION, key, &row);

    if (rc != 1)
        return rc;
    *ret_invitation = read_cursor_unpack_in(arena, span_of(row->data.data, row->data.len),
                                            &store__guest_invitation__descriptor);
    return *ret_invitation && (*ret_invitation)->room ? 1 : ERR_CORRUPT;
}

int read_invitation_is_open(const struct statedb_view *view,
                            const Store__GuestInvitation *invitation, uint64_t now_us)
{
    const struct span name = span_text(invitation->room->room);
    const struct span user = span_text(invitation->sponsor);
    READ_OWNED Store__RoomRow *room = NULL;
    READ_OWNED Store__UserRow *sponsor = NULL;
    READ_OWNED Store__RoomMemberRow *member = NULL;

    if (invitation->expires_us <= now_us)
        return 0;
    int rc = read_room(view, name, &room);
    if (rc == 1)
        rc = read_user(view, user, &sponsor);
    if (rc == 1 && invitation->is_by_owner)
        rc = read_room_member(view, name, user, &member);
    if (rc != 1)
        return rc;
    return room->created_index == invitation->room->created_index &&
           read_invitation_suits_room(room) && read_invitation_suits_sponsor(sponsor) &&
           (!member || member->affiliation == STORE__ROOM_AFFILIATION__AFFILIATION_OWNER);
}

bool read_invitation_is_walled(const struct statedb_view *view, struct span room,
                               const Store__RoomRow *row, struct span sponsor)
{
    const struct read_wall_room found = {view, room, row, NULL};
    const struct read_wall_sides outside = read_wall_sides(view, SPAN(INVITATION_OUTSIDER));
    struct read_wall_sides person = read_wall_sides(view, sponsor);

    read_wall_add_sides(&person, &outside);
    if (!read_wall_has_side(&person))
        return false;
    const struct read_wall_sides sides = read_wall_room_sides(&found, &person);
    return read_wall_room_judge(&found, &sides, SPAN(INVITATION_OUTSIDER), &person)
               .excluded_us != 0;
}
