/* SPDX-License-Identifier: Apache-2.0 */
/* Restores a removed user, room or team (read_removal.h). A user or a room takes one log entry,
 * as its removal did, and no archive row is written. A team takes one for 1,000 members. */
#pragma once

#include "replication/apply/apply.h"

void removal_restore(struct apply *a, Store__RemovalRow *row, const Store__RemovalChange *c);

/* a->peer has begun to list an account at this address. If it had removed that account, the
 * rows about it return. */
void removal_restore_remote(struct apply *a, struct span user, const char *account);
