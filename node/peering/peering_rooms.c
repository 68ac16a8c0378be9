/* SPDX-License-Identifier: Apache-2.0 */
#include "node/peering/peering_rooms.h"

#include "base/util/cleanup.h"
#include "base/util/strbuf.h"
#include "node/im/core/im.h"
#include "node/im/core/packet.h"
#include "node/im/remote/remote_peer.h"
#include "node/peering/peering_item.h"
#include "node/xmpp/muc/muc_earlier.h"
#include "proto/auth/address.h"
#include "proto/xml/xml_writer.h"
#include "proto/xmpp/core/xmpp_ns.h"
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

static Peering__Stanza *peering_rooms_groupchat(const Peering__Item *item)
{
    Peering__Stanza *stanza =
        item->body_case == PEERING__ITEM__BODY_ROOM_REQUEST ? item->room_request->stanza : NULL;

    return stanza && packet_kind_of(stanza->kind) == PACKET_GROUPCHAT ? stanza : NULL;
}

bool peering_rooms_is_correction(const Peering__Item *item)
{
    const Peering__Stanza *stanza = peering_rooms_groupchat(item);

    return stanza && stanza->body.len > 0 &&
           memmem(stanza->body.data, stanza->body.len, XMPP_NS_CORRECT,
                  sizeof(XMPP_NS_CORRECT) - 1);
}

bool peering_rooms_admit(struct peering_context *c, Peering__Item *item, struct arena *arena)
{
    CLEANUP(arena_done) struct arena parsed = {0};
    CLEANUP(strbuf_done) struct strbuf body = {0};
    Peering__Stanza *stanza = peering_rooms_groupchat(item);
    struct xml_node *content = stanza ? peering_item_parse(stanza->body, &parsed) : NULL;

    if (!content)
        return true;
    const struct muc_earlier_refusal refusal = muc_earlier_check(&(struct muc_earlier_post){
        c->view, &parsed, span_text(item->room_request->room),
        address_bare_of(span_text(item->room_request->from)), content});
    if (refusal.text) {
        remote_peer_bounce_item(c->worker, item,
                                refusal.condition == STANZA_ERROR_POLICY_VIOLATION
                                    ? "forbidden"
                                    : "internal-server-error");
        return false;
    }
    xml_writer_children(&body, content, SPAN(XMPP_NS_CLIENT));
    stanza->body =
        (ProtobufCBinaryData){body.size, (uint8_t *)arena_text(arena, strbuf_span(&body))};
    return true;
}
