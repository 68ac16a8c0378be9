/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/read/read_peer_room.h"

#include "base/util/cleanup.h"
#include "replication/read/read_core.h"
#include "replication/state/keyspace.h"
#include "replication/state/statedb.h"
#include "replication/state/statedb_scan.h"

uint64_t read_peer_room_sequence(const struct statedb_view *view, uint64_t peer,
                                 struct span room)
{
    CLEANUP(strbuf_done) struct strbuf key = {0}, value = {0};

    read_peer_key(&key, KEYSPACE_PEER_ROOM_SEQUENCE, peer, room);
    if (statedb_get(view, KEYSPACE_MENTIONS, strbuf_span(&key), &value) != 1)
        return 0;
    return keyspace_tail_u64(strbuf_span(&value), sizeof(uint64_t));
}

/* NULL on an error. */
static struct statedb_scan *peer_room_scan(const struct statedb_view *view, uint64_t peer,
                                           struct span room)
{
    CLEANUP(strbuf_done) struct strbuf lower = {0}, upper = {0};
    struct statedb_scan *scan = NULL;

    read_peer_key(&lower, KEYSPACE_PEER_ROOM_ENTRY, peer, room);
    strbuf_add(&upper, strbuf_span(&lower));
    keyspace_after_prefix(&upper);
    (void)statedb_scan_open(view, KEYSPACE_MENTIONS, strbuf_span(&lower), strbuf_span(&upper),
                            false, &scan);
    return scan;
}

bool read_peer_room_has_entries(const struct statedb_view *view, uint64_t peer)
{
    struct statedb_scan *scan = peer_room_scan(view, peer, SPAN_NONE);
    struct span key, value;
    const bool has_entries = scan && statedb_scan_next(scan, &key, &value);

    (void)statedb_scan_close(scan);
    return has_entries;
}

Store__PeerRoomEntryRow *read_peer_room_unanswered(const struct statedb_view *view,
                                                   uint64_t peer, struct span room,
                                                   struct span address, struct arena *arena)
{
    struct statedb_scan *scan = peer_room_scan(view, peer, room);
    Store__PeerRoomEntryRow *found = NULL;
    struct span key, value;

    while (!found && scan && statedb_scan_next(scan, &key, &value)) {
        Store__PeerRoomEntryRow *row = READ_UNPACK(arena, value, store__peer_room_entry_row);
        if (row && row->occupant &&
            (span_is_none(address) || span_is(address, row->occupant->address)))
            found = row;
    }
    (void)statedb_scan_close(scan);
    return found;
}

bool read_peer_room_states_archiving(const Peering__RoomUpdate *update)
{
    return update->kind == PEERING__ROOM_UPDATE__KIND__CONFIGURED ||
           (update->kind == PEERING__ROOM_UPDATE__KIND__OCCUPANT && update->event &&
            update->event->cause == STORE__ROOM_EVENT__CAUSE__ENTERED);
}
