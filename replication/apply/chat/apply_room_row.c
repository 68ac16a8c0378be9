/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/chat/apply_room_row.h"

#include "base/util/cleanup.h"
#include "proto/rpc/rpc_message.h"
#include "replication/apply/apply.h"
#include "replication/apply/apply_event.h"
#include "replication/apply/apply_grace.h"
#include "replication/apply/chat/apply_message.h"
#include "replication/apply/chat/apply_nick.h"
#include "replication/apply/chat/apply_occupant.h"
#include "replication/apply/chat/apply_room_end.h"
#include "replication/apply/chat/room_privilege.h"
#include "replication/apply/compliance/apply_holds.h"
#include "replication/apply/compliance/apply_room_readers.h"
#include "replication/apply/peer/apply_homes.h"
#include "replication/apply/peer/apply_room_host.h"
#include "replication/apply/user/apply_guest_row.h"
#include "replication/raft/level_past.h"
#include "replication/read/read_archive.h"
#include "replication/read/read_guest.h"
#include "replication/read/read_room.h"
#include "replication/read/routing.h"

enum { ROOM_ROW_EXPIRY_STEP = 64 }; /* tombstones */
enum { ROOM_ROW_PERSON_MAX = 64 };  /* further sessions of a user count as people */

static struct span room_row_id(ProtobufCBinaryData session_id)
{
    return span_of(session_id.data, session_id.len);
}

/* ---- Rooms ------------------------------------------------------------------------------ */

static Store__RoomRow *room_row_get(struct apply *a, struct span name)
{
    keyspace_room(&a->key, a->group, KEYSPACE_ROOM, name);
    return APPLY_GET(a, KEYSPACE_ROOMS, store__room_row);
}

const Store__RoomTombstone *apply_room_row_tombstone(struct apply *a, struct span name)
{
    const Store__RoomRow *row = room_row_get(a, name);
    return row ? row->tombstone : NULL;
}

bool apply_room_row_find(struct apply *a, struct span name, struct apply_room_row *ret_room)
{
    Store__RoomRow *row = room_row_get(a, name);

    if (!row || row->tombstone)
        return false;
    *ret_room = (struct apply_room_row){name, row};
    return true;
}

void apply_room_row_put(struct apply *a, const struct apply_room_row *room)
{
    keyspace_room(&a->key, a->group, KEYSPACE_ROOM, room->name);
    apply_put(a, KEYSPACE_ROOMS, &room->row->base);
}

static uint64_t room_row_count(struct apply *a)
{
    keyspace_cluster(&a->key, a->group, KEYSPACE_CLUSTER_ROOM_COUNT);
    return apply_get_number(a, KEYSPACE_CLUSTER);
}

bool apply_room_row_create(struct apply *a, struct span name, ProtobufCBinaryData secret,
                           uint32_t rooms_max, struct apply_room_row *ret_room)
{
    const uint64_t count = room_row_count(a);
    Store__RoomRow *row = RPC_MESSAGE_NEW(a->arena, store__room_row);

    if (rooms_max && count >= rooms_max)
        return false;
    apply_put_number(a, KEYSPACE_CLUSTER, count + 1);
    row->config = RPC_MESSAGE_NEW(a->arena, store__room_config);
    row->created_us = a->stamp_us;
    row->created_index = row->config_index = a->index;
    row->secret = secret;
    if (!apply_peer_of(a, name))
        apply_event(a, "room.created", name, SPAN_NONE);
    *ret_room = (struct apply_room_row){name, row};
    return true;
}

void apply_room_row_set_maker(struct apply *a, const struct apply_room_row *room,
                              struct span user)
{
    Store__CountersRow *counters = apply_counters(a, user);

    room->row->maker = apply_text(a, user);
    counters->room_count++;
    apply_counters_put(a, user, counters);
}

static void room_row_forget_maker(struct apply *a, const struct apply_room_row *room)
{
    const struct span maker = span_text(room->row->maker);
    Store__CountersRow *counters = maker.size ? apply_counters(a, maker) : NULL;

    if (!counters || counters->room_count == 0) /* the creator was removed */
        return;
    counters->room_count--;
    apply_counters_put(a, maker, counters);
}

static void room_row_delete_members(struct apply *a, const struct apply_room_row *deleted)
{
    const struct span room = deleted->name;

    keyspace_room(&a->key, a->group, KEYSPACE_ROOM_MEMBER, room);
    const struct apply_list rows = apply_list_prefix(a, KEYSPACE_ROOMS, SIZE_MAX);

    for (size_t i = 0; i < rows.count; i++) {
        const struct span address = keyspace_text_at(rows.rows[i].key, 1);
        const Store__RoomMemberRow *member =
            APPLY_UNPACK(a, rows.rows[i].value, store__room_member_row);
        apply_room_readers_member(a, room, address, member, NULL);
        if (member && member->guest_since_us)
            apply_guest_row_room_deleted(a, deleted, address);
        keyspace_mention(&a->key, a->group, address, KEYSPACE_MENTION_ROOM, room);
        apply_delete(a, KEYSPACE_MENTIONS);
        apply_delete_key(a, KEYSPACE_ROOMS, rows.rows[i].key);
    }
    keyspace_room(&a->key, a->group, KEYSPACE_ROOM_RESERVED, room);
    apply_delete_prefix(a, KEYSPACE_ROOMS);
}

void apply_room_row_set_vcard(struct apply *a, const struct apply_room_row *room,
                              const Store__RoomVcard *vcard)
{
    const bool had_vcard = room->row->has_vcard;

    room->row->has_vcard = vcard && vcard->payload.len > 0;
    room->row->avatar_hashes = room->row->has_vcard ? vcard->avatar_hashes : NULL;
    room->row->n_avatar_hashes = room->row->has_vcard ? vcard->n_avatar_hashes : 0;
    keyspace_room(&a->key, a->group, KEYSPACE_ROOM_VCARD, room->name);
    if (room->row->has_vcard)
        apply_put(a, KEYSPACE_ROOMS, &vcard->base);
    else if (had_vcard)
        apply_delete(a, KEYSPACE_ROOMS);
}

static void room_row_expiry_key(struct strbuf *key, uint32_t group, uint64_t until_us)
{
    keyspace_room(key, group, KEYSPACE_ROOM_TOMBSTONE, SPAN_NONE);
    strbuf_add_u64be(key, until_us);
}

size_t apply_room_row_tombstone_count(struct apply *a)
{
    keyspace_room(&a->key, a->group, KEYSPACE_ROOM_TOMBSTONE, SPAN_NONE);
    return apply_list_prefix(a, KEYSPACE_ROOMS, SIZE_MAX).count;
}

/* Peers see it as a hidden room, so that their users' joins come here. */
static void room_row_put_tombstone(struct apply *a, const struct apply_room_row *room)
{
    const struct span name = room->name;
    Store__RoomConfig config = STORE__ROOM_CONFIG__INIT;
    Store__RoomRow row = STORE__ROOM_ROW__INIT;

    config.is_hidden = true;
    row.config = &config;
    row.tombstone = room->row->tombstone;
    row.secret = room->row->secret; /* a repeated migration recognizes its room by it */
    row.wall_sides = room->row->wall_sides;
    row.walls_index = room->row->walls_index;
    apply_room_row_put(a, &(struct apply_room_row){name, &row});
    room_row_expiry_key(&a->key, a->group, row.tombstone->until_us);
    strbuf_add(&a->key, name);
    apply_put_bytes(a, KEYSPACE_ROOMS, SPAN(""));
    apply_homes_room_changed(a, name, &row);
}

static void room_row_expire_tombstones(struct apply *a)
{
    CLEANUP(strbuf_done) struct strbuf upper = {0};

    room_row_expiry_key(&upper, a->group, a->stamp_us);
    room_row_expiry_key(&a->key, a->group, 0);
    const struct apply_list rows =
        apply_list_range(a, KEYSPACE_ROOMS, strbuf_span(&upper), ROOM_ROW_EXPIRY_STEP);
    for (size_t i = 0; i < rows.count; i++) {
        const struct span name = span_from(rows.rows[i].key, upper.size);
        const Store__RoomTombstone *tombstone = apply_room_row_tombstone(a, name);
        if (tombstone && tombstone->until_us < a->stamp_us) { /* the name may be in use again */
            apply_delete(a, KEYSPACE_ROOMS);
            apply_homes_room_changed(a, name, NULL);
        }
        apply_delete_key(a, KEYSPACE_ROOMS, rows.rows[i].key);
    }
}

void apply_room_row_delete(struct apply *a, const struct apply_room_row *room)
{
    const bool keeps_messages = apply_room_end_keep(a, room->name, room->row);

    apply_room_row_set_vcard(a, room, NULL);
    room_row_forget_maker(a, room);
    if (room->row->member_count > 0 || room->row->unaffiliated_count > 0)
        room_row_delete_members(a, room);
    while (room->row->n_teams > 0)
        apply_room_row_set_team(a, room, room->row->teams[0], false);
    apply_room_readers_end_room(a, room->name);
    if (room->row->archive) {
        keyspace_mention(&a->key, a->group, SPAN(""), KEYSPACE_MENTION_POLICY, room->name);
        apply_delete(a, KEYSPACE_MENTIONS);
        apply_grace_forget(a, room->name);
    }
    keyspace_room(&a->key, a->group, KEYSPACE_ROOM, room->name);
    apply_delete(a, KEYSPACE_ROOMS);
    const uint64_t count = room_row_count(a);
    apply_put_number(a, KEYSPACE_CLUSTER, count > 0 ? count - 1 : 0);
    if (!keeps_messages)
        apply_room_end_archive(a, room->name);
    if (!room->row->host_peer)
        apply_event(a, "room.removed", room->name, SPAN_NONE);
    if (room->row->tombstone)
        room_row_put_tombstone(a, room);
    else if (!room->row->host_peer)
        apply_homes_room_changed(a, room->name, NULL);
}

void apply_room_row_trim(struct apply *a)
{
    apply_room_end_sweep(a);
    room_row_expire_tombstones(a);
}

bool apply_room_row_has_message(struct apply *a, struct span room, uint64_t index)
{
    return apply_checked(a, read_archive_has(a->view, room, index)) == 1;
}

/* ---- Members and outcasts ---------------------------------------------------------------- */

Store__RoomMemberRow *apply_room_row_standing(struct apply *a, struct span room,
                                              struct span address)
{
    keyspace_room_text(&a->key, a->group, KEYSPACE_ROOM_MEMBER, room, address);
    return APPLY_GET(a, KEYSPACE_ROOMS, store__room_member_row);
}

Store__RoomMemberRow *apply_room_row_member(struct apply *a, struct span room,
                                            struct span address)
{
    Store__RoomMemberRow *row = apply_room_row_standing(a, room, address);

    return row && row->affiliation ? row : NULL;
}

Store__RoomRole apply_room_row_role(struct apply *a, struct span room, struct span address,
                                    Store__RoomRole role)
{
    const Store__RoomMemberRow *row =
        apply_room_row_standing(a, room, address_bare_of(address));

    return role && row && row->role ? row->role : role;
}

bool apply_room_row_is_domain(struct apply *a, struct span address)
{
    return span_index(address, '@') == address.size && apply_has_level(a, LEVEL_ROOM_DOMAINS);
}

bool apply_room_row_has_team_of(struct apply *a, struct span room, struct span user)
{
    const Store__CountersRow *counters = apply_counters(a, user);

    for (size_t i = 0; i < counters->n_teams; i++) {
        keyspace_mention(&a->key, a->group, span_text(counters->teams[i]),
                         KEYSPACE_MENTION_TEAM_ROOM, room);
        if (apply_has(a, KEYSPACE_MENTIONS))
            return true;
    }
    return false;
}

void apply_room_row_set_team(struct apply *a, const struct apply_room_row *room,
                             const char *team, bool is_member)
{
    Store__RoomRow *row = room->row;
    char **teams = arena_zeroed(a->arena, (row->n_teams + 1) * sizeof(char *));
    size_t count = 0;

    for (size_t i = 0; i < row->n_teams; i++)
        if (strcmp(row->teams[i], team) != 0)
            teams[count++] = row->teams[i];
    if (is_member != (count < row->n_teams))
        apply_room_readers_team(a, room->name, team, is_member);
    keyspace_mention(&a->key, a->group, span_text(team), KEYSPACE_MENTION_TEAM_ROOM,
                     room->name);
    if (is_member) {
        teams[count++] = apply_text(a, span_text(team));
        apply_put_bytes(a, KEYSPACE_MENTIONS, SPAN(""));
    } else {
        apply_delete(a, KEYSPACE_MENTIONS);
    }
    row->teams = teams;
    row->n_teams = count;
}

/* By the index, retention visits the room later: the general trim passes a message once. */
void apply_room_row_set_archive(struct apply *a, const struct apply_room_row *room,
                                Store__ArchivePolicy *policy)
{
    policy = apply_holds_merge(a, room->row->archive, policy);
    apply_holds_changed(a, READ_HOLD_ROOM, room->name, room->row->archive, policy);
    room->row->archive = policy;
    apply_grace_changed(a);
    keyspace_mention(&a->key, a->group, SPAN(""), KEYSPACE_MENTION_POLICY, room->name);
    apply_put_bytes(a, KEYSPACE_MENTIONS, SPAN(""));
}

Store__RoomAffiliation apply_room_row_affiliation(struct apply *a, struct span room,
                                                  struct span address)
{
    const Store__RoomMemberRow *row = apply_room_row_standing(a, room, address);
    const bool is_shut_out = row && row->is_shut_out;

    if (row && row->affiliation)
        return row->affiliation;
    if (read_guest_is(a->view, address))
        return ROOM_PRIVILEGE_NONE;
    if (!is_shut_out && apply_room_row_has_team_of(a, room, address))
        return ROOM_PRIVILEGE_MEMBER;
    row = apply_room_row_member(a, room, routing_domain(address));
    if (row && is_shut_out && row->affiliation != ROOM_PRIVILEGE_OUTCAST)
        return ROOM_PRIVILEGE_NONE;
    return row && read_room_is_for_domains(row->affiliation) &&
                   apply_has_level(a, LEVEL_ROOM_DOMAINS)
               ? row->affiliation
               : ROOM_PRIVILEGE_NONE;
}

static bool room_row_is_owner(const Store__RoomMemberRow *row)
{
    return row && row->affiliation == ROOM_PRIVILEGE_OWNER;
}

/* Changes an address's reserved nick from `former` to `nick`; empty means none. */
static void room_row_reserve(struct apply *a, struct span room, struct span address,
                             const char *former, const char *nick)
{
    if (strcmp(former, nick) == 0)
        return;
    if (former[0]) {
        keyspace_room_text(&a->key, a->group, KEYSPACE_ROOM_RESERVED, room, span_text(former));
        apply_delete(a, KEYSPACE_ROOMS);
    }
    if (nick[0]) {
        keyspace_room_text(&a->key, a->group, KEYSPACE_ROOM_RESERVED, room, span_text(nick));
        apply_put_bytes(a, KEYSPACE_ROOMS, address);
    }
}

static bool room_row_succeeds_before(const Store__RoomMemberRow *one,
                                     const Store__RoomMemberRow *other)
{
    const bool is_silenced = one->role == ROOM_PRIVILEGE_VISITOR;

    if (is_silenced != (other->role == ROOM_PRIVILEGE_VISITOR))
        return !is_silenced;
    return one->affiliation == other->affiliation ? one->stamp_us < other->stamp_us
                                                  : one->affiliation > other->affiliation;
}

bool apply_room_row_successor(struct apply *a, const struct apply_room_row *room,
                              struct span *ret_user)
{
    const Store__RoomMemberRow *best = NULL;
    /* Anybody can register as a member of an open room. */
    const Store__RoomAffiliation lowest =
        room->row->config->is_members_only ? ROOM_PRIVILEGE_MEMBER : ROOM_PRIVILEGE_ADMIN;

    keyspace_room(&a->key, a->group, KEYSPACE_ROOM_MEMBER, room->name);
    const struct apply_list all = apply_list_prefix(a, KEYSPACE_ROOMS, SIZE_MAX);
    for (size_t i = 0; room->row->owner_count == 1 && i < all.count; i++) {
        const Store__RoomMemberRow *m =
            APPLY_UNPACK(a, all.rows[i].value, store__room_member_row);
        const struct span user = keyspace_text_at(all.rows[i].key, 1);
        if (!m || m->affiliation < lowest || m->affiliation == ROOM_PRIVILEGE_OWNER ||
            m->guest_since_us || (best && !room_row_succeeds_before(m, best)) ||
            apply_room_row_is_domain(a, user) ||
            !(apply_is_local(a, user) || apply_peer_of(a, user) > ROUTING_FEDERATION))
            continue;
        best = m;
        *ret_user = user;
    }
    return best != NULL;
}

void apply_room_row_put_standing(struct apply *a, struct apply_room_row *room,
                                 struct span address, const Store__RoomMemberRow *standing)
{
    const Store__RoomMemberRow *former = apply_room_row_standing(a, room->name, address);
    Store__RoomMemberRow copy = *standing, *member = &copy;

    apply_guest_row_member(a, room, address, former, member);
    const bool is_member = member->affiliation != ROOM_PRIVILEGE_NONE;
    const bool is_kept = is_member || member->role || member->is_removed;
    if (!is_member)
        member->nick = member->reason = UNCONST("");
    room->row->member_count += (uint32_t)is_member - (uint32_t)(former && former->affiliation);
    room->row->unaffiliated_count +=
        (uint32_t)(is_kept && !is_member) - (uint32_t)(former && !former->affiliation);
    room->row->owner_count +=
        (uint32_t)room_row_is_owner(member) - (uint32_t)room_row_is_owner(former);
    keyspace_room_text(&a->key, a->group, KEYSPACE_ROOM_MEMBER, room->name, address);
    if (is_kept)
        apply_put(a, KEYSPACE_ROOMS, &member->base);
    else if (former)
        apply_delete(a, KEYSPACE_ROOMS);
    room_row_reserve(a, room->name, address, former ? former->nick : "", member->nick);
    if (member->affiliation != (former ? former->affiliation : ROOM_PRIVILEGE_NONE))
        apply_event_room_changed(a, room->name, address);
    apply_room_readers_member(a, room->name, address, former, member);
    if (is_kept == (former != NULL))
        return;
    keyspace_mention(&a->key, a->group, address, KEYSPACE_MENTION_ROOM, room->name);
    if (is_kept)
        apply_put_bytes(a, KEYSPACE_MENTIONS, SPAN(""));
    else
        apply_delete(a, KEYSPACE_MENTIONS);
}

void apply_room_row_put_member(struct apply *a, struct apply_room_row *room,
                               struct span address, const Store__RoomMemberRow *member)
{
    const Store__RoomMemberRow *former = apply_room_row_standing(a, room->name, address);
    Store__RoomMemberRow standing = *member;

    if (former && former->role) {
        /* Somebody who has lost access with a team keeps only a silence. */
        const bool was_out = room->row->config->is_members_only &&
                             !apply_room_row_affiliation(a, room->name, address);
        if (!was_out || former->role == ROOM_PRIVILEGE_VISITOR)
            standing.role = room_privilege_kept_role(former->role, member->affiliation);
    }
    apply_room_row_put_standing(a, room, address, &standing);
}

bool apply_room_row_is_reserved(struct apply *a, struct span room, const char *nick,
                                struct span address)
{
    if (apply_nick_is_servers(a, nick) || apply_nick_imitates_guest(a, nick, address))
        return true;
    keyspace_room_text(&a->key, a->group, KEYSPACE_ROOM_RESERVED, room, span_text(nick));
    return apply_has(a, KEYSPACE_ROOMS) && !span_equal(strbuf_span(&a->value), address);
}

void apply_room_row_rename_member(struct apply *a, struct span user, struct span to)
{
    const Store__RoomMemberRow none = STORE__ROOM_MEMBER_ROW__INIT;

    keyspace_text(&a->key, a->group, user);
    strbuf_add_byte(&a->key, KEYSPACE_MENTION_ROOM);
    const struct apply_list rows = apply_list_prefix(a, KEYSPACE_MENTIONS, SIZE_MAX);
    for (size_t i = 0; i < rows.count; i++) {
        struct apply_room_row room;
        if (!apply_room_row_find(a, span_from(keyspace_text_at(rows.rows[i].key, 1), 1), &room))
            continue;
        const Store__RoomMemberRow *member = apply_room_row_standing(a, room.name, user);
        apply_room_row_put_standing(a, &room, user, &none);
        apply_occupant_notify_absent(a, &room, user);
        if (member && !span_is_none(to)) {
            apply_room_row_put_standing(a, &room, to, member);
            apply_occupant_notify_absent(a, &room, to);
        }
        const bool is_maker = span_is(user, room.row->maker);
        if (is_maker && !span_is_none(to))
            room.row->maker = apply_text(a, to);
        else if (is_maker && apply_has_level(a, LEVEL_ROOM_MAKERS))
            room.row->maker = UNCONST(""); /* or it would count for the address's next holder */
        apply_room_row_put(a, &room);
    }
}

void apply_room_row_forget(struct apply *a, struct span user)
{
    apply_room_row_rename_member(a, user, SPAN_NONE);
}

/* ---- Occupants -------------------------------------------------------------------------- */

Store__RoomOccupantRow *apply_room_row_occupant(struct apply *a, struct span room,
                                                ProtobufCBinaryData session_id)
{
    keyspace_room_occupant(&a->key, a->group, room, room_row_id(session_id));
    return APPLY_GET(a, KEYSPACE_ROOMS, store__room_occupant_row);
}

/* Also sets a->key to the row's key. */
static Store__RoomSessionRow *room_row_session(struct apply *a, ProtobufCBinaryData session_id)
{
    keyspace_room_session(&a->key, a->group, room_row_id(session_id));
    Store__RoomSessionRow *row = APPLY_GET(a, KEYSPACE_ROOMS, store__room_session_row);
    return row ? row : RPC_MESSAGE_NEW(a->arena, store__room_session_row);
}

const Store__RoomSessionRow *apply_room_row_entered(struct apply *a,
                                                    ProtobufCBinaryData session_id)
{
    return room_row_session(a, session_id);
}

/* Also sets a->key to the row's key. */
static Store__RoomNickRow *room_row_nick(struct apply *a, struct span room, const char *nick)
{
    keyspace_room_text(&a->key, a->group, KEYSPACE_ROOM_NICK, room, span_text(nick));
    Store__RoomNickRow *row = APPLY_GET(a, KEYSPACE_ROOMS, store__room_nick_row);
    if (row)
        return row;
    row = RPC_MESSAGE_NEW(a->arena, store__room_nick_row);
    return row;
}

struct apply_room_row_list apply_room_row_by_nick(struct apply *a, struct span room,
                                                  const char *nick)
{
    const Store__RoomNickRow *row = room_row_nick(a, room, nick);
    struct apply_room_row_list list = {0};

    list.rows = arena_zeroed(a->arena, (row->n_session_ids + 1) * sizeof(void *));
    for (size_t i = 0; i < row->n_session_ids; i++) {
        Store__RoomOccupantRow *occupant =
            apply_room_row_occupant(a, room, row->session_ids[i]);
        if (occupant)
            list.rows[list.count++] = occupant;
    }
    return list;
}

struct apply_room_row_list apply_room_row_occupants(struct apply *a, struct span room)
{
    keyspace_room(&a->key, a->group, KEYSPACE_ROOM_OCCUPANT, room);
    const struct apply_list rows = apply_list_prefix(a, KEYSPACE_ROOMS, SIZE_MAX);
    struct apply_room_row_list list = {0};

    list.rows = arena_zeroed(a->arena, (rows.count + 1) * sizeof(void *));
    for (size_t i = 0; i < rows.count; i++) {
        Store__RoomOccupantRow *occupant =
            APPLY_UNPACK(a, rows.rows[i].value, store__room_occupant_row);
        if (occupant)
            list.rows[list.count++] = occupant;
    }
    return list;
}

void apply_room_row_put_occupant(struct apply *a, struct span room,
                                 const Store__RoomOccupantRow *row)
{
    keyspace_room_occupant(&a->key, a->group, room, room_row_id(row->session_id));
    apply_put(a, KEYSPACE_ROOMS, &row->base);
}

static void room_row_take_nick(struct apply *a, struct span room,
                               const Store__RoomOccupantRow *occupant)
{
    Store__RoomNickRow *row = room_row_nick(a, room, occupant->nick);
    ProtobufCBinaryData *ids =
        arena_zeroed(a->arena, (row->n_session_ids + 1) * sizeof(ids[0]));

    for (size_t i = 0; i < row->n_session_ids; i++)
        ids[i] = row->session_ids[i];
    ids[row->n_session_ids++] = occupant->session_id;
    row->session_ids = ids;
    apply_put(a, KEYSPACE_ROOMS, &row->base);
}

static void room_row_drop_nick(struct apply *a, struct span room,
                               const Store__RoomOccupantRow *occupant)
{
    Store__RoomNickRow *row = room_row_nick(a, room, occupant->nick);
    size_t left = 0;

    for (size_t i = 0; i < row->n_session_ids; i++)
        if (!span_equal(room_row_id(row->session_ids[i]), room_row_id(occupant->session_id)))
            row->session_ids[left++] = row->session_ids[i];
    row->n_session_ids = left;
    if (left > 0)
        apply_put(a, KEYSPACE_ROOMS, &row->base);
    else
        apply_delete(a, KEYSPACE_ROOMS);
}

bool apply_room_row_has_person(struct apply *a, struct span room, struct span user)
{
    keyspace_room_text(&a->key, a->group, KEYSPACE_ROOM_PERSON, room, user);
    const uint64_t count = apply_get_number(a, KEYSPACE_ROOMS);
    return count > 0 && count < ROOM_ROW_PERSON_MAX;
}

/* Sessions that entered before level 3 are not counted, so each of them is a person. */
static void room_row_count_person(struct apply *a, const struct apply_room_row *room,
                                  const Store__RoomOccupantRow *row, bool is_entering)
{
    if (room->row->host_peer || !apply_has_level(a, LEVEL_LARGE_ROOMS))
        return;
    keyspace_room_text(&a->key, a->group, KEYSPACE_ROOM_PERSON, room->name,
                       address_bare_of(span_text(row->address)));
    const uint64_t count = apply_get_number(a, KEYSPACE_ROOMS);
    const uint64_t others = count - (!is_entering && count > 0);
    if (others > 0 && others < ROOM_ROW_PERSON_MAX)
        room->row->extra_count += is_entering ? 1 : UINT32_MAX;
    if (others > 0 || is_entering)
        apply_put_number(a, KEYSPACE_ROOMS, others + is_entering);
    else
        apply_delete(a, KEYSPACE_ROOMS);
}

void apply_room_row_add_occupant(struct apply *a, struct apply_room_row *room,
                                 const Store__RoomOccupantRow *row)
{
    Store__RoomSessionRow *session = room_row_session(a, row->session_id);
    char **rooms = arena_zeroed(a->arena, (session->n_rooms + 1) * sizeof(rooms[0]));

    for (size_t i = 0; i < session->n_rooms; i++)
        rooms[i] = session->rooms[i];
    rooms[session->n_rooms++] = apply_text(a, room->name);
    session->rooms = rooms;
    apply_put(a, KEYSPACE_ROOMS, &session->base);
    apply_room_row_put_occupant(a, room->name, row);
    room_row_take_nick(a, room->name, row);
    room->row->occupant_count++;
    room_row_count_person(a, room, row, true);
    apply_room_host_count(a, room, row, true);
    apply_room_readers_visit(a, room, row, true);
}

void apply_room_row_rename_occupant(struct apply *a, struct span room,
                                    Store__RoomOccupantRow *row, char *nick)
{
    room_row_drop_nick(a, room, row);
    row->nick = nick;
    room_row_take_nick(a, room, row);
}

void apply_room_row_remove_occupant(struct apply *a, struct apply_room_row *room,
                                    const Store__RoomOccupantRow *row)
{
    Store__RoomSessionRow *session = room_row_session(a, row->session_id);
    size_t left = 0;

    for (size_t i = 0; i < session->n_rooms; i++)
        if (!span_is(room->name, session->rooms[i]))
            session->rooms[left++] = session->rooms[i];
    session->n_rooms = left;
    if (left > 0)
        apply_put(a, KEYSPACE_ROOMS, &session->base);
    else
        apply_delete(a, KEYSPACE_ROOMS);
    keyspace_room_occupant(&a->key, a->group, room->name, room_row_id(row->session_id));
    apply_delete(a, KEYSPACE_ROOMS);
    room_row_drop_nick(a, room->name, row);
    room->row->occupant_count--;
    room_row_count_person(a, room, row, false);
    apply_room_host_count(a, room, row, false);
    apply_room_readers_visit(a, room, row, false);
}
