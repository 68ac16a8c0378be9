/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/read/read_room.h"

#include "base/sys/failed_read.h"
#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "base/util/decimal.h"
#include "base/util/strbuf.h"
#include "proto/archive/stored_payload.h"
#include "proto/auth/address.h"
#include "replication/raft/level_past.h"
#include "replication/read/read.h"
#include "replication/read/read_compliance.h"
#include "replication/read/read_core.h"
#include "replication/read/read_defaults.h"
#include "replication/read/read_guest.h"
#include "replication/read/read_node.h"
#include "replication/read/read_team.h"
#include "replication/read/routing.h"
#include "replication/state/statedb.h"

/* ---- Rooms ------------------------------------------------------------------------------ */

static int read_room_row(const struct statedb_view *view, struct span room, bool is_tombstone,
                         Store__RoomRow **ret_row)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    Store__RoomRow *row = NULL;

    keyspace_room(&key, KEYSPACE_GROUP, KEYSPACE_ROOM, room);
    const int rc = READ_ROW(view, KEYSPACE_ROOMS, &key, store__room_row, &row);
    if (rc != 1)
        return rc;
    if ((row->tombstone != NULL) != is_tombstone) {
        store__room_row__free_unpacked(row, NULL);
        return 0;
    }
    *ret_row = row;
    return 1;
}

int read_room(const struct statedb_view *view, struct span room, Store__RoomRow **ret_row)
{
    return read_room_row(view, room, false, ret_row);
}

int read_room_tombstone(const struct statedb_view *view, struct span room,
                        Store__RoomRow **ret_row)
{
    return read_room_row(view, room, true, ret_row);
}

int read_room_vcard(const struct statedb_view *view, struct span room,
                    Store__RoomVcard **ret_row)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};

    keyspace_room(&key, KEYSPACE_GROUP, KEYSPACE_ROOM_VCARD, room);
    return READ_ROW(view, KEYSPACE_ROOMS, &key, store__room_vcard, ret_row);
}

struct read_room_page read_room_page_open(const struct statedb_view *view, struct span after,
                                          size_t max, int *ret_rc)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};

    keyspace_room(&key, KEYSPACE_GROUP, KEYSPACE_ROOM, SPAN_NONE);
    const size_t prefix_size = key.size;
    if (!span_is_none(after)) {
        keyspace_room(&key, KEYSPACE_GROUP, KEYSPACE_ROOM, after);
        strbuf_add_byte(&key, '\0'); /* the first key after it */
    }
    return (struct read_room_page){
        .cursor = read_cursor_from(view, KEYSPACE_ROOMS, &key, prefix_size, ret_rc),
        .left = max};
}

bool read_room_page_next(struct read_room_page *it)
{
    if (it->left == 0)
        return false;
    it->left--;
    do
        it->row = READ_NEXT(&it->cursor, store__room_row);
    while (it->row && it->row->tombstone);
    if (it->row)
        it->room = read_tagged_text(it->cursor.key, 0);
    return it->row != NULL;
}

/* ---- Options ---------------------------------------------------------------------------- */

/* By RoomConfig.private_role. A visitor is anyone. */
static const char *const read_room_private_senders[] = {"anyone", "anyone", "participants",
                                                        "moderators"};

const char *read_room_private_messages(const Store__RoomConfig *config)
{
    return config->is_private_off
               ? "none"
               : read_room_private_senders[(unsigned)config->private_role % 4];
}

bool read_room_parse_private_messages(const char *word, Store__RoomConfig *config)
{
    unsigned role = 0;

    while (role < 4 && strcmp(word, read_room_private_senders[role]) != 0)
        role++;
    config->is_private_off = strcmp(word, "none") == 0;
    config->private_role = (Store__RoomRole)(role % 4);
    return role < 4 || config->is_private_off;
}

/* The admin API stores these values in their usual spelling. */
static void read_room_take_default(struct arena *arena, Store__RoomConfig *c, struct span name,
                                   const Store__SettingRow *row)
{
    const struct {
        const char *name, *value;
        protobuf_c_boolean *option;
    } switches[] = {
        {"persistent", "true", &c->is_persistent},
        {"listed", "false", &c->is_hidden},
        {"members_only", "true", &c->is_members_only},
        {"moderated", "true", &c->is_moderated},
        {"non_anonymous", "true", &c->is_open},
        {"archived", "false", &c->is_passing},
        {"change_subject", "true", &c->is_subject_free},
        {"allow_invites", "true", &c->is_invite_free},
    };

    if (!span_has_prefix(name, SPAN(READ_ROOM_DEFAULTS)))
        return;
    name = span_from(name, strlen(READ_ROOM_DEFAULTS));
    for (size_t i = 0; i < COUNT_OF(switches); i++)
        if (span_is(name, switches[i].name))
            *switches[i].option = strcmp(row->value, switches[i].value) == 0;
    if (span_is(name, "private_messages"))
        (void)read_room_parse_private_messages(row->value, c);
    else if (span_is(name, "max_occupants"))
        (void)decimal_u32(span_text(row->value), &c->occupants_max);
    else if (span_is(name, "large_above"))
        (void)decimal_u32(span_text(row->value), &c->large_above);
    else if (span_is(name, "language"))
        c->lang = arena_text(arena, span_text(row->value));
}

int read_room_defaults(const struct statedb_view *view, struct arena *arena,
                       Store__RoomConfig *ret_config)
{
    store__room_config__init(ret_config);
    ret_config->large_above = READ_ROOM_LARGE_ABOVE;
    int rc = read_defaults_are_present(view);
    if (rc < 0)
        return rc;
    ret_config->is_open = rc == 1; /* rooms.default_non_anonymous */
    rc = 0;
    READ_EACH (read_settings, it, view, &rc)
        read_room_take_default(arena, ret_config, it.name, it.row);
    uint32_t level = 0;
    const int level_rc = read_node_level(view, &level);
    if (level < LEVEL_LARGE_ROOMS)
        ret_config->large_above = 0;
    return level_rc < 0 ? level_rc : rc;
}

/* ---- Messages --------------------------------------------------------------------------- */

bool read_room_is_history(const Store__MessageRow *m)
{
    if (m->room && (m->room->is_subject || m->room->is_retracted || m->room->only_user[0]))
        return false;
    return !(m->kind & READ_COMPLIANCE_NO_CONTENT) &&
           !stored_payload_has_reactions(span_of(m->body.data, m->body.len));
}

bool read_room_is_notice(const Store__MessageRow *m)
{
    return m->room && !m->room->nick[0] && (m->kind & READ_COMPLIANCE_NO_CONTENT) &&
           strcmp(m->from, m->to) == 0;
}

const Store__MessageRow *read_room_private_for(const Store__MessageRow *m, struct span user,
                                               struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    const struct span from = span_text(m->from), to = span_text(m->to);

    if (!read_room_is_private(m))
        return m;
    Store__MessageRow *own = arena_zeroed(arena, sizeof(*own));
    *own = *m;
    own->room = NULL;
    if (!span_equal(address_bare_of(from), user)) {
        strbuf_printf(&text, "%.*s/%s", (int)span_index(to, '/'), m->to, m->room->nick);
        own->from = arena_text(arena, strbuf_span(&text));
        own->to = arena_text(arena, user);
        strbuf_clear(&text);
    }
    if (m->body.len)
        strbuf_add(&text, span_of(m->body.data, m->body.len));
    stored_payload_add_muc_user(&text);
    own->body =
        (ProtobufCBinaryData){text.size, (uint8_t *)arena_text(arena, strbuf_span(&text))};
    return own;
}

/* ---- Members ---------------------------------------------------------------------------- */

int read_room_standing(const struct statedb_view *view, struct span room, struct span address,
                       Store__RoomMemberRow **ret_row)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};

    keyspace_room_text(&key, KEYSPACE_GROUP, KEYSPACE_ROOM_MEMBER, room, address);
    return READ_ROW(view, KEYSPACE_ROOMS, &key, store__room_member_row, ret_row);
}

int read_room_member(const struct statedb_view *view, struct span room, struct span address,
                     Store__RoomMemberRow **ret_row)
{
    READ_OWNED Store__RoomMemberRow *row = NULL;
    const int rc = read_room_standing(view, room, address, &row);

    if (rc != 1 || !row->affiliation)
        return MIN(rc, 0);
    *ret_row = STEAL(row);
    return 1;
}

bool read_room_has_team_of(const struct statedb_view *view, struct span room, struct span user)
{
    CLEANUP(strbuf_done) struct strbuf key = {0}, value = {0};

    READ_EACH (read_team_of, it, view, user, NULL) {
        keyspace_mention(&key, KEYSPACE_GROUP, it.team, KEYSPACE_MENTION_TEAM_ROOM, room);
        if (statedb_get(view, KEYSPACE_MENTIONS, strbuf_span(&key), &value) == 1)
            return true;
    }
    return false;
}

bool read_room_is_listed_for(const struct statedb_view *view, struct span room,
                             const Store__RoomRow *row, struct span user)
{
    if (!row->config || row->is_locked || row->host_peer)
        return false;
    return !row->config->is_hidden ||
           (row->n_teams > 0 && read_room_has_team_of(view, room, user) &&
            read_room_affiliation(view, room, user) >=
                STORE__ROOM_AFFILIATION__AFFILIATION_MEMBER);
}

static Store__RoomAffiliation room_find_affiliation(const struct statedb_view *view,
                                                    struct span room, struct span user)
{
    READ_OWNED Store__RoomMemberRow *own = NULL;
    READ_OWNED Store__RoomMemberRow *domain = NULL;

    if (read_room_standing(view, room, user, &own) == 1 && own->affiliation)
        return own->affiliation;
    if (read_guest_is(view, user))
        return STORE__ROOM_AFFILIATION__AFFILIATION_NONE;
    const bool is_shut_out = own && own->is_shut_out;
    if (!is_shut_out && read_room_has_team_of(view, room, user))
        return STORE__ROOM_AFFILIATION__AFFILIATION_MEMBER;
    if (read_room_member(view, room, routing_domain(user), &domain) != 1 ||
        (is_shut_out && domain->affiliation != STORE__ROOM_AFFILIATION__AFFILIATION_OUTCAST))
        return STORE__ROOM_AFFILIATION__AFFILIATION_NONE;
    return read_room_is_for_domains(domain->affiliation) &&
                   read_node_has_level(view, LEVEL_ROOM_DOMAINS)
               ? domain->affiliation
               : STORE__ROOM_AFFILIATION__AFFILIATION_NONE;
}

Store__RoomAffiliation read_room_affiliation(const struct statedb_view *view, struct span room,
                                             struct span user)
{
    const uint64_t mark = failed_read_mark();
    const Store__RoomAffiliation found = room_find_affiliation(view, room, user);

    return failed_read_since(mark) ? STORE__ROOM_AFFILIATION__AFFILIATION_OUTCAST : found;
}

struct read_room_members read_room_members_open(const struct statedb_view *view,
                                                struct span room, int *ret_rc)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};

    keyspace_room(&key, KEYSPACE_GROUP, KEYSPACE_ROOM_MEMBER, room);
    return (struct read_room_members){
        .cursor = read_cursor_prefix(view, KEYSPACE_ROOMS, &key, ret_rc)};
}

bool read_room_members_next(struct read_room_members *it)
{
    do
        it->row = READ_NEXT(&it->cursor, store__room_member_row);
    while (it->row && !it->row->affiliation);
    if (it->row)
        it->address = keyspace_text_at(it->cursor.key, 1);
    return it->row != NULL;
}

struct read_room_standings read_room_standings_open(const struct statedb_view *view,
                                                    struct span room, int *ret_rc)
{
    return (struct read_room_standings){.cursor =
                                            read_room_members_open(view, room, ret_rc).cursor};
}

bool read_room_standings_next(struct read_room_standings *it)
{
    it->row = READ_NEXT(&it->cursor, store__room_member_row);
    if (it->row)
        it->address = keyspace_text_at(it->cursor.key, 1);
    return it->row != NULL;
}

/* ---- Occupants -------------------------------------------------------------------------- */

int read_room_occupant(const struct statedb_view *view, struct span room,
                       struct span session_id, Store__RoomOccupantRow **ret_row)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};

    keyspace_room_occupant(&key, KEYSPACE_GROUP, room, session_id);
    return READ_ROW(view, KEYSPACE_ROOMS, &key, store__room_occupant_row, ret_row);
}

int read_room_nick(const struct statedb_view *view, struct span room, struct span nick,
                   Store__RoomOccupantRow **ret_row)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    READ_OWNED Store__RoomNickRow *row = NULL;

    keyspace_room_text(&key, KEYSPACE_GROUP, KEYSPACE_ROOM_NICK, room, nick);
    int rc = READ_ROW(view, KEYSPACE_ROOMS, &key, store__room_nick_row, &row);
    if (rc != 1)
        return rc;
    if (row->n_session_ids > 0) {
        const ProtobufCBinaryData id = row->session_ids[0];
        rc = read_room_occupant(view, room, span_of(id.data, id.len), ret_row);
    }
    return rc;
}

int read_room_nick_each(const struct statedb_view *view, struct span room, struct span nick,
                        read_room_occupant_fn each, void *arg)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    READ_OWNED Store__RoomNickRow *row = NULL;
    bool is_over = false;

    keyspace_room_text(&key, KEYSPACE_GROUP, KEYSPACE_ROOM_NICK, room, nick);
    int rc = READ_ROW(view, KEYSPACE_ROOMS, &key, store__room_nick_row, &row);
    for (size_t i = 0; rc == 1 && i < row->n_session_ids && !is_over; i++) {
        const ProtobufCBinaryData id = row->session_ids[i];
        READ_OWNED Store__RoomOccupantRow *occupant = NULL;
        const int found = read_room_occupant(view, room, span_of(id.data, id.len), &occupant);
        if (found < 0)
            rc = found;
        if (found != 1)
            continue;
        is_over = !each(occupant, arg);
    }
    return rc < 0 ? rc : 0;
}

struct read_room_occupants read_room_occupants_open(const struct statedb_view *view,
                                                    struct span room, int *ret_rc)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};

    keyspace_room(&key, KEYSPACE_GROUP, KEYSPACE_ROOM_OCCUPANT, room);
    return (struct read_room_occupants){
        .cursor = read_cursor_prefix(view, KEYSPACE_ROOMS, &key, ret_rc)};
}

bool read_room_occupants_next(struct read_room_occupants *it)
{
    it->row = READ_NEXT(&it->cursor, store__room_occupant_row);
    return it->row != NULL;
}

struct read_room_entered read_room_entered_open(const struct statedb_view *view,
                                                struct span session_id, int *ret_rc)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    Store__RoomSessionRow *row = NULL;
    struct read_cursor c = read_cursor_empty(view, ret_rc);

    keyspace_room_session(&key, KEYSPACE_GROUP, session_id);
    (void)read_cursor_check(
        &c, READ_ROW(view, KEYSPACE_ROOMS, &key, store__room_session_row, &row));
    c.row = row ? &row->base : NULL;
    return (struct read_room_entered){.cursor = c, .row = row};
}

bool read_room_entered_next(struct read_room_entered *it)
{
    if (!it->row || it->next == it->row->n_rooms)
        return false;
    it->room = span_text(it->row->rooms[it->next++]);
    return true;
}
