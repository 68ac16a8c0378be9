/* SPDX-License-Identifier: Apache-2.0 */
/* The push registrations of a user who moves (apply_move.h). They travel with the account, and
 * work if the new cluster has a push app of the same name, or reaches the same service. */
#pragma once

#include "replication/apply/apply.h"

/* Adds the account's registrations to its part, except those that a new password has ended. */
void apply_move_push_add(struct apply *a, const Store__UserRow *account,
                         Peering__MovePart *part);

/* Stores the part's registrations for the account that it has just created. */
void apply_move_push_store(struct apply *a, const Peering__MovePart *part);
