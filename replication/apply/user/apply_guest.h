/* SPDX-License-Identifier: Apache-2.0 */
/* The applier of GuestChange (guest_change.proto). Who may ask is the proposer's decision.
 *
 * A further link keeps the later of the two end dates, and with it the sponsor who has chosen
 * that date. So a guest's sponsor always answers for the whole time. */
#pragma once

#include "replication/apply/apply.h"

enum {
    APPLY_GUEST_INVITATIONS_MAX = 2000, /* open ones, in a cluster */
    APPLY_GUEST_SPONSOR_INVITATIONS_MAX = 100,
};

/* NOT_FOUND: no such guest. The refusals:
 * - token-unknown: there is no such invitation, or it is not open;
 * - no-such-room, members-only: the room does not exist, or does not suit guests;
 * - no-such-user, disabled: the sponsor does not exist, or cannot be one;
 * - forbidden: the guest has another sponsor than expected;
 * - gone: the guest's access has ended, for an update finally;
 * - not-member: a guest without access has no room to return to;
 * - too-old: the end date has passed;
 * - walled: a wall would exclude the guest from a room, or separates its two sponsors;
 * - name-taken: the new guest's address;
 * - banned, too-many-members, too-many-rooms, too-many-guests, too-many-invitations. */
void apply_guest_change(struct apply *a, const Store__GuestChange *c);
