/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/peer/apply_room_compare.h"

#include <openssl/sha.h>

#include "base/util/cleanup.h"
#include "proto/rpc/rpc_message.h"
#include "replication/apply/chat/apply_occupant.h"
#include "replication/apply/chat/apply_session.h"
#include "replication/apply/peer/apply_compare_state.h"
#include "replication/apply/peer/apply_outbox.h"
#include "replication/read/read_peer_room.h"

bool apply_room_compare_is_used(struct apply *a, uint64_t peer)
{
    const Store__PeerRow *row = apply_outbox_peer(a, peer);
    return row && read_peer_is_current(row) && apply_has_level(a, READ_PEER_ROOM_LEVEL);
}

/* ---- Sequence numbers ------------------------------------------------------------------- */

/* Also sets a->key to the row's key. */
static uint64_t room_compare_sequence(struct apply *a, uint64_t peer, struct span name)
{
    read_peer_key(&a->key, READ_PEER_ROOM_SEQUENCE, peer, name);
    return apply_get_number(a, KEYSPACE_MENTIONS);
}

uint64_t apply_room_compare_next(struct apply *a, uint64_t peer, struct span name)
{
    if (!apply_room_compare_is_used(a, peer))
        return 0;
    const uint64_t sequence = room_compare_sequence(a, peer, name) + 1;
    apply_put_number(a, KEYSPACE_MENTIONS, sequence);
    return sequence;
}

bool apply_room_compare_count(struct apply *a, const struct apply_room_row *mirror,
                              uint64_t sequence)
{
    if (sequence == 0)
        return true;
    const uint64_t last = room_compare_sequence(a, mirror->row->host_peer, mirror->name);
    if (last & READ_PEER_ROOM_GAP)
        return false;
    const bool is_next = sequence == last + 1;
    apply_put_number(a, KEYSPACE_MENTIONS, is_next ? sequence : last | READ_PEER_ROOM_GAP);
    if (!is_next)
        apply_compare_state_due(a, mirror->row->host_peer);
    return is_next;
}

void apply_room_compare_forget(struct apply *a, uint64_t peer, struct span name)
{
    if (room_compare_sequence(a, peer, name) > 0)
        apply_delete(a, KEYSPACE_MENTIONS);
}

/* ---- Digests ---------------------------------------------------------------------------- */

static void room_compare_add(struct strbuf *content, ProtobufCBinaryData bytes)
{
    strbuf_add_u64be(content, bytes.len);
    strbuf_add(content, span_of(bytes.data, bytes.len));
}

/* Never 0. The room's secret is included, so a peer without a mirror learns nothing from it. */
static uint64_t room_compare_hash(struct apply *a, uint64_t peer,
                                  const struct apply_room_row *room,
                                  struct apply_room_row_list occupants)
{
    CLEANUP(strbuf_wipe) struct strbuf content = {0}; /* with the password */
    const Store__RoomRow *row = room->row;
    uint8_t hash[SHA256_DIGEST_LENGTH];

    strbuf_add_u64be(&content, room_compare_sequence(a, peer, room->name));
    room_compare_add(&content, row->secret);
    room_compare_add(&content, row->subject ? row->subject->body : (ProtobufCBinaryData){0});
    rpc_message_pack(&row->config->base, &content);
    for (size_t i = 0; i < occupants.count; i++) {
        const Store__RoomOccupantRow *occupant = occupants.rows[i];
        room_compare_add(&content, occupant->session_id);
        strbuf_printf(&content, "%s\n%s\n%d %d\n", occupant->address, occupant->nick,
                      (int)occupant->affiliation, (int)occupant->role);
    }
    (void)SHA256((const uint8_t *)content.data, content.size, hash);
    return keyspace_tail_u64(span_of(hash, sizeof(hash)), sizeof(uint64_t)) | 1;
}

static bool room_compare_is_mirrored(const Store__RoomRow *row, uint64_t peer)
{
    for (size_t i = 0; i < row->n_mirrors; i++)
        if (row->mirrors[i]->peer == peer)
            return true;
    return false;
}

/* Whether the occupant entered through a peer that is no longer home to its address. */
static bool room_compare_is_stray(struct apply *a, uint64_t peer,
                                  const Store__RoomOccupantRow *occupant)
{
    return occupant->peer == peer && apply_peer_of(a, span_text(occupant->address)) != peer;
}

uint64_t apply_room_compare_digest(struct apply *a, uint64_t peer,
                                   const struct apply_room_row *room)
{
    if (room->row->host_peer != peer && !room_compare_is_mirrored(room->row, peer))
        return 0;
    const struct apply_room_row_list occupants = apply_room_row_occupants(a, room->name);
    const uint64_t digest = room_compare_hash(a, peer, room, occupants);

    for (size_t i = 0; i < occupants.count; i++) {
        const Store__RoomOccupantRow *occupant = occupants.rows[i];
        if (!room->row->host_peer && room_compare_is_stray(a, peer, occupant))
            return digest ^ 2;
        if (room->row->host_peer && apply_is_local(a, span_text(occupant->address)) &&
            !apply_room_compare_is_live(a, occupant))
            return digest ^ 4;
    }
    return digest;
}

bool apply_room_compare_is_live(struct apply *a, const Store__RoomOccupantRow *occupant)
{
    const Store__SessionRow *session =
        apply_session_find(a, span_of(occupant->session_id.data, occupant->session_id.len));
    return session && !session->ended_us;
}

bool apply_room_compare_matches(struct apply *a, const struct apply_room_row *mirror,
                                uint64_t digest)
{
    return digest == room_compare_hash(a, mirror->row->host_peer, mirror,
                                       apply_room_row_occupants(a, mirror->name));
}

static void room_compare_remove_strays(struct apply *a, uint64_t peer,
                                       struct apply_room_row *room)
{
    const struct apply_room_row_list occupants = apply_room_row_occupants(a, room->name);
    Store__RoomEvent event = STORE__ROOM_EVENT__INIT;

    event.cause = STORE__ROOM_EVENT__CAUSE__ENDED;
    for (size_t i = 0; i < occupants.count; i++)
        if (room_compare_is_stray(a, peer, occupants.rows[i]))
            apply_occupant_change(a, room, occupants.rows[i], occupants.rows[i]->affiliation,
                                  STORE__ROOM_ROLE__ROLE_NONE, &event);
    apply_occupant_settle(a, room);
}

void apply_room_compare_repair(struct apply *a, uint64_t peer, struct span name)
{
    Peering__RoomUpdate update = PEERING__ROOM_UPDATE__INIT;
    struct apply_room_row room;

    if (apply_room_row_find(a, name, &room) && room_compare_is_mirrored(room.row, peer)) {
        room_compare_remove_strays(a, peer, &room);
        update.digest = apply_room_compare_digest(a, peer, &room);
    }
    update.kind =
        update.digest ? PEERING__ROOM_UPDATE__KIND__VERIFY : PEERING__ROOM_UPDATE__KIND__CLOSE;
    update.room = apply_text(a, name);
    apply_outbox_add_unlimited(a, peer, &update);
}
