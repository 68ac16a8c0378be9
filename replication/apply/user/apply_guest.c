/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/user/apply_guest.h"

#include "base/util/cleanup.h"
#include "base/util/utc_time.h"
#include "proto/auth/guest_name.h"
#include "replication/apply/apply_event.h"
#include "replication/apply/apply_object.h"
#include "replication/apply/apply_time.h"
#include "replication/apply/removal/apply_removal.h"
#include "replication/apply/user/apply_account.h"
#include "replication/apply/user/apply_guest_access.h"
#include "replication/apply/user/apply_guest_row.h"
#include "replication/apply/user/apply_users.h"
#include "replication/read/read_guest.h"
#include "replication/read/read_invitation.h"
#include "replication/read/read_object.h"
#include "replication/read/read_wall.h"

enum {
    GUEST_EXPIRY_STEP = 100,
    GUEST_REMOVAL_COST = 10, /* a removal counts as this many ends */
    GUEST_REMOVAL_ROWS = 32, /* of messages; the leader's purge takes the rest */
    GUEST_NAME_SIZE_MAX = 4 * GUEST_NAME_CHARACTERS_MAX,
};

static enum refusal guest_check_sponsor(struct apply *a, struct span sponsor, bool gets_guest)
{
    const Store__UserRow *row = apply_is_bare(sponsor) ? apply_user(a, sponsor) : NULL;

    if (!row)
        return REFUSAL_NO_SUCH_USER;
    if (!read_invitation_suits_sponsor(row))
        return REFUSAL_DISABLED;
    return gets_guest && row->n_guests >= APPLY_GUEST_ROW_SPONSOR_MAX ? REFUSAL_TOO_MANY_GUESTS
                                                                      : REFUSAL_NONE;
}

/* Whether a guest can pass to another sponsor. It would carry what it has read across a wall.
 */
static enum refusal guest_check_handover(struct apply *a, const Store__Guest *guest,
                                         struct span sponsor)
{
    const enum refusal refusal =
        guest_check_sponsor(a, sponsor, !span_is(sponsor, guest->sponsor));
    struct apply_room_row room;

    if (refusal || span_is(sponsor, guest->sponsor))
        return refusal;
    if (guest->sponsor[0] && read_wall_separates(a->view, span_text(guest->sponsor), sponsor))
        return REFUSAL_WALLED;
    for (size_t i = 0; i < guest->n_rooms + guest->n_former_rooms; i++) {
        const char *name = i < guest->n_rooms ? guest->rooms[i]
                                              : guest->former_rooms[i - guest->n_rooms]->room;
        if (apply_room_row_find(a, span_text(name), &room) &&
            read_invitation_is_walled(a->view, room.name, room.row, sponsor))
            return REFUSAL_WALLED;
    }
    return REFUSAL_NONE;
}

static void guest_set_terms(struct apply *a, struct span address, Store__UserRow *row,
                            char *sponsor, uint64_t until_us)
{
    if (strcmp(sponsor, row->guest->sponsor) != 0)
        apply_guest_row_set_sponsor(a, address, row->guest, sponsor);
    row->guest->until_us = until_us;
    apply_guest_row_set_due(a, address, row->guest, until_us);
    apply_user_put(a, address, row);
}

/* ---- Invitations ------------------------------------------------------------------------ */

/* NULL unless it is open. */
static Store__GuestInvitation *guest_invitation(struct apply *a, struct span key)
{
    Store__GuestInvitation *invitation = NULL;

    return apply_checked(a, read_invitation(a->view, key, a->arena, &invitation)) == 1 &&
                   apply_checked(a,
                                 read_invitation_is_open(a->view, invitation, a->stamp_us)) == 1
               ? invitation
               : NULL;
}

/* Deletes the sponsor's invitations that are no longer open, so that they do not count. */
static bool guest_has_too_many_invitations(struct apply *a, struct span sponsor)
{
    const struct apply_list keys = apply_guest_row_invitations(a, sponsor);
    size_t count = 0;

    for (size_t i = 0; i < keys.count; i++)
        if (guest_invitation(a, keys.rows[i].key))
            count++;
        else
            apply_guest_row_put_invitation(a, keys.rows[i].key, NULL);
    read_object_key_begin(&a->key, a->group, KEYSPACE_OBJECT_ROW);
    strbuf_add_u32be(&a->key, READ_OBJECT_INVITATION);
    return count >= APPLY_GUEST_SPONSOR_INVITATIONS_MAX ||
           apply_list_prefix(a, KEYSPACE_MENTIONS, APPLY_GUEST_INVITATIONS_MAX).count ==
               APPLY_GUEST_INVITATIONS_MAX;
}

static bool guest_has_too_many(struct apply *a)
{
    keyspace_cluster(&a->key, a->group, KEYSPACE_CLUSTER_GUEST_DUE);
    return apply_list_prefix(a, KEYSPACE_CLUSTER, APPLY_GUEST_ROW_MAX).count ==
           APPLY_GUEST_ROW_MAX;
}

static enum refusal guest_open_link(struct apply *a, const Store__GuestChange *c)
{
    Store__GuestInvitation invitation = *c->invitation;
    const struct span name = span_text(invitation.room->room);
    const struct span sponsor = span_text(invitation.sponsor);
    const enum refusal refusal = guest_check_sponsor(a, sponsor, true);
    struct apply_room_row room;

    if (refusal)
        return refusal;
    if (!apply_room_row_find(a, name, &room) ||
        room.row->created_index != invitation.room->created_index)
        return REFUSAL_NO_SUCH_ROOM;
    if (!read_invitation_suits_room(room.row))
        return REFUSAL_MEMBERS_ONLY;
    if (invitation.until_us <= a->stamp_us || invitation.expires_us <= a->stamp_us)
        return REFUSAL_TOO_OLD;
    if (read_invitation_is_walled(a->view, name, room.row, sponsor))
        return REFUSAL_WALLED;
    if (guest_has_too_many(a))
        return REFUSAL_TOO_MANY_GUESTS;
    if (guest_has_too_many_invitations(a, sponsor))
        return REFUSAL_TOO_MANY_INVITATIONS;
    invitation.created_us = a->stamp_us;
    apply_guest_row_put_invitation(a, span_text(c->key), &invitation);
    return REFUSAL_NONE;
}

static enum refusal guest_revoke(struct apply *a, const Store__GuestChange *c)
{
    if (apply_checked(
            a, read_object_exists(a->view, READ_OBJECT_INVITATION, span_text(c->key))) != 1)
        return REFUSAL_TOKEN_UNKNOWN;
    apply_guest_row_put_invitation(a, span_text(c->key), NULL);
    return REFUSAL_NONE;
}

/* ---- Accepting -------------------------------------------------------------------------- */

static enum refusal guest_create(struct apply *a, const Store__GuestChange *c,
                                 const Store__GuestInvitation *invitation)
{
    const struct span address = span_text(c->guest);
    const enum refusal refusal = guest_check_sponsor(a, span_text(invitation->sponsor), true);
    Store__Guest guest = STORE__GUEST__INIT;
    Store__Person person = STORE__PERSON__INIT;
    Store__UserPut put = STORE__USER_PUT__INIT;

    if (refusal)
        return refusal;
    if (guest_has_too_many(a))
        return REFUSAL_TOO_MANY_GUESTS;
    guest.name = c->name;
    guest.nick = c->nick;
    person.name = arena_printf(a->arena, "%s" GUEST_NAME_MARK, c->name);
    if (!apply_is_local(a, address) || apply_has_user(a, address) ||
        apply_object_user_clashes(a, c->guest, NULL))
        return REFUSAL_NAME_TAKEN;
    put.user = c->guest;
    put.verifiers = c->verifiers;
    put.n_verifiers = c->n_verifiers;
    apply_users_create(a, &put, &guest);
    apply_account_person(a, address, &person);
    Store__UserRow *row = apply_guest_row(a, address);
    if (row)
        guest_set_terms(a, address, row, invitation->sponsor, invitation->until_us);
    return REFUSAL_NONE;
}

static enum refusal guest_add_room(struct apply *a, const struct apply_room_row *room,
                                   struct span address,
                                   const Store__GuestInvitation *invitation)
{
    Store__UserRow *row = apply_guest_row(a, address);
    const struct span inviter = span_text(invitation->sponsor);

    if (!row || row->is_disabled)
        return REFUSAL_GONE;
    const struct span sponsor = span_text(row->guest->sponsor);
    if (row->guest->n_rooms >= APPLY_GUEST_ROW_ROOMS_MAX &&
        !apply_room_row_member(a, room->name, address))
        return REFUSAL_TOO_MANY_ROOMS;
    if (read_wall_separates(a->view, sponsor, inviter) ||
        read_invitation_is_walled(a->view, room->name, room->row, sponsor))
        return REFUSAL_WALLED;
    if (invitation->until_us <= row->guest->until_us)
        return REFUSAL_NONE;
    const enum refusal refusal = guest_check_handover(a, row->guest, inviter);
    if (refusal)
        return refusal;
    guest_set_terms(a, address, row, invitation->sponsor, invitation->until_us);
    apply_event(a, "user.changed", address, SPAN_NONE);
    return REFUSAL_NONE;
}

static enum refusal guest_spend_link(struct apply *a, const Store__GuestChange *c)
{
    const Store__GuestInvitation *invitation = guest_invitation(a, span_text(c->key));
    const struct span address = span_text(c->guest);
    struct apply_room_row room;

    if (!invitation || !apply_room_row_find(a, span_text(invitation->room->room), &room))
        return REFUSAL_TOKEN_UNKNOWN;
    enum refusal refusal =
        apply_guest_access_refusal(a, &room, address, span_text(invitation->sponsor));
    if (!refusal)
        refusal = c->name[0] ? guest_create(a, c, invitation)
                             : guest_add_room(a, &room, address, invitation);
    if (refusal)
        return refusal;
    apply_guest_row_put_invitation(a, span_text(c->key), NULL);
    apply_guest_access_admit(a, address, &invitation->room->room, 1);
    return REFUSAL_NONE;
}

/* ---- Changing and ending ----------------------------------------------------------------- */

static enum refusal guest_update(struct apply *a, const Store__GuestChange *c,
                                 Store__UserRow *row)
{
    const struct span address = span_text(c->guest);
    Store__Guest *guest = row->guest;
    char *sponsor = c->sponsor[0] ? c->sponsor : guest->sponsor;
    const uint64_t until_us = c->until_us ? c->until_us : guest->until_us;
    char **rooms = NULL;
    size_t count = 0;

    if (guest->end == STORE__GUEST__END__FINAL)
        return REFUSAL_GONE;
    if (until_us <= a->stamp_us)
        return REFUSAL_TOO_OLD;
    const enum refusal refusal = guest_check_handover(a, guest, span_text(sponsor));
    if (refusal)
        return refusal;
    if (guest->ended_us) {
        count = apply_guest_access_former(a, address, guest, span_text(sponsor), &rooms);
        if (count == 0)
            return REFUSAL_NOT_MEMBER;
        guest->n_former_rooms = 0;
    }
    guest_set_terms(a, address, row, sponsor, until_us);
    apply_event(a, "user.changed", address, SPAN_NONE);
    if (count > 0) {
        apply_guest_access_reopen(a, address);
        apply_guest_access_admit(a, address, rooms, count);
    }
    return REFUSAL_NONE;
}

static enum refusal guest_change_one(struct apply *a, const Store__GuestChange *c)
{
    Store__UserRow *row = apply_guest_row(a, span_text(c->guest));

    if (!row) {
        apply_outcome(a, STORE__RESULT__OUTCOME__NOT_FOUND);
        return REFUSAL_NONE;
    }
    if (c->expected_sponsor[0] && strcmp(c->expected_sponsor, row->guest->sponsor) != 0)
        return REFUSAL_FORBIDDEN;
    if (c->kind == STORE__GUEST_CHANGE__KIND__UPDATE)
        return guest_update(a, c, row);
    apply_guest_access_end(a, span_text(c->guest), STORE__GUEST__END__FINAL);
    return REFUSAL_NONE;
}

/* A hold refuses the removal, which is then tried again each day. So is one that is due only by
 * a clock that may be ahead. */
static void guest_remove(struct apply *a, char *address, uint64_t due_us)
{
    Store__UserRemove removal = STORE__USER_REMOVE__INIT;
    const Store__Result result = *a->result;

    removal.user = address;
    removal.keeps_history = true;
    removal.rows_max = GUEST_REMOVAL_ROWS;
    if (due_us <= apply_time_earliest_us(a))
        apply_removal_remove_user(a, &removal);
    *a->result = result;
    Store__UserRow *row = apply_guest_row(a, span_text(address));
    if (!row)
        return;
    apply_guest_row_set_due(a, span_text(address), row->guest, a->stamp_us + UTC_TIME_DAY_US);
    apply_user_put(a, span_text(address), row);
}

static uint64_t guest_removal_us(const Store__Guest *guest)
{
    return guest->ended_us + (APPLY_GUEST_ROW_KEPT_DAYS * UTC_TIME_DAY_US);
}

/* The command carries the audit record of an automatic end. */
static enum refusal guest_record_end(struct apply *a, const Store__GuestChange *c)
{
    const struct span address = span_text(c->guest);
    Store__UserRow *row = apply_guest_row(a, address);

    if (!row || !read_guest_awaits_record(row->guest) || row->guest->ended_us != c->until_us)
        return REFUSAL_GONE;
    apply_guest_row_set_due(a, address, row->guest, guest_removal_us(row->guest));
    apply_user_put(a, address, row);
    return REFUSAL_NONE;
}

static void guest_expire(struct apply *a)
{
    CLEANUP(strbuf_done) struct strbuf upper = {0};
    size_t cost = 0;

    keyspace_cluster(&upper, a->group, KEYSPACE_CLUSTER_GUEST_DUE);
    strbuf_add_u64be(&upper, a->stamp_us + 1);
    keyspace_cluster(&a->key, a->group, KEYSPACE_CLUSTER_GUEST_DUE);
    const struct apply_list due =
        apply_list_range(a, KEYSPACE_CLUSTER, strbuf_span(&upper), GUEST_EXPIRY_STEP);
    for (size_t i = 0; i < due.count && cost < GUEST_EXPIRY_STEP; i++) {
        char *address = apply_text(a, span_from(due.rows[i].key, upper.size));
        const Store__UserRow *row = apply_guest_row(a, span_text(address));
        cost += row && row->guest->ended_us ? GUEST_REMOVAL_COST : 1;
        if (!row)
            apply_delete_key(a, KEYSPACE_CLUSTER, due.rows[i].key);
        else if (!row->guest->ended_us)
            apply_guest_access_end(a, span_text(address), STORE__GUEST__END__DATE);
        else if (guest_removal_us(row->guest) <= a->stamp_us)
            guest_remove(a, address, MAX(row->guest->due_us, guest_removal_us(row->guest)));
    }
    a->result->has_more = cost >= GUEST_EXPIRY_STEP;
}

/* ---- GuestChange ------------------------------------------------------------------------- */

static bool guest_is_name(const char *name)
{
    return name[0] && strlen(name) <= GUEST_NAME_SIZE_MAX && !strpbrk(name, "<>");
}

static bool guest_is_new_account(const Store__GuestChange *c)
{
    Store__ObjectAccount account = STORE__OBJECT_ACCOUNT__INIT;

    account.verifiers = c->verifiers;
    account.n_verifiers = c->n_verifiers;
    return guest_is_name(c->name) && guest_is_name(c->nick) && c->n_verifiers > 0 &&
           apply_users_is_account(c->guest, &account);
}

static bool guest_is_good(const Store__GuestChange *c)
{
    const bool has_key = strlen(c->key) == READ_INVITATION_KEY_SIZE;
    const bool has_guest = apply_is_bare(span_text(c->guest)) &&
                           span_has_prefix(span_text(c->guest), SPAN(READ_GUEST_PREFIX));

    switch (c->kind) {
    case STORE__GUEST_CHANGE__KIND__EXPIRE:
        return !c->guest[0] || has_guest;
    case STORE__GUEST_CHANGE__KIND__INVITE:
        return has_key && c->invitation && c->invitation->room &&
               apply_is_bare(span_text(c->invitation->room->room)) &&
               strlen(c->invitation->note) <= READ_INVITATION_NOTE_MAX &&
               c->invitation->expires_us <= c->invitation->until_us;
    case STORE__GUEST_CHANGE__KIND__REVOKE:
        return has_key;
    case STORE__GUEST_CHANGE__KIND__ACCEPT:
        return has_key && has_guest && (!c->name[0] || guest_is_new_account(c));
    case STORE__GUEST_CHANGE__KIND__UPDATE:
    case STORE__GUEST_CHANGE__KIND__END:
        return has_guest;
    case _STORE__GUEST_CHANGE__KIND_IS_INT_SIZE:
        break;
    }
    return false;
}

void apply_guest_change(struct apply *a, const Store__GuestChange *c)
{
    enum refusal refusal = REFUSAL_NONE;

    if (!guest_is_good(c))
        apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
    else if (c->kind == STORE__GUEST_CHANGE__KIND__EXPIRE && c->guest[0])
        refusal = guest_record_end(a, c);
    else if (c->kind == STORE__GUEST_CHANGE__KIND__EXPIRE)
        guest_expire(a);
    else if (c->kind == STORE__GUEST_CHANGE__KIND__INVITE)
        refusal = guest_open_link(a, c);
    else if (c->kind == STORE__GUEST_CHANGE__KIND__REVOKE)
        refusal = guest_revoke(a, c);
    else if (c->kind == STORE__GUEST_CHANGE__KIND__ACCEPT)
        refusal = guest_spend_link(a, c);
    else
        refusal = guest_change_one(a, c);
    if (refusal)
        apply_refuse(a, refusal);
    if (!c->audit || a->result->outcome != STORE__RESULT__OUTCOME__DONE)
        return;
    const Store__Result result = *a->result;
    apply_object_change(a, c->audit);
    *a->result = result;
}
