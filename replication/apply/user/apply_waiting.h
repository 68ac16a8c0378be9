/* SPDX-License-Identifier: Apache-2.0 */
/* Level 2. Marks a roster row whose approved subscription request is for an account that does
 * not exist yet. The mark is the value of the row's mention, and goes with the row. It holds
 * the limit for the contact's roster, as a u64. */
#pragma once

#include "replication/apply/apply.h"

/* Writes the mention of the user's row for the contact. items_max: 0 for no mark. */
void apply_waiting_set(struct apply *a, struct span user, struct span contact,
                       uint32_t items_max);

/* The limit in the mark, or 0. */
uint32_t apply_waiting_get(struct apply *a, struct span user, struct span contact);

struct apply_waiting {
    struct span user;
    uint32_t items_max;
};

/* Returns the number of users who wait for a contact, and removes their marks. */
size_t apply_waiting_take(struct apply *a, struct span contact,
                          struct apply_waiting **ret_list);
