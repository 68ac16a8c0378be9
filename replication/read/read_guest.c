/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/read/read_guest.h"

#include "proto/auth/address.h"
#include "replication/read/read_room.h"

int read_guest(const struct statedb_view *view, struct span address, Store__UserRow **ret_row)
{
    READ_OWNED Store__UserRow *row = NULL;

    if (!span_has_prefix(address, SPAN(READ_GUEST_PREFIX)))
        return 0;
    const int rc = read_user(view, address_bare_of(address), &row);
    if (rc != 1 || !row->guest)
        return MIN(rc, 0);
    *ret_row = STEAL(row);
    return 1;
}

bool read_guest_is(const struct statedb_view *view, struct span address)
{
    READ_OWNED Store__UserRow *row = NULL;

    return read_guest(view, address, &row) != 0;
}

uint64_t read_guest_since(const struct statedb_view *view, struct span room, struct span guest)
{
    READ_OWNED Store__RoomMemberRow *member = NULL;

    return read_room_member(view, room, address_bare_of(guest), &member) == 1
               ? member->guest_since_us
               : 0;
}

uint64_t read_guest_next_due(const struct statedb_view *view)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};

    keyspace_cluster(&key, KEYSPACE_GROUP, KEYSPACE_CLUSTER_GUEST_DUE);
    CLEANUP(read_cursor_done)
    struct read_cursor cursor = read_cursor_prefix(view, KEYSPACE_CLUSTER, &key, NULL);
    return read_cursor_next(&cursor)
               ? keyspace_tail_u64(span_first(cursor.key, key.size + sizeof(uint64_t)),
                                   sizeof(uint64_t))
               : UINT64_MAX;
}

char *read_guest_first_due(const struct statedb_view *view, struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};

    keyspace_cluster(&key, KEYSPACE_GROUP, KEYSPACE_CLUSTER_GUEST_DUE);
    CLEANUP(read_cursor_done)
    struct read_cursor cursor = read_cursor_prefix(view, KEYSPACE_CLUSTER, &key, NULL);
    return read_cursor_next(&cursor)
               ? arena_text(arena, span_from(cursor.key, key.size + sizeof(uint64_t)))
               : NULL;
}

struct read_guest_all read_guest_all_open(const struct statedb_view *view, struct span after,
                                          int *ret_rc)
{
    const struct span from = span_is_none(after) ? SPAN(READ_GUEST_PREFIX) : after;

    return (struct read_guest_all){.users = read_users_open(view, from, SIZE_MAX, ret_rc)};
}

bool read_guest_all_next(struct read_guest_all *it)
{
    while (read_users_next(&it->users) &&
           span_has_prefix(it->users.user, SPAN(READ_GUEST_PREFIX))) {
        it->address = it->users.user;
        it->row = it->users.row;
        if (it->row->guest)
            return true;
    }
    return false;
}
