/* SPDX-License-Identifier: Apache-2.0 */
/* What an occupant may see of a room's event. Occupants with the same sight share one packet.
 *
 * Threads: the owning worker. */
#pragma once

#include "presenced/store/v1/store.pb-c.h"

struct occupancy;

struct room_sight {
    bool is_own, is_address_shown;
    bool
        is_walled; /* it does not get the other's status, because of a crossing or as a guest */
    bool is_guest; /* to whom every room is semi-anonymous */
};

struct room_sight room_sight_of(const struct occupancy *at, const Store__FeedRow *row);

enum { ROOM_SIGHT_COUNT = 16 };
static inline unsigned room_sight_number(struct room_sight s)
{
    return s.is_own + (2U * s.is_address_shown) + (4U * s.is_walled) + (8U * s.is_guest);
}
