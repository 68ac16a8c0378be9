/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/user/apply_guest_row.h"

#include "base/util/cleanup.h"
#include "base/util/utc_time.h"
#include "proto/rpc/rpc_message.h"
#include "replication/apply/apply_object.h"
#include "replication/apply/chat/apply_occupant.h"
#include "replication/apply/chat/room_privilege.h"
#include "replication/apply/compliance/apply_wall.h"
#include "replication/read/read_guest.h"
#include "replication/read/read_invitation.h"
#include "replication/read/read_object.h"

enum { GUEST_ROW_FORMER_MAX = 2 * APPLY_GUEST_ROW_ROOMS_MAX };

Store__UserRow *apply_guest_row(struct apply *a, struct span address)
{
    Store__UserRow *row =
        span_has_prefix(address, SPAN(READ_GUEST_PREFIX)) ? apply_user(a, address) : NULL;

    return row && row->guest ? row : NULL;
}

/* Adds a name at the end of a list, or takes it out. */
static void guest_row_list(struct apply *a, char ***names, size_t *count, struct span name,
                           bool is_listed)
{
    char **list = arena_zeroed(a->arena, (*count + 1) * sizeof(*list));
    size_t kept = 0;

    for (size_t i = 0; i < *count; i++)
        if (!span_is(name, (*names)[i]))
            list[kept++] = (*names)[i];
    if (is_listed)
        list[kept++] = apply_text(a, name);
    *names = list;
    *count = kept;
}

static void guest_row_due_key(struct apply *a, struct span address, uint64_t due_us)
{
    keyspace_cluster(&a->key, a->group, KEYSPACE_CLUSTER_GUEST_DUE);
    strbuf_add_u64be(&a->key, due_us);
    strbuf_add(&a->key, address);
}

void apply_guest_row_set_due(struct apply *a, struct span address, Store__Guest *guest,
                             uint64_t due_us)
{
    guest_row_due_key(a, address, guest->due_us);
    if (guest->due_us)
        apply_delete(a, KEYSPACE_CLUSTER);
    guest->due_us = due_us;
    guest_row_due_key(a, address, due_us);
    if (due_us)
        apply_put_bytes(a, KEYSPACE_CLUSTER, SPAN(""));
}

static void guest_row_list_at_sponsor(struct apply *a, struct span address, const char *sponsor,
                                      bool is_listed)
{
    Store__UserRow *row = sponsor[0] ? apply_user(a, span_text(sponsor)) : NULL;

    if (!row)
        return;
    guest_row_list(a, &row->guests, &row->n_guests, address, is_listed);
    apply_user_put(a, span_text(sponsor), row);
}

void apply_guest_row_set_sponsor(struct apply *a, struct span address, Store__Guest *guest,
                                 char *sponsor)
{
    guest_row_list_at_sponsor(a, address, guest->sponsor, false);
    guest_row_list_at_sponsor(a, address, sponsor, true);
    guest->sponsor = sponsor;
    apply_wall_note_guest(a, address);
}

/* ---- Rooms ------------------------------------------------------------------------------ */

bool apply_guest_row_forget_room(Store__Guest *guest, const struct apply_room_row *room)
{
    const size_t count = guest->n_former_rooms;

    guest->n_former_rooms = 0;
    for (size_t i = 0; i < count; i++)
        if (guest->former_rooms[i]->created_index != room->row->created_index ||
            !span_is(room->name, guest->former_rooms[i]->room))
            guest->former_rooms[guest->n_former_rooms++] = guest->former_rooms[i];
    return guest->n_former_rooms < count;
}

void apply_guest_row_remember(struct apply *a, Store__Guest *guest,
                              const struct apply_room_row *room)
{
    Store__GuestRoom **all =
        arena_zeroed(a->arena, (GUEST_ROW_FORMER_MAX + 1) * sizeof(void *));
    size_t count = 1;

    (void)apply_guest_row_forget_room(guest, room);
    all[0] = RPC_MESSAGE_NEW(a->arena, store__guest_room);
    all[0]->room = apply_text(a, room->name);
    all[0]->created_index = room->row->created_index;
    for (; count <= guest->n_former_rooms && count < GUEST_ROW_FORMER_MAX; count++)
        all[count] = guest->former_rooms[count - 1];
    guest->former_rooms = all;
    guest->n_former_rooms = count;
}

static void guest_row_set_room(struct apply *a, struct span address, Store__UserRow *row,
                               struct span room, bool is_member)
{
    guest_row_list(a, &row->guest->rooms, &row->guest->n_rooms, room, is_member);
    apply_user_put(a, address, row);
    if (row->guest->n_rooms == 0)
        apply_doubt(a, address);
}

/* Each admission, and the loss of the last guest, is a change of the room's configuration
 * (XEP-0045, 10.2.1). Peers' mirrors learn guest_index by it. */
static void guest_row_count(struct apply *a, const struct apply_room_row *room, bool is_member)
{
    Store__RoomEvent event = STORE__ROOM_EVENT__INIT;

    room->row->guest_count += is_member ? 1 : UINT32_MAX;
    if (!is_member && room->row->guest_count > 0)
        return;
    room->row->guest_index = is_member ? a->index : 0;
    event.config = room->row->config;
    apply_occupant_notify(a, room, STORE__FEED_ROW__KIND__ROOM_CONFIGURED, &event);
}

void apply_guest_row_member(struct apply *a, const struct apply_room_row *room,
                            struct span address, const Store__RoomMemberRow *former,
                            Store__RoomMemberRow *member)
{
    Store__UserRow *row = apply_guest_row(a, address);
    const bool was_member = former && former->guest_since_us;

    if (!row)
        return;
    if (member->affiliation < ROOM_PRIVILEGE_MEMBER) {
        member->guest_since_us = 0;
    } else {
        member->guest_since_us = was_member ? former->guest_since_us : member->guest_since_us;
        member->nick = was_member ? former->nick : member->nick;
        member->affiliation =
            member->guest_since_us ? ROOM_PRIVILEGE_MEMBER : ROOM_PRIVILEGE_NONE;
    }
    member->role = MIN(member->role, ROOM_PRIVILEGE_PARTICIPANT);
    if (was_member == (member->guest_since_us != 0))
        return;
    guest_row_set_room(a, address, row, room->name, !was_member);
    guest_row_count(a, room, !was_member);
}

void apply_guest_row_room_deleted(struct apply *a, const struct apply_room_row *room,
                                  struct span address)
{
    Store__UserRow *row = apply_guest_row(a, address);

    if (!row)
        return;
    apply_guest_row_remember(a, row->guest, room);
    guest_row_set_room(a, address, row, room->name, false);
}

/* ---- Invitations ------------------------------------------------------------------------ */

void apply_guest_row_put_invitation(struct apply *a, struct span key,
                                    const Store__GuestInvitation *invitation)
{
    CLEANUP(strbuf_done) struct strbuf data = {0};
    Store__ObjectKey room = STORE__OBJECT_KEY__INIT, sponsor = STORE__OBJECT_KEY__INIT;
    Store__ObjectKey *keys[] = {&room, &sponsor};
    Store__ObjectRow row = STORE__OBJECT_ROW__INIT;

    if (invitation) {
        rpc_message_pack(&invitation->base, &data);
        room.index = READ_INVITATION_BY_ROOM;
        room.value = invitation->room->room;
        sponsor.index = READ_INVITATION_BY_SPONSOR;
        sponsor.value = invitation->sponsor;
        row.keys = keys;
        row.n_keys = COUNT_OF(keys);
        row.data = (ProtobufCBinaryData){data.size, (uint8_t *)data.data};
        row.version = a->index;
        row.expires_us = invitation->expires_us;
    }
    apply_object_replace(a, READ_OBJECT_INVITATION, key, invitation ? &row : NULL);
}

struct apply_list apply_guest_row_invitations(struct apply *a, struct span sponsor)
{
    read_object_key_begin(&a->key, a->group, KEYSPACE_OBJECT_INDEX);
    strbuf_add_u32be(&a->key, READ_OBJECT_INVITATION);
    read_object_key_add(&a->key, READ_INVITATION_BY_SPONSOR, sponsor);
    const size_t offset = a->key.size;
    const struct apply_list list = apply_list_prefix(a, KEYSPACE_MENTIONS, SIZE_MAX);

    for (size_t i = 0; i < list.count; i++)
        list.rows[i].key =
            span_first(span_from(list.rows[i].key, offset), READ_INVITATION_KEY_SIZE);
    return list;
}

/* ---- Accounts --------------------------------------------------------------------------- */

Store__Result__Outcome apply_guest_row_switch_ended(struct apply *a, const Store__UserPut *c,
                                                    Store__UserRow *row)
{
    if (!c->is_disabled) {
        apply_refuse(a, REFUSAL_GUEST);
        return STORE__RESULT__OUTCOME__REFUSED;
    }
    row->guest->was_disabled = true;
    apply_user_put(a, span_text(c->user), row);
    return STORE__RESULT__OUTCOME__DONE;
}

/* to: "" if the sponsor is gone. */
static void guest_row_readdress(struct apply *a, const Store__UserRow *sponsor,
                                struct span from, struct span to)
{
    const struct apply_list keys = apply_guest_row_invitations(a, from);

    for (size_t i = 0; i < keys.count; i++) {
        Store__GuestInvitation *invitation = NULL;
        if (apply_checked(
                a, read_invitation(a->view, keys.rows[i].key, a->arena, &invitation)) != 1)
            continue;
        invitation->sponsor = apply_text(a, to);
        apply_guest_row_put_invitation(a, keys.rows[i].key, to.size ? invitation : NULL);
    }
    for (size_t i = 0; i < sponsor->n_guests; i++) {
        const struct span address = span_text(sponsor->guests[i]);
        Store__UserRow *row = apply_guest_row(a, address);
        if (!row)
            continue;
        row->guest->sponsor = apply_text(a, to);
        apply_user_put(a, address, row);
        apply_doubt(a, address);
    }
}

void apply_guest_row_user_deleted(struct apply *a, struct span user)
{
    Store__UserRow *row = apply_user(a, user);

    if (!row)
        return;
    if (!row->guest) {
        guest_row_readdress(a, row, user, SPAN(""));
        return;
    }
    apply_guest_row_set_due(a, user, row->guest, 0);
    apply_guest_row_set_sponsor(a, user, row->guest, UNCONST(""));
}

void apply_guest_row_user_renamed(struct apply *a, struct span from, struct span to)
{
    const Store__UserRow *row = apply_user(a, to);

    if (row)
        guest_row_readdress(a, row, from, to);
}

void apply_guest_row_user_restored(struct apply *a, struct span user, Store__UserRow *row)
{
    Store__Guest *guest = row->guest;

    row->n_guests = 0;
    if (!guest)
        return;
    if (!guest->ended_us) {
        guest->was_disabled = row->is_disabled;
        guest->end = STORE__GUEST__END__RESTORED;
        guest->ended_us = a->stamp_us;
    }
    row->is_disabled = true;
    guest->sponsor = UNCONST("");
    guest->n_rooms = guest->due_us = 0;
    apply_guest_row_set_due(a, user, guest,
                            a->stamp_us + (APPLY_GUEST_ROW_KEPT_DAYS * UTC_TIME_DAY_US));
    apply_wall_note_guest(a, user);
}
