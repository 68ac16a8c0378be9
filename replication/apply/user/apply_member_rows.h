/* SPDX-License-Identifier: Apache-2.0 */
/* Converts between stored roster rows and the items that directory groups supply
 * (read_roster.h). No roster looks different afterwards, so nobody is notified. Level 2. */
#pragma once

#include "base/util/span.h"
#include "replication/apply/apply.h"

/* Deletes from a user's rows what releases before 0.3.0 stored for shared groups. The user's
 * own name for a member stays. So does a contact that either user has in a personal group. */
void apply_member_rows_migrate(struct apply *a, struct span user);

/* Stores a user's mutual subscriptions with members on both sides, before a move to a peer. */
void apply_member_rows_store(struct apply *a, struct span user);

/* The subscribers of a user who is in a group, as the keys of the list. Empty for other users.
 */
struct apply_list apply_member_rows_subscribers(struct apply *a, struct span user);
