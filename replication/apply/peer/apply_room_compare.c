/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/peer/apply_room_compare.h"

#include <openssl/sha.h>

#include "proto/rpc/rpc_message.h"
#include "replication/raft/level_past.h"
#include "replication/read/read.h"
#include "replication/read/read_peer_room.h"
#include "replication/read/read_room.h"

bool apply_room_compare_is_used(struct apply *a, uint64_t peer)
{
    const Store__PeerRow *row = read_peer(a->view, peer, a->arena);
    return row && !row->is_removing && read_peer_is_current(row) &&
           apply_has_level(a, LEVEL_PEER_ROOMS);
}

/* ---- Sequence numbers ------------------------------------------------------------------- */

/* Also sets a->key to the row's key. */
static uint64_t room_compare_sequence(struct apply *a, uint64_t peer, struct span name)
{
    read_peer_key(&a->key, KEYSPACE_PEER_ROOM_SEQUENCE, peer, name);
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

bool apply_room_compare_finds_gap(struct apply *a, const struct apply_room_row *mirror,
                                  uint64_t sequence)
{
    if (sequence == 0)
        return false;
    const uint64_t last = room_compare_sequence(a, mirror->row->host_peer, mirror->name);
    if (last & READ_PEER_ROOM_GAP)
        return false;
    const bool is_next = sequence == last + 1;
    apply_put_number(a, KEYSPACE_MENTIONS, is_next ? sequence : last | READ_PEER_ROOM_GAP);
    return !is_next;
}

void apply_room_compare_forget(struct apply *a, uint64_t peer, struct span name)
{
    if (room_compare_sequence(a, peer, name) > 0)
        apply_delete(a, KEYSPACE_MENTIONS);
}

/* ---- Digests ---------------------------------------------------------------------------- */

bool apply_room_compare_is_mirrored(const Store__RoomRow *row, uint64_t peer)
{
    for (size_t i = 0; i < row->n_mirrors; i++)
        if (row->mirrors[i]->peer == peer)
            return true;
    return false;
}

bool apply_room_compare_is_stray(struct apply *a, uint64_t peer,
                                 const Store__RoomOccupantRow *occupant)
{
    return occupant->peer == peer && apply_peer_of(a, span_text(occupant->address)) != peer;
}

bool apply_room_compare_is_live(struct apply *a, const Store__RoomOccupantRow *occupant)
{
    const struct span id = span_of(occupant->session_id.data, occupant->session_id.len);
    READ_OWNED Store__SessionRow *session = NULL;
    return apply_checked(a, read_session(a->view, id, &session)) == 1 && !session->ended_us;
}

struct room_compare_walk {
    struct apply *a;
    uint64_t peer;
    bool is_mirror;
    bool must_leave; /* an occupant */
    struct strbuf content;
};

static void room_compare_add(struct strbuf *content, ProtobufCBinaryData bytes)
{
    strbuf_add_u64be(content, bytes.len);
    strbuf_add(content, span_of(bytes.data, bytes.len));
}

static void room_compare_add_occupant(struct room_compare_walk *walk,
                                      const Store__RoomOccupantRow *occupant)
{
    const struct span address = span_text(occupant->address);

    room_compare_add(&walk->content, occupant->session_id);
    strbuf_printf(&walk->content, "%s\n%s\n%d %d\n", occupant->address, occupant->nick,
                  (int)occupant->affiliation, (int)occupant->role);
    if (walk->is_mirror ? apply_is_local(walk->a, address) &&
                              apply_has_user(walk->a, address_bare_of(address)) &&
                              !apply_room_compare_is_live(walk->a, occupant)
                        : apply_room_compare_is_stray(walk->a, walk->peer, occupant))
        walk->must_leave = true;
}

/* Never 0. The room's secret is included, so a peer without a mirror learns nothing from it. */
static uint64_t room_compare_hash(struct apply *a, uint64_t peer,
                                  const struct apply_room_row *room, bool *ret_must_leave)
{
    const Store__RoomRow *row = room->row;
    struct room_compare_walk walk = {.a = a, .peer = peer, .is_mirror = row->host_peer != 0};
    uint8_t hash[SHA256_DIGEST_LENGTH];

    strbuf_add_u64be(&walk.content, room_compare_sequence(a, peer, room->name));
    room_compare_add(&walk.content, row->secret);
    room_compare_add(&walk.content,
                     row->subject ? row->subject->body : (ProtobufCBinaryData){0});
    rpc_message_pack(&row->config->base, &walk.content);
    int rc = 0;
    READ_EACH (read_room_occupants, it, a->view, room->name, &rc)
        room_compare_add_occupant(&walk, it.row);
    (void)apply_checked(a, rc);
    (void)SHA256((const uint8_t *)walk.content.data, walk.content.size, hash);
    strbuf_wipe(&walk.content); /* it has the password */
    *ret_must_leave = walk.must_leave;
    return keyspace_tail_u64(span_of(hash, sizeof(hash)), sizeof(uint64_t)) | 1;
}

uint64_t apply_room_compare_digest(struct apply *a, uint64_t peer,
                                   const struct apply_room_row *room)
{
    bool must_leave = false;

    if (room->row->host_peer != peer && !apply_room_compare_is_mirrored(room->row, peer))
        return 0;
    const uint64_t digest = room_compare_hash(a, peer, room, &must_leave);
    if (!must_leave)
        return digest;
    return digest ^ (room->row->host_peer ? 2 : 4);
}

bool apply_room_compare_matches(struct apply *a, const struct apply_room_row *mirror,
                                uint64_t digest)
{
    bool must_leave = false;
    return digest == room_compare_hash(a, mirror->row->host_peer, mirror, &must_leave);
}
