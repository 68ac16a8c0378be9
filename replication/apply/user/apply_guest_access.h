/* SPDX-License-Identifier: Apache-2.0 */
/* Gives guests their rooms, and ends their access.
 *
 * The end disables the account and takes its memberships. Unless it is final, the rooms are
 * remembered, so that the guest can return to them. It then reads them from its return on. */
#pragma once

#include "replication/apply/apply.h"
#include "replication/apply/chat/apply_room_row.h"

/* Why the guest, with this sponsor, cannot become a member: banned, too-many-members or walled.
 */
enum refusal apply_guest_access_refusal(struct apply *a, const struct apply_room_row *room,
                                        struct span address, struct span sponsor);

/* Makes the guest a member of the rooms, each with a reserved nick and a bookmark. */
void apply_guest_access_admit(struct apply *a, struct span address, char *const *rooms,
                              size_t count);

/* Does nothing if the access has ended, unless the cause is FINAL. */
void apply_guest_access_end(struct apply *a, struct span address, Store__Guest__End cause);

/* The former rooms to which the guest can return with this sponsor. Returns their number. */
size_t apply_guest_access_former(struct apply *a, struct span address,
                                 const Store__Guest *guest, struct span sponsor,
                                 char ***ret_rooms);
/* Gives back the access, without a room. */
void apply_guest_access_reopen(struct apply *a, struct span address);

/* Call for a guest's saved membership when a room or the guest is restored. Returns whether it
 * holds again: only if the guest has lost it with the room, and nothing else has ended the
 * access. */
bool apply_guest_access_restore(struct apply *a, const struct apply_room_row *room,
                                struct span address);

/* Call at the end of each command. Ends the doubted guests that have no room or no sponsor, and
 * the invitations and guests of doubted sponsors. */
void apply_guest_access_follow(struct apply *a);
