/* SPDX-License-Identifier: Apache-2.0 */
/* Rosters and subscriptions. When both users are local, one command changes both sides (RFC
 * 6121, 3 and Appendix A; the table is in roster_table.h). A component keeps its own side and
 * is notified by a SUBSCRIPTION feed row, as users are; a peer cluster through its queue.
 *
 * A request from a blocked JID is answered with `unsubscribed`, like one to an unknown account,
 * so the two cannot be distinguished. */
#pragma once

#include "base/util/span.h"
#include "presenced/store/v1/store.pb-c.h"

struct apply;

void apply_roster_set(struct apply *a, const Store__RosterSet *c);
void apply_roster_remove(struct apply *a, const Store__RosterRemove *c);
void apply_roster_subscribe(struct apply *a, const Store__Subscribe *c);
void apply_roster_put(struct apply *a, const Store__RosterPut *c);

/* Level 2. Completes the approved requests that were made before the account existed, as in a
 * migration in waves. */
void apply_roster_user_created(struct apply *a, struct span user);

/* Removes the user from all rosters, and the user's own roster. */
void apply_roster_forget(struct apply *a, struct span user);
/* Removes only the user's own roster, without notifying contacts. */
void apply_roster_forget_own(struct apply *a, struct span user);

/* For a rename: replaces the contact in all rosters; moves the user's own roster, after the
 * counters row. */
void apply_roster_rename_contact(struct apply *a, struct span from, struct span to);
void apply_roster_rename_own(struct apply *a, struct span from, struct span to);

bool apply_roster_is_good_put(const char *user, const Store__RosterPut *c);

/* Stores the good contacts of a user whom this entry has created. That user has no session yet,
 * so they need no rows in the change feed. */
void apply_roster_fill(struct apply *a, const Store__UserPut *c);
