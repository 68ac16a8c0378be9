/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps what the store says about guests consistent: Guest.rooms with the rooms' member rows
 * and counts, Guest.sponsor with UserRow.guests, and Guest.due_us with its index.
 *
 * Nothing here ends a guest's access. It doubts the guest (struct apply_doubted), and
 * apply_guest_follow() decides at the end of the command. */
#pragma once

#include "replication/apply/apply.h"
#include "replication/apply/chat/apply_room_row.h"

enum {
    APPLY_GUEST_ROW_MAX = 10000,       /* in a cluster, with those whose access has ended */
    APPLY_GUEST_ROW_SPONSOR_MAX = 500, /* likewise */
    APPLY_GUEST_ROW_ROOMS_MAX = 20,
    APPLY_GUEST_ROW_KEPT_DAYS = 30, /* from the end of the access to the removal */
};

/* NULL unless the address is a guest's. */
Store__UserRow *apply_guest_row(struct apply *a, struct span address);

/* These change the row in memory; the caller writes it. due_us 0: never. sponsor may be "". */
void apply_guest_row_set_due(struct apply *a, struct span address, Store__Guest *guest,
                             uint64_t due_us);
void apply_guest_row_set_sponsor(struct apply *a, struct span address, Store__Guest *guest,
                                 char *sponsor);
void apply_guest_row_remember(struct apply *a, Store__Guest *guest,
                              const struct apply_room_row *room);
/* Returns whether the room was among the former ones. */
bool apply_guest_row_forget_room(Store__Guest *guest, const struct apply_room_row *room);

/* Call before a member row is replaced; former may be NULL. For a guest it lowers the new row
 * to what a guest may have, and counts the membership. Only guest_since_us makes one. */
void apply_guest_row_member(struct apply *a, const struct apply_room_row *room,
                            struct span address, const Store__RoomMemberRow *former,
                            Store__RoomMemberRow *member);
/* Call for each guest's member row of a room that is deleted. */
void apply_guest_row_room_deleted(struct apply *a, const struct apply_room_row *room,
                                  struct span address);

/* A UserPut that disables or enables a guest without access. Only a GuestChange gives that
 * back, and a guest who is disabled now stays so then. */
Store__Result__Outcome apply_guest_row_switch_ended(struct apply *a, const Store__UserPut *c,
                                                    Store__UserRow *row);

/* Call before an account is deleted, and after one is renamed. */
void apply_guest_row_user_deleted(struct apply *a, struct span user);
void apply_guest_row_user_renamed(struct apply *a, struct span from, struct span to);

/* Call before a removed account is stored again. A guest returns without access or sponsor, and
 * a sponsor without guests. */
void apply_guest_row_user_restored(struct apply *a, struct span user, Store__UserRow *row);

/* Stores or deletes an invitation (read_invitation.h). NULL deletes. */
void apply_guest_row_put_invitation(struct apply *a, struct span key,
                                    const Store__GuestInvitation *invitation);
/* The keys of a sponsor's invitations. */
struct apply_list apply_guest_row_invitations(struct apply *a, struct span sponsor);
