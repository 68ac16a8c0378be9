/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/user/apply_guest_access.h"

#include "base/util/cleanup.h"
#include "base/util/utc_time.h"
#include "proto/auth/guest_name.h"
#include "proto/rpc/rpc_message.h"
#include "replication/apply/chat/apply_occupant.h"
#include "replication/apply/chat/apply_occupant_wall.h"
#include "replication/apply/chat/apply_room.h"
#include "replication/apply/chat/room_privilege.h"
#include "replication/apply/user/apply_guest_row.h"
#include "replication/apply/user/apply_item.h"
#include "replication/apply/user/apply_users.h"
#include "replication/read/read_archive.h"
#include "replication/read/read_invitation.h"
#include "replication/read/read_time.h"

#define ACCESS_BOOKMARKS "urn:xmpp:bookmarks:1"

enum { ACCESS_NAMESAKES_MAX = 100 }; /* further ones are named by their address */

enum refusal apply_guest_access_refusal(struct apply *a, const struct apply_room_row *room,
                                        struct span address, struct span sponsor)
{
    const Store__RoomMemberRow *member = apply_room_row_member(a, room->name, address);

    if (member && member->affiliation == ROOM_PRIVILEGE_OUTCAST)
        return REFUSAL_BANNED;
    if (!member && room->row->member_count >= APPLY_ROOM_MEMBERS_MAX)
        return REFUSAL_TOO_MANY_MEMBERS;
    return read_invitation_is_walled(a->view, room->name, room->row, sponsor) ? REFUSAL_WALLED
                                                                              : REFUSAL_NONE;
}

/* ---- Admission -------------------------------------------------------------------------- */

static char *access_free_nick(struct apply *a, struct span room, struct span address,
                              const char *stem)
{
    char *nick = arena_printf(a->arena, "%s" GUEST_NAME_MARK, stem);

    for (unsigned number = 2; number <= ACCESS_NAMESAKES_MAX; number++) {
        if (!apply_room_row_is_reserved(a, room, nick, address) &&
            apply_room_row_by_nick(a, room, nick).count == 0)
            return nick;
        nick = arena_printf(a->arena, "%s %u" GUEST_NAME_MARK, stem, number);
    }
    return arena_printf(a->arena, "%.*s" GUEST_NAME_MARK, (int)span_index(address, '@'),
                        address.ptr);
}

/* XEP-0402. Of the characters that XML needs escaped, a name has only '&' (guest_name.h). */
static Store__ItemStep *access_bookmark(struct apply *a, char *name, const char *nick)
{
    CLEANUP(strbuf_done) struct strbuf xml = {0};
    Store__ItemStep *step = RPC_MESSAGE_NEW(a->arena, store__item_step);

    strbuf_add_text(&xml, "<conference xmlns='" ACCESS_BOOKMARKS "' autojoin='true'><nick>");
    for (; *nick; nick++)
        strbuf_add(&xml, *nick == '&' ? SPAN("&amp;") : span_of(nick, 1));
    strbuf_add_text(&xml, "</nick></conference>");
    step->node = UNCONST(ACCESS_BOOKMARKS);
    step->item = name;
    step->payload =
        (ProtobufCBinaryData){xml.size, (uint8_t *)apply_text(a, strbuf_span(&xml))};
    return step;
}

/* The admission holds even if the guest's own changes to the node refuse the bookmarks. */
static void access_publish(struct apply *a, struct span address, Store__ItemStep **steps,
                           size_t count)
{
    Store__ItemOptions options = STORE__ITEM_OPTIONS__INIT;
    Store__ItemsChange change = STORE__ITEMS_CHANGE__INIT;
    const Store__Result result = *a->result;

    options.fields = APPLY_ITEM_ACCESS | APPLY_ITEM_ITEMS_MAX | APPLY_ITEM_LAST;
    options.access = STORE__ITEM_ACCESS__ACCESS_WHITELIST;
    options.items_max = UINT32_MAX;
    options.last = STORE__ITEM_LAST__LAST_NEVER;
    for (size_t i = 0; i < count && !apply_item_node(a, address, ACCESS_BOOKMARKS); i++)
        steps[i]->options = &options;
    change.user = apply_text(a, address);
    change.steps = steps;
    change.n_steps = count;
    change.nodes_max = change.items_max = UINT16_MAX;
    change.size_max = UINT32_MAX;
    (void)apply_item_steps(a, &change, address);
    *a->result = result;
}

static bool access_note_stamp(const struct read_archive_row *row, void *arg)
{
    uint64_t *latest_us = arg;

    *latest_us = MAX(*latest_us, row->stamp_us);
    return true;
}

/* Later than all of the room's messages. They may have this entry's time, or a future one after
 * the log's time was set back (apply_time.h). */
static uint64_t access_since_us(struct apply *a, struct span room)
{
    READ_OWNED Store__TimeRow *time = NULL;
    uint64_t latest_us = a->stamp_us;
    bool is_complete = false;

    (void)apply_checked(a, read_time(a->view, &time));
    for (size_t i = 0; time && i < time->n_periods; i++) {
        const struct read_archive_query last = {.with = SPAN_NONE,
                                                .before = time->periods[i]->last_index + 1,
                                                .is_live_only = true,
                                                .shows_hidden = true,
                                                .max = 1,
                                                .is_backwards = true};
        (void)apply_checked(
            a, read_archive(a->view, room, &last, access_note_stamp, &latest_us, &is_complete));
    }
    return latest_us + 1;
}

void apply_guest_access_admit(struct apply *a, struct span address, char *const *rooms,
                              size_t count)
{
    Store__ItemStep **steps = arena_zeroed(a->arena, (count + 1) * sizeof(void *));
    const Store__UserRow *row = apply_guest_row(a, address);
    size_t step_count = 0;

    for (size_t i = 0; row && i < count; i++) {
        Store__RoomMemberRow member = STORE__ROOM_MEMBER_ROW__INIT;
        struct apply_room_row room;
        if (!apply_room_row_find(a, span_text(rooms[i]), &room) ||
            apply_room_row_member(a, room.name, address))
            continue;
        member.affiliation = ROOM_PRIVILEGE_MEMBER;
        member.nick = access_free_nick(a, room.name, address, row->guest->nick);
        member.stamp_us = a->stamp_us;
        member.guest_since_us = access_since_us(a, room.name);
        member.is_unannounced = true;
        apply_room_row_put_member(a, &room, address, &member);
        apply_occupant_notify_absent(a, &room, address);
        apply_room_row_put(a, &room);
        apply_occupant_wall_check(a, room.name, address);
        steps[step_count++] = access_bookmark(a, rooms[i], member.nick);
    }
    if (step_count > 0)
        access_publish(a, address, steps, step_count);
}

/* ---- The end ---------------------------------------------------------------------------- */

void apply_guest_access_end(struct apply *a, struct span address, Store__Guest__End cause)
{
    const Store__RoomMemberRow none = STORE__ROOM_MEMBER_ROW__INIT;
    Store__UserRow *row = apply_guest_row(a, address);
    struct apply_room_row room;

    if (!row || (row->guest->ended_us && cause != STORE__GUEST__END__FINAL))
        return;
    Store__Guest *guest = row->guest;
    guest->end = cause;
    if (!guest->ended_us) {
        guest->ended_us = a->stamp_us;
        guest->was_disabled = row->is_disabled;
        const uint64_t kept_us =
            cause == STORE__GUEST__END__FINAL ? APPLY_GUEST_ROW_KEPT_DAYS * UTC_TIME_DAY_US : 0;
        apply_guest_row_set_due(a, address, guest, a->stamp_us + kept_us);
    }
    for (size_t i = 0; i < guest->n_rooms; i++)
        if (apply_room_row_find(a, span_text(guest->rooms[i]), &room))
            apply_guest_row_remember(a, guest, &room);
    if (cause == STORE__GUEST__END__FINAL)
        guest->n_former_rooms = 0;
    apply_user_put(a, address, row);
    apply_users_switch(a, address, true); /* its sessions leave the rooms */
    for (size_t i = 0; i < guest->n_rooms; i++) {
        if (!apply_room_row_find(a, span_text(guest->rooms[i]), &room))
            continue;
        apply_room_row_put_member(a, &room, address, &none);
        apply_occupant_notify_absent(a, &room, address);
        apply_room_row_put(a, &room);
    }
}

size_t apply_guest_access_former(struct apply *a, struct span address,
                                 const Store__Guest *guest, struct span sponsor,
                                 char ***ret_rooms)
{
    size_t count = 0;

    *ret_rooms = arena_zeroed(a->arena, APPLY_GUEST_ROW_ROOMS_MAX * sizeof(char *));
    for (size_t i = 0; i < guest->n_former_rooms && count < APPLY_GUEST_ROW_ROOMS_MAX; i++) {
        struct apply_room_row room;
        if (apply_room_row_find(a, span_text(guest->former_rooms[i]->room), &room) &&
            room.row->created_index == guest->former_rooms[i]->created_index &&
            !apply_guest_access_refusal(a, &room, address, sponsor))
            (*ret_rooms)[count++] = guest->former_rooms[i]->room;
    }
    return count;
}

void apply_guest_access_reopen(struct apply *a, struct span address)
{
    Store__UserRow *row = apply_guest_row(a, address);

    if (!row)
        return;
    row->guest->end = STORE__GUEST__END__NONE;
    row->guest->ended_us = 0;
    apply_guest_row_set_due(a, address, row->guest, row->guest->until_us);
    apply_user_put(a, address, row);
    apply_users_switch(a, address, row->guest->was_disabled);
}

static bool access_has_sponsor(struct apply *a, const Store__Guest *guest)
{
    return guest->sponsor[0] &&
           read_invitation_suits_sponsor(apply_user(a, span_text(guest->sponsor)));
}

bool apply_guest_access_restore(struct apply *a, const struct apply_room_row *room,
                                struct span address)
{
    Store__UserRow *row = apply_guest_row(a, address);

    if (!row || row->guest->end == STORE__GUEST__END__FINAL)
        return false;
    Store__Guest *guest = row->guest;
    if (guest->end == STORE__GUEST__END__RESTORED && guest->ended_us == a->stamp_us) {
        apply_guest_row_remember(a, guest, room);
        apply_user_put(a, address, row);
        return false;
    }
    if ((guest->ended_us && guest->end != STORE__GUEST__END__ROOMLESS) ||
        guest->until_us <= a->stamp_us || !access_has_sponsor(a, guest) ||
        guest->n_rooms >= APPLY_GUEST_ROW_ROOMS_MAX ||
        !apply_guest_row_forget_room(guest, room))
        return false;
    apply_user_put(a, address, row);
    if (guest->ended_us)
        apply_guest_access_reopen(a, address);
    return true;
}

static void access_follow_sponsor(struct apply *a, struct span user, const Store__UserRow *row)
{
    const struct apply_list keys = apply_guest_row_invitations(a, user);

    for (size_t i = 0; i < keys.count; i++)
        apply_guest_row_put_invitation(a, keys.rows[i].key, NULL);
    for (size_t i = 0; i < row->n_guests; i++)
        apply_guest_access_end(a, span_text(row->guests[i]), STORE__GUEST__END__SPONSOR);
}

void apply_guest_access_follow(struct apply *a)
{
    while (a->doubted) {
        const struct span user = span_text(a->doubted->user);
        a->doubted = a->doubted->next;
        const Store__UserRow *row = apply_user(a, user);
        if (!row)
            continue;
        if (!row->guest && !read_invitation_suits_sponsor(row))
            access_follow_sponsor(a, user, row);
        else if (row->guest && !access_has_sponsor(a, row->guest))
            apply_guest_access_end(a, user, STORE__GUEST__END__SPONSOR);
        else if (row->guest && row->guest->n_rooms == 0)
            apply_guest_access_end(a, user, STORE__GUEST__END__ROOMLESS);
    }
}
