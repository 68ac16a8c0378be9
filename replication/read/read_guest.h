/* SPDX-License-Identifier: Apache-2.0 */
/* Guests: local accounts that exist for the rooms to which a link has admitted them.
 *
 * The walls confine them. read_wall_separates() is true between a guest and everything but this
 * cluster's server and rooms. read_wall_room_access() excludes a guest from every room without
 * its membership, and hides what is older than that.
 *
 * A guest's address begins with READ_GUEST_PREFIX and never changes, so no other address costs
 * a read. An ordinary user's may begin with it too.
 *
 * Addresses may be full JIDs. Ownership, threads and errors as in read.h. */
#pragma once

#include "base/util/arena.h"
#include "replication/read/read.h"

#define READ_GUEST_PREFIX "guest-"

/* Returns 1 with the row of a guest, whose access may have ended; 0 for any other address. */
int read_guest(const struct statedb_view *view, struct span address, Store__UserRow **ret_row);

/* The same without the row. True after a failed read. */
bool read_guest_is(const struct statedb_view *view, struct span address);

/* The end date counts at once, also before the leader has ended the access. */
static inline bool read_guest_has_ended(const Store__Guest *guest, uint64_t now_us)
{
    return guest->ended_us || guest->until_us <= now_us;
}

/* An access that has ended by itself is due at once, until the leader has written the audit
 * record (guest_plan_sweep()). */
static inline bool read_guest_awaits_record(const Store__Guest *guest)
{
    return guest->ended_us && guest->due_us == guest->ended_us;
}

/* The address of the guest that is due first; NULL if there is none. */
char *read_guest_first_due(const struct statedb_view *view, struct arena *arena);

/* When the guest was admitted to the room; 0 if it is no member, or after a failed read. */
uint64_t read_guest_since(const struct statedb_view *view, struct span room, struct span guest);

/* The earliest Guest.due_us; UINT64_MAX without a guest, or after a failed read. */
uint64_t read_guest_next_due(const struct statedb_view *view);

/* Guests after an address (SPAN_NONE: from the first), in byte order. */
struct read_guest_all {
    struct read_users users;
    struct span address;
    const Store__UserRow *row;
};
struct read_guest_all read_guest_all_open(const struct statedb_view *view, struct span after,
                                          int *ret_rc);
bool read_guest_all_next(struct read_guest_all *it);
