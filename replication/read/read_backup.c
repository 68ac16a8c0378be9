/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/read/read_backup.h"

#include "base/util/macros.h"
#include "proto/auth/address.h"
#include "replication/raft/command.h"
#include "replication/raft/level_past.h"
#include "replication/read/read.h"
#include "replication/read/read_address.h"
#include "replication/read/read_history.h"
#include "replication/read/read_node.h"
#include "replication/read/read_retraction.h"
#include "replication/read/read_room.h"

uint32_t read_backup_format(const struct statedb_view *view, uint32_t tail_level)
{
    uint32_t level = COMMAND_LEVEL;

    (void)read_node_level(view, &level);
    level = MAX(level, tail_level);
    return 1 + MAX(level, (uint32_t)LEVEL_BACKUP_REFERENCES);
}

bool read_backup_lacks_erasures(uint32_t format)
{
    return format < 1 + LEVEL_IMPORTED_HISTORY;
}

int read_backup_is_withdrawn(const struct statedb_view *view, const Store__MessageRow *m,
                             uint64_t index)
{
    const bool is_private = read_room_is_private(m);
    const char *const parties[] = {is_private ? m->room->only_user : m->to, m->from};
    const size_t count =
        m->room && !is_private ? 1 : 2; /* an erasure leaves a room's history */
    int rc = m->is_retracted ? 0 : read_retraction_covers(view, m, index);

    for (size_t i = 0; rc == 0 && i < count; i++)
        rc = read_history_is_deleted(view, KEYSPACE_DELETION_ERASED,
                                     address_bare_of(span_text(parties[i])), m->stamp_us);
    return rc;
}

int read_backup_owner(const struct statedb_view *view, uint64_t index, struct arena *arena,
                      struct span *address)
{
    READ_OWNED Store__RoomRow *room = NULL;
    READ_OWNED Store__UserRow *user = NULL;
    const struct span stored_as = *address;
    struct read_address_periods own;

    int rc = read_address_now(view, index, arena, address);
    if (rc >= 0)
        rc = read_user(view, *address, &user);
    if (rc == 0 && (rc = read_room(view, *address, &room)) == 1)
        rc = !room->host_peer && room->created_index <= index;
    if (rc != 1)
        return rc;
    rc = read_address_own(view, *address, arena, &own);
    for (size_t i = 0; rc >= 0 && i < own.count; i++)
        if (index > own.list[i].after && index <= own.list[i].until &&
            span_equal(own.list[i].address, stored_as))
            return 1;
    return MIN(rc, 0);
}
