/* SPDX-License-Identifier: Apache-2.0 */
/* The commands that act on removals in their grace period (read_removal.h). */
#pragma once

#include "replication/apply/apply.h"

void apply_removal_change(struct apply *a, const Store__RemovalChange *c);

/* apply_users_remove(). The erasure of an address without an account also ends the grace period
 * of its removed users. */
void apply_removal_remove_user(struct apply *a, const Store__UserRemove *c);
