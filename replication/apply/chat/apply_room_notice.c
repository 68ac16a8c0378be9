/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/chat/apply_room_notice.h"

#include "base/util/cleanup.h"
#include "replication/apply/apply.h"
#include "replication/apply/chat/apply_history.h"
#include "replication/apply/chat/apply_message.h"
#include "replication/apply/chat/apply_occupant.h"
#include "replication/raft/level.h"
#include "replication/read/read.h"
#include "replication/read/read_compliance.h"
#include "replication/read/read_room.h"

/* A guest sees no address. */
static bool notice_shows_addresses(const Store__RoomRow *row)
{
    return row->config->is_open && row->guest_count == 0;
}

/* An insider sees who is in the room, but not its lists. */
static bool notice_names_absent(const Store__RoomRow *row)
{
    return notice_shows_addresses(row) && row->n_crossings == 0;
}

struct room_changes_party
apply_room_notice_name(struct apply *a, const struct apply_room_row *room, struct span user)
{
    if (notice_names_absent(room->row) || span_is_none(user))
        return (struct room_changes_party){.address = user};
    const struct apply_room_row_list seats = apply_occupant_of_user(a, room->name, user);
    if (seats.count == 0 || seats.rows[0]->is_hidden)
        return (struct room_changes_party){0};
    if (notice_shows_addresses(room->row))
        return (struct room_changes_party){.address = user};
    return (struct room_changes_party){.nick = span_text(seats.rows[0]->nick)};
}

void apply_room_notice_add(struct apply *a, const struct apply_room_row *room,
                           struct room_changes *changes, const char *type, struct span user)
{
    const struct room_changes_party of = apply_room_notice_name(a, room, user);

    if (of.address.size || of.nick.size)
        room_changes_add(changes, type, of);
}

void apply_room_notice_add_team(const struct apply_room_row *room, struct room_changes *changes,
                                const char *type, const char *team)
{
    if (notice_names_absent(room->row))
        room_changes_add(changes, type, (struct room_changes_party){.team = span_text(team)});
}

static bool notice_is_archived(struct apply *a, const Store__RoomRow *row)
{
    READ_OWNED Store__SettingRow *setting = NULL;

    (void)apply_checked(a, read_setting(a->view, "archive.enabled", &setting));
    return read_room_archives(row, setting && strcmp(setting->value, "false") == 0);
}

bool apply_room_notice_is_early(struct apply *a, const struct apply_room_row *room)
{
    return notice_is_archived(a, room->row) &&
           apply_history_latest(a, room->name, room->row->created_index, a->index, 1).count ==
               0;
}

void apply_room_notice_post(struct apply *a, struct span name,
                            const struct room_changes *changes)
{
    CLEANUP(strbuf_done) struct strbuf payload = {0};
    Store__MessagePut put = STORE__MESSAGE_PUT__INIT;
    Store__RoomMessage about = STORE__ROOM_MESSAGE__INIT;
    struct apply_room_row room;

    if (changes->count == 0 || !apply_has_level(a, LEVEL_ROOM_DECISIONS) ||
        !apply_room_row_find(a, name, &room) || room.row->config->hidden_roles)
        return;
    const bool is_archived = notice_is_archived(a, room.row);
    room_changes_write(changes, &payload);
    put.from = put.to = apply_text(a, name);
    put.class_ = is_archived ? STORE__MESSAGE_CLASS__KEEP : STORE__MESSAGE_CLASS__QUEUE;
    put.kind = (uint32_t)STORE__COMPLIANCE_ROW__TYPE__GROUPCHAT | READ_COMPLIANCE_NO_CONTENT;
    put.body =
        (ProtobufCBinaryData){payload.size, (uint8_t *)apply_text(a, strbuf_span(&payload))};
    apply_message_put_in_room(a, &put, name, &about, is_archived);
}

void apply_room_notice_arrival(struct apply *a, struct apply_room_row *room, struct span user)
{
    Store__RoomMemberRow *member = apply_room_row_member(a, room->name, user);
    struct room_changes changes = {0};

    if (!member || !member->is_unannounced)
        return;
    member->is_unannounced = false;
    apply_room_row_put_standing(a, room, user, member);
    if (!apply_room_notice_is_early(a, room))
        apply_room_notice_add(a, room, &changes, "added", user);
    apply_room_notice_post(a, room->name, &changes);
}
