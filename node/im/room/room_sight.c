/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/room/room_sight.h"

#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/im/room/occupancy.h"
#include "replication/read/read_guest.h"
#include "replication/read/read_wall_room.h"

/* Several sessions of a user may share a nick. */
static bool sight_is_own(const struct occupancy *at, const Store__RoomOccupantRow *occupant)
{
    return span_equal(span_of(occupant->session_id.data, occupant->session_id.len),
                      session_info_id(at->session)) ||
           (strcmp(occupant->nick, at->nick) == 0 &&
            span_equal(address_bare_of(span_text(occupant->address)), at->session->live.bare));
}

/* An insider learns no absent member's address. A peer's mirror has no exemption, but an exempt
 * room also hides its roles. */
static bool sight_has_absent_members(const struct statedb_view *view,
                                     const struct occupancy *at)
{
    const Store__RoomRow *room = at->room->row;
    const bool hides_roles = room && room->config && room->config->hidden_roles;

    return (!hides_roles || at->role == STORE__ROOM_ROLE__ROLE_MODERATOR) &&
           !(read_wall_exists(view) &&
             read_wall_room_access(view, span_text(at->room->name), at->session->live.bare)
                 .is_confined);
}

struct room_sight room_sight_of(const struct occupancy *at, const Store__FeedRow *row)
{
    const struct statedb_view *view = im_view(at->session->worker->im);
    const Store__RoomOccupantRow *occupant = row->room ? row->room->occupant : NULL;
    const Store__RoomRow *room = at->room->row;
    const struct span user = at->session->live.bare;
    struct room_sight sight = {.is_guest = read_guest_is(view, user)};

    sight.is_address_shown = !sight.is_guest &&
                             (at->role == STORE__ROOM_ROLE__ROLE_MODERATOR ||
                              (room && room->config && room->config->is_open)) &&
                             (row->kind != STORE__FEED_ROW__KIND__ROOM_AFFILIATED ||
                              sight_has_absent_members(view, at));
    if (!occupant)
        return sight;
    sight.is_own = sight_is_own(at, occupant);
    /* A guest's presence says that it is a guest, and has no status. */
    sight.is_walled = read_wall_separates(view, user, span_text(occupant->address)) &&
                      !read_guest_is(view, span_text(occupant->address));
    return sight;
}
