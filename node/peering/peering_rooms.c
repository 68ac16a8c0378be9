/* SPDX-License-Identifier: Apache-2.0 */
#include "node/peering/peering_rooms.h"

#include "base/util/cleanup.h"
#include "node/im/core/im.h"
#include "replication/read/read_peer_room.h"

/* After a failure, the next expiry does the work. */
static void peering_rooms_proposed(int rc, const Store__Result *result, void *arg)
{
    (void)rc, (void)result;
    peering_context_release(arg);
}

static void peering_rooms_propose(struct peering_context *c, uint64_t peer,
                                  Store__PeerRoomEntries *entries)
{
    Store__PeerChange change = STORE__PEER_CHANGE__INIT;

    change.step = STORE__PEER_CHANGE__STEP__LINK;
    change.peer_id = peer;
    change.room_entries = entries;
    peering_context_hold(c);
    peering_context_propose(c, &change, peering_rooms_proposed, c);
}

void peering_rooms_expire(struct peering_context *c, uint64_t peer)
{
    Store__PeerRoomEntries entries = STORE__PEER_ROOM_ENTRIES__INIT;

    entries.timeout_ms = (uint32_t)c->outage_ms;
    if (read_peer_room_has_entries(c->view, peer))
        peering_rooms_propose(c, peer, &entries);
}

void peering_rooms_note(struct peering_context *c, uint64_t peer,
                        const Peering__Presence *presence)
{
    CLEANUP(arena_done) struct arena arena = {0};
    Store__PeerRoomEntries entries = STORE__PEER_ROOM_ENTRIES__INIT;

    if (presence->kind != PEERING__PRESENCE__KIND__ERROR || presence->n_to != 1)
        return;
    const Store__PeerRoomEntryRow *row =
        read_peer_room_unanswered(c->view, peer, address_bare_of(span_text(presence->from)),
                                  span_text(presence->to[0]), &arena);
    if (!row)
        return;
    entries.room = row->room;
    entries.session_id = row->occupant->session_id;
    peering_rooms_propose(c, peer, &entries);
}
