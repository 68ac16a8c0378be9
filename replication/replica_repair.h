/* SPDX-License-Identifier: Apache-2.0 */
/* Damage in a replica's databases, and the repair of its state (replicator_repair.c).
 * Threads: any. */
#pragma once

#include <stdint.h>

#include "replication/log/damage.h"

struct replica;

struct replica_repair_status {
    bool is_state_damaged, is_log_damaged;
    bool is_halted; /* no entries are applied until the state is replaced */
    char state_file[DAMAGE_NAME_SIZE], log_file[DAMAGE_NAME_SIZE]; /* "": not known */
};
void replica_repair_status(struct replica *r, struct replica_repair_status *ret_status);

/* Has a damaged state replaced with this member's; 0: not now. Repeat it while the state is
 * damaged. The fetch is requested through replica_events.wanted. */
void replica_repair(struct replica *r, uint64_t source);
