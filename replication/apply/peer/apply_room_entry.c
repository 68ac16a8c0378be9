/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/peer/apply_room_entry.h"

#include "replication/raft/level_past.h"
#include "replication/read/read_peer_room.h"

/* Also sets a->key to the row's key. */
static Store__PeerRoomEntryRow *room_entry_find(struct apply *a, uint64_t peer,
                                                struct span room,
                                                ProtobufCBinaryData session_id)
{
    read_peer_key(&a->key, KEYSPACE_PEER_ROOM_ENTRY, peer, room);
    strbuf_add(&a->key, span_of(session_id.data, session_id.len));
    return APPLY_GET(a, KEYSPACE_MENTIONS, store__peer_room_entry_row);
}

void apply_room_entry_asked(struct apply *a, uint64_t peer, const Peering__RoomRequest *request,
                            uint64_t position)
{
    Store__PeerRoomEntryRow first = STORE__PEER_ROOM_ENTRY_ROW__INIT;
    Store__RoomOccupantRow occupant = STORE__ROOM_OCCUPANT_ROW__INIT;

    if (!apply_has_level(a, LEVEL_PEER_ROOMS))
        return;
    Store__PeerRoomEntryRow *row =
        room_entry_find(a, peer, span_text(request->room), request->session_id);
    if (row && !request->is_joining) /* the host will take it for a change of presence */
        return;
    first.room = request->room;
    first.stamp_us = a->stamp_us;
    first.position = position;
    row = row ? row : &first;
    occupant.session_id = request->session_id;
    occupant.address = request->from;
    occupant.nick = request->nick;
    row->occupant = &occupant;
    row->unanswered++;
    apply_put(a, KEYSPACE_MENTIONS, &row->base);
}

enum apply_room_entry_answer apply_room_entry_answered(struct apply *a, uint64_t peer,
                                                       struct span room,
                                                       ProtobufCBinaryData session_id,
                                                       uint64_t position)
{
    Store__PeerRoomEntryRow *row = room_entry_find(a, peer, room, session_id);

    if (!row)
        return APPLY_ROOM_ENTRY_UNASKED;
    if (position && position < row->position)
        return APPLY_ROOM_ENTRY_OUTDATED;
    if (--row->unanswered > 0)
        apply_put(a, KEYSPACE_MENTIONS, &row->base);
    else
        apply_delete(a, KEYSPACE_MENTIONS);
    return APPLY_ROOM_ENTRY_AWAITED;
}

static void room_entry_notify(struct apply *a, const Store__PeerRoomEntryRow *row)
{
    Store__FeedRow feed = STORE__FEED_ROW__INIT;
    Store__RoomEvent event = STORE__ROOM_EVENT__INIT;

    event.occupant = row->occupant;
    feed.kind = STORE__FEED_ROW__KIND__ROOM_UNANSWERED;
    feed.user = row->room;
    feed.session_id = row->occupant->session_id;
    feed.room = &event;
    apply_feed(a, &feed);
}

void apply_room_entry_fail(struct apply *a, uint64_t peer, struct span room, uint64_t until_us,
                           size_t max, apply_room_entry_fn failed)
{
    read_peer_key(&a->key, KEYSPACE_PEER_ROOM_ENTRY, peer, room);
    const struct apply_list rows = apply_list_prefix(a, KEYSPACE_MENTIONS, max);

    for (size_t i = 0; i < rows.count; i++) {
        const Store__PeerRoomEntryRow *row =
            APPLY_UNPACK(a, rows.rows[i].value, store__peer_room_entry_row);
        /* A time in the future is from before the cluster's time was set back. */
        if (!row || (row->stamp_us > until_us && row->stamp_us <= a->stamp_us))
            continue;
        apply_delete_key(a, KEYSPACE_MENTIONS, rows.rows[i].key);
        if (failed)
            failed(a, peer, row);
        room_entry_notify(a, row);
    }
}
