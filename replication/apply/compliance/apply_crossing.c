/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/compliance/apply_crossing.h"

#include <string.h>

#include "base/util/utc_time.h"
#include "proto/rpc/rpc_message.h"
#include "replication/apply/apply.h"
#include "replication/apply/apply_event.h"
#include "replication/apply/chat/apply_occupant.h"
#include "replication/apply/chat/apply_occupant_wall.h"
#include "replication/apply/chat/apply_room.h"
#include "replication/apply/chat/room_privilege.h"
#include "replication/apply/compliance/apply_room_readers.h"
#include "replication/read/read_crossing.h"
#include "replication/read/read_guest.h"
#include "replication/read/read_identity.h"
#include "replication/read/read_wall_room.h"

enum {
    CROSSING_EXPIRY_STEP = 100,
    CROSSING_HIDDEN_ROLES = 1U << ROOM_PRIVILEGE_VISITOR | 1U << ROOM_PRIVILEGE_PARTICIPANT,
};

static Store__CrossingRow *crossing_record(struct apply *a, uint64_t id)
{
    read_crossing_key(&a->key, id);
    return APPLY_GET(a, KEYSPACE_CLUSTER, store__crossing_row);
}

static void crossing_put(struct apply *a, const Store__CrossingRow *record)
{
    read_crossing_key(&a->key, record->id);
    apply_put(a, KEYSPACE_CLUSTER, &record->base);
    read_crossing_end_key(&a->key, record);
    if (record->ended_us)
        apply_delete(a, KEYSPACE_CLUSTER);
    else
        apply_put_bytes(a, KEYSPACE_CLUSTER, SPAN(""));
    apply_room_readers_holds_changed(a);
}

static struct apply_list crossing_active(struct apply *a, size_t max)
{
    keyspace_cluster(&a->key, a->group, KEYSPACE_CLUSTER_CROSSING_END);
    return apply_list_prefix(a, KEYSPACE_CLUSTER, max);
}

/* ---- Beginning -------------------------------------------------------------------------- */

/* Lists the walls that exclude the user from the room. */
static enum refusal crossing_find_walls(struct apply *a, const struct apply_room_row *room,
                                        Store__CrossingRow *record, Store__RoomCrossing *entry)
{
    const struct read_wall_room found = {a->view, room->name, room->row, NULL};
    const struct read_wall_sides person = read_wall_sides(a->view, span_text(record->user));
    const struct read_wall_sides sides = read_wall_room_sides(&found, &person);
    const Store__WallTableRow *table = read_wall_table(a->view, a->arena);

    if (read_wall_opposes(&person, &person))
        return REFUSAL_WALLED;
    if (!read_wall_room_judge(&found, &sides, span_text(record->user), &person).excluded_us)
        return REFUSAL_NOT_ALLOWED;
    record->walls = arena_zeroed(a->arena, (table->n_slots + 1) * sizeof(char *));
    entry->walls = arena_zeroed(a->arena, (table->n_slots + 1) * sizeof(uint32_t));
    for (size_t i = 0; i < table->n_slots; i++)
        if (read_wall_opposes_at(&sides, &person, table->slots[i]->number)) {
            record->walls[record->n_walls++] = table->slots[i]->wall->name;
            entry->walls[entry->n_walls++] = table->slots[i]->number;
        }
    return REFUSAL_NONE;
}

static enum refusal crossing_admit(struct apply *a, struct apply_room_row *room,
                                   Store__CrossingRow *record, Store__RoomCrossing *entry)
{
    const struct span user = span_text(record->user);
    const Store__RoomAffiliation affiliation = apply_room_row_affiliation(a, room->name, user);
    Store__RoomMemberRow member = STORE__ROOM_MEMBER_ROW__INIT;
    Store__RoomRow *row = room->row;

    if (apply_peer_of(a, user))
        return REFUSAL_HOMED_AT_PEER;
    if (read_guest_is(a->view, user))
        return REFUSAL_GUEST;
    if (apply_checked(a, read_identity(a->view, user, a->arena, &record->account)) != 1)
        return REFUSAL_NO_SUCH_USER;
    for (size_t i = 0; i < row->n_crossings; i++)
        if (strcmp(row->crossings[i]->account, record->account) == 0)
            return REFUSAL_DUPLICATE;
    if (record->until_us <= a->stamp_us)
        return REFUSAL_TOO_OLD;
    if (row->n_crossings >= READ_CROSSING_ROOM_MAX)
        return REFUSAL_TOO_MANY_CROSSINGS;
    if (affiliation == ROOM_PRIVILEGE_OUTCAST)
        return REFUSAL_BANNED;
    entry->has_made_member = affiliation == ROOM_PRIVILEGE_NONE;
    if (entry->has_made_member && row->member_count >= APPLY_ROOM_MEMBERS_MAX)
        return REFUSAL_TOO_MANY_MEMBERS;
    const enum refusal refusal = crossing_find_walls(a, room, record, entry);
    if (refusal)
        return refusal;
    entry->account = record->account;
    Store__RoomCrossing **all = arena_zeroed(a->arena, (row->n_crossings + 1) * sizeof(void *));
    for (size_t i = 0; i < row->n_crossings; i++)
        all[i] = row->crossings[i];
    all[row->n_crossings++] = entry;
    row->crossings = all;
    member.affiliation = ROOM_PRIVILEGE_MEMBER;
    member.stamp_us = entry->since_us;
    if (entry->has_made_member) {
        apply_room_row_put_member(a, room, user, &member);
        apply_occupant_notify_absent(a, room, user);
    }
    return REFUSAL_NONE;
}

bool apply_crossing_suits_exemption(const Store__RoomConfig *config)
{
    return config->is_persistent && config->is_moderated && config->is_private_off &&
           (config->hidden_roles & CROSSING_HIDDEN_ROLES) == CROSSING_HIDDEN_ROLES;
}

/* Peers' occupants leave, so that their mirrors forget the earlier messages. The subject goes
 * for the same reason. */
static enum refusal crossing_exempt(struct apply *a, struct apply_room_row *room,
                                    Store__RoomCrossing *entry)
{
    Store__RoomConfig *config = arena_zeroed(a->arena, sizeof(*config));
    Store__RoomEvent event = STORE__ROOM_EVENT__INIT;
    Store__RoomRow *row = room->row;

    if (row->exemption)
        return REFUSAL_DUPLICATE;
    if (!row->config->is_persistent || !row->config->is_moderated || row->is_locked)
        return REFUSAL_WALL_EXEMPTION;
    *config = *row->config;
    config->is_private_off = true;
    config->hidden_roles |= CROSSING_HIDDEN_ROLES;
    event.config = row->config;
    row->config = config;
    row->config_index = a->index;
    row->exemption = entry;
    row->subject = NULL;
    apply_occupant_notify(a, room, STORE__FEED_ROW__KIND__ROOM_CONFIGURED, &event);
    const struct apply_room_row_list occupants = apply_room_row_occupants(a, room->name);
    event.config = NULL;
    event.cause = STORE__ROOM_EVENT__CAUSE__ENDED;
    for (size_t i = 0; i < occupants.count; i++)
        if (occupants.rows[i]->peer)
            apply_occupant_change(a, room, occupants.rows[i], occupants.rows[i]->affiliation,
                                  ROOM_PRIVILEGE_OUTSIDE, &event);
    apply_occupant_wall_review(a, room);
    apply_occupant_review(a, room);
    return REFUSAL_NONE;
}

static bool crossing_is_good(struct apply *a, const Store__CrossingRow *c)
{
    /* A day more, because the requester's clock may be ahead. */
    const uint64_t latest_us = a->stamp_us + ((READ_CROSSING_DAYS_MAX + 1) * UTC_TIME_DAY_US);

    return apply_occupant_is_room(a, span_text(c->room)) && c->reason[0] &&
           strlen(c->reason) <= READ_CROSSING_REASON_MAX &&
           (c->user[0] ? apply_is_bare(span_text(c->user)) && c->until_us <= latest_us
                       : c->until_us == 0);
}

void apply_crossing_begin(struct apply *a, const Store__CrossingRow *c)
{
    Store__RoomCrossing *entry = RPC_MESSAGE_NEW(a->arena, store__room_crossing);
    Store__CrossingRow record = STORE__CROSSING_ROW__INIT;
    enum refusal refusal = REFUSAL_NONE;
    struct apply_room_row room;

    if (!crossing_is_good(a, c)) {
        apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
        return;
    }
    record.room = c->room;
    record.user = c->user;
    record.reason = c->reason;
    record.officer = c->officer;
    record.id = entry->id = a->index;
    record.until_us = entry->until_us = c->until_us;
    record.since_us = entry->since_us =
        a->stamp_us + 1; /* earlier entries may have this time */
    apply_occupant_wall_check(a, span_text(c->room), SPAN_NONE);
    if (apply_peer_of(a, span_text(c->room)))
        refusal = REFUSAL_HOMED_AT_PEER;
    else if (!apply_room_row_find(a, span_text(c->room), &room))
        refusal = REFUSAL_NO_SUCH_ROOM;
    else if (crossing_active(a, READ_CROSSING_MAX).count == READ_CROSSING_MAX)
        refusal = REFUSAL_TOO_MANY_CROSSINGS;
    else if (c->user[0])
        refusal = crossing_admit(a, &room, &record, entry);
    else
        refusal = crossing_exempt(a, &room, entry);
    if (refusal) {
        apply_refuse(a, refusal);
        return;
    }
    crossing_put(a, &record);
    apply_room_row_put(a, &room);
    apply_event_room_changed(a, room.name, SPAN_NONE);
    a->result->number = record.id;
}

/* ---- Ending ----------------------------------------------------------------------------- */

/* Takes an insider out of the room's row, members and occupants. record may be NULL. */
static void crossing_dismiss(struct apply *a, struct apply_room_row *room, size_t at,
                             const Store__CrossingRow *record)
{
    const Store__RoomMemberRow none = STORE__ROOM_MEMBER_ROW__INIT;
    const Store__RoomCrossing *entry = room->row->crossings[at];
    Store__RoomEvent event = STORE__ROOM_EVENT__INIT;
    char *address = record ? record->user : NULL;

    room->row->crossings[at] = room->row->crossings[--room->row->n_crossings];
    if (!address || apply_checked(a, read_identity_follow(a->view, entry->account, a->arena,
                                                          &address)) != 1)
        return;
    const struct span user = span_text(address);
    const Store__RoomMemberRow *member = apply_room_row_member(a, room->name, user);
    if (entry->has_made_member && member && member->affiliation == ROOM_PRIVILEGE_MEMBER &&
        member->stamp_us == entry->since_us)
        apply_room_row_put_member(a, room, user, &none);
    apply_occupant_notify_absent(a, room, user);
    const struct apply_room_row_list occupants = apply_occupant_of_user(a, room->name, user);
    event.cause = STORE__ROOM_EVENT__CAUSE__KICKED;
    event.reason = UNCONST(READ_WALL_TEXT);
    for (size_t i = 0; i < occupants.count; i++)
        apply_occupant_change(a, room, occupants.rows[i],
                              apply_room_row_affiliation(a, room->name, user),
                              ROOM_PRIVILEGE_OUTSIDE, &event);
}

static void crossing_close(struct apply *a, Store__CrossingRow *record, char *revoker)
{
    const bool is_due = record->until_us && record->until_us <= a->stamp_us;

    record->ended_us = is_due ? record->until_us : MAX(a->stamp_us, record->since_us);
    if (!is_due)
        record->revoker = revoker;
    crossing_put(a, record);
}

bool apply_crossing_expire(struct apply *a, struct apply_room_row *room)
{
    const size_t count = room->row->n_crossings;

    for (size_t at = count; at-- > 0;) {
        if (room->row->crossings[at]->until_us > a->stamp_us)
            continue;
        Store__CrossingRow *record = crossing_record(a, room->row->crossings[at]->id);
        if (record && !record->ended_us)
            crossing_close(a, record, UNCONST(""));
        crossing_dismiss(a, room, at, record);
    }
    return room->row->n_crossings < count;
}

static void crossing_end_one(struct apply *a, Store__CrossingRow *record, char *revoker)
{
    struct apply_room_row room;

    crossing_close(a, record, revoker);
    if (!apply_room_row_find(a, span_text(record->room), &room))
        return;
    for (size_t at = room.row->n_crossings; at-- > 0;)
        if (room.row->crossings[at]->id == record->id)
            crossing_dismiss(a, &room, at, record);
    if (room.row->exemption && room.row->exemption->id == record->id) {
        room.row->exemption = NULL;
        apply_occupant_wall_review(a, &room);
    }
    apply_event_room_changed(a, room.name, SPAN_NONE);
    apply_occupant_settle(a, &room);
}

static void crossing_end_due(struct apply *a)
{
    const struct apply_list rows = crossing_active(a, CROSSING_EXPIRY_STEP);

    for (size_t i = 0; i < rows.count; i++) {
        Store__CrossingRow *record =
            crossing_record(a, keyspace_tail_u64(rows.rows[i].key, sizeof(uint64_t)));
        if (!record || !record->until_us || record->until_us > a->stamp_us)
            return;
        crossing_end_one(a, record, UNCONST(""));
    }
}

void apply_crossing_end(struct apply *a, const Store__CrossingEnd *c)
{
    Store__CrossingRow *record = c->id ? crossing_record(a, c->id) : NULL;

    if (!c->id)
        crossing_end_due(a);
    else if (record && !record->ended_us)
        crossing_end_one(a, record, c->officer);
    else
        apply_outcome(a, STORE__RESULT__OUTCOME__NOT_FOUND);
}

static bool crossing_is_in_effect(struct apply *a, struct span room,
                                  const Store__RoomCrossing *entry)
{
    const Store__CrossingRow *record = crossing_record(a, entry->id);

    return record && !record->ended_us && record->since_us == entry->since_us &&
           span_is(room, record->room);
}

void apply_crossing_restore(struct apply *a, const struct apply_room_row *room)
{
    Store__RoomRow *row = room->row;
    Store__RoomCrossing **kept =
        arena_zeroed(a->arena, (row->n_crossings + 1) * sizeof(void *));
    size_t count = 0;

    for (size_t i = 0; i < row->n_crossings; i++)
        if (crossing_is_in_effect(a, room->name, row->crossings[i]))
            kept[count++] = row->crossings[i];
    row->crossings = kept;
    row->n_crossings = count;
    if (row->exemption && !crossing_is_in_effect(a, room->name, row->exemption))
        row->exemption = NULL;
}

bool apply_crossing_has_lapsed(struct apply *a, const struct apply_room_row *room,
                               struct span user, const Store__RoomMemberRow *member)
{
    int rc = 0;

    if (member->affiliation != ROOM_PRIVILEGE_MEMBER ||
        !read_wall_room_excludes(a->view, room->name, user))
        return false;
    for (size_t i = 0; i < room->row->n_crossings; i++)
        if (room->row->crossings[i]->since_us == member->stamp_us)
            return false;
    READ_EACH (read_crossing_all, it, a->view, 0, &rc)
        if (it.row->user[0] && it.row->since_us == member->stamp_us)
            return true;
    (void)apply_checked(a, rc);
    return false;
}
