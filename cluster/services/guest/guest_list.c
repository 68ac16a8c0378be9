/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/guest/guest_list.h"

#include <stdlib.h>

#include "base/util/err.h"
#include "proto/rpc/rpc_message.h"
#include "replication/read/read.h"
#include "replication/read/read_guest.h"
#include "replication/read/read_invitation.h"
#include "replication/read/read_object.h"
#include "replication/read/read_room.h"

/* Addresses or keys, copied out of a scan. */
struct list_names {
    struct arena *arena;
    char **names;
    size_t count, capacity;
};

static void list_add_name(struct list_names *list, struct span name)
{
    if (list->count == list->capacity) {
        list->capacity = MAX(2 * list->capacity, 16);
        char **names = arena_zeroed(list->arena, list->capacity * sizeof(*names));
        for (size_t i = 0; i < list->count; i++)
            names[i] = list->names[i];
        list->names = names;
    }
    list->names[list->count++] = arena_text(list->arena, name);
}

/* ---- Guests ----------------------------------------------------------------------------- */

static int list_find_guests(const struct statedb_view *view,
                            const struct guest_list_filter *filter, struct list_names *list)
{
    READ_OWNED Store__UserRow *sponsor = NULL;
    READ_OWNED Store__RoomRow *room = NULL;
    int rc = 0;

    if (filter->sponsor) {
        rc = read_user(view, span_text(filter->sponsor), &sponsor);
        for (size_t i = 0; rc == 1 && i < sponsor->n_guests; i++)
            list_add_name(list, span_text(sponsor->guests[i]));
    } else if (filter->room && !filter->has_ended) {
        rc = read_room(view, span_text(filter->room), &room);
        if (rc != 1 || room->guest_count == 0)
            return rc;
        READ_EACH (read_room_members, it, view, span_text(filter->room), &rc)
            if (it.row->guest_since_us)
                list_add_name(list, it.address);
    } else {
        READ_EACH (read_guest_all, it, view, SPAN_NONE, &rc)
            list_add_name(list, it.address);
    }
    return rc;
}

static bool list_has_room(const Store__Guest *guest, const char *room)
{
    for (size_t i = 0; i < guest->n_rooms; i++)
        if (strcmp(guest->rooms[i], room) == 0)
            return true;
    for (size_t i = 0; guest->ended_us && i < guest->n_former_rooms; i++)
        if (strcmp(guest->former_rooms[i]->room, room) == 0)
            return true;
    return false;
}

static int list_address_order(const void *one, const void *other)
{
    const struct guest_list_guest *a = one, *b = other;
    return strcmp(a->address, b->address);
}

int guest_list_row(const struct statedb_view *view, const char *address, struct arena *arena,
                   const Store__UserRow **ret_row)
{
    CLEANUP(strbuf_wipe) struct strbuf packed = {0};
    READ_OWNED Store__UserRow *row = NULL;
    const int rc = read_guest(view, span_text(address), &row);

    if (rc != 1)
        return rc;
    rpc_message_pack(&row->base, &packed);
    *ret_row = read_cursor_unpack_in(arena, strbuf_span(&packed), &store__user_row__descriptor);
    return *ret_row ? 1 : ERR_CORRUPT;
}

int guest_list_guests(const struct statedb_view *view, const struct guest_list_filter *filter,
                      struct arena *arena, struct guest_list_guest **ret_guests)
{
    struct list_names list = {.arena = arena};
    int rc = list_find_guests(view, filter, &list);
    struct guest_list_guest *guests = arena_zeroed(arena, (list.count + 1) * sizeof(*guests));
    size_t count = 0;

    for (size_t i = 0; rc >= 0 && i < list.count; i++) {
        const Store__UserRow *row = NULL;
        rc = guest_list_row(view, list.names[i], arena, &row);
        if (rc == 1 && (filter->has_ended || !row->guest->ended_us) &&
            (!filter->room || list_has_room(row->guest, filter->room)))
            guests[count++] = (struct guest_list_guest){list.names[i], row};
    }
    qsort(guests, count, sizeof(*guests), list_address_order);
    *ret_guests = guests;
    return rc < 0 ? rc : (int)count;
}

/* ---- Invitations ------------------------------------------------------------------------ */

static int list_find_invitations(const struct statedb_view *view,
                                 const struct guest_list_filter *filter,
                                 struct list_names *list)
{
    int rc = 0;

    if (filter->room || filter->sponsor) {
        READ_EACH (read_object_indexed, it, view, READ_OBJECT_INVITATION,
                   filter->sponsor ? READ_INVITATION_BY_SPONSOR : READ_INVITATION_BY_ROOM,
                   span_text(filter->sponsor ? filter->sponsor : filter->room), &rc)
            list_add_name(list, it.key);
    } else {
        READ_EACH (read_object_list, it, view, READ_OBJECT_INVITATION, SPAN(""), SPAN(""), &rc)
            list_add_name(list, it.key);
    }
    return rc;
}

static int list_age_order(const void *one, const void *other)
{
    const struct guest_list_invitation *a = one, *b = other;
    return (a->created_us > b->created_us) - (a->created_us < b->created_us);
}

int guest_list_invitations(const struct statedb_view *view,
                           const struct guest_list_filter *filter, uint64_t now_us,
                           struct arena *arena, struct guest_list_invitation **ret_invitations)
{
    struct list_names list = {.arena = arena};
    int rc = list_find_invitations(view, filter, &list);
    struct guest_list_invitation *all = arena_zeroed(arena, (list.count + 1) * sizeof(*all));
    size_t count = 0;

    for (size_t i = 0; rc >= 0 && i < list.count; i++) {
        const struct span key = span_text(list.names[i]);
        Store__GuestInvitation *row = NULL;
        rc = read_invitation(view, key, arena, &row);
        if (rc != 1 || (filter->room && strcmp(filter->room, row->room->room) != 0))
            continue;
        rc = read_invitation_is_open(view, row, now_us);
        if (rc == 1)
            all[count++] = (struct guest_list_invitation){
                .id = arena_text(arena, span_first(key, READ_INVITATION_ID_SIZE)),
                .room = row->room->room,
                .sponsor = row->sponsor,
                .note = row->note,
                .created_us = row->created_us,
                .expires_us = row->expires_us,
                .until_us = row->until_us};
    }
    qsort(all, count, sizeof(*all), list_age_order);
    *ret_invitations = all;
    return rc < 0 ? rc : (int)count;
}

const char *guest_list_state(const Store__UserRow *row)
{
    switch (row->guest->end) {
    case STORE__GUEST__END__NONE:
        return row->is_disabled ? "disabled" : "active";
    case STORE__GUEST__END__DATE:
        return "expired";
    case STORE__GUEST__END__SPONSOR:
        return "no-sponsor";
    case STORE__GUEST__END__ROOMLESS:
        return "no-room";
    case STORE__GUEST__END__RESTORED:
        return "restored";
    default:
        return "ended";
    }
}
