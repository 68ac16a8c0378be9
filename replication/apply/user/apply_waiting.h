/* SPDX-License-Identifier: Apache-2.0 */
/* Level 2. Marks a roster row whose approved subscription request is for an account that does
 * not exist yet. The mark is the value of the row's mention, and goes with the row. */
#pragma once

#include "replication/apply/apply.h"

/* Writes the mention of the user's row for the contact. */
void apply_waiting_set(struct apply *a, struct span user, struct span contact, bool is_waiting);
bool apply_waiting_is(struct apply *a, struct span user, struct span contact);

/* Returns the marked mentions of a contact, and removes their marks. */
struct apply_list apply_waiting_take(struct apply *a, struct span contact);
