/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the rows of imported messages, which are at the place of their time (read_history.h).
 * Before command level 3 there are no such rows. */
#pragma once

#include "replication/apply/apply.h"
#include "replication/read/read_address.h"
#include "replication/read/read_history.h"

/* As apply_has() for the key of a live row in an archive family. If the message is placed and
 * has the row, a->key becomes that row's key. */
bool apply_history_find(struct apply *a, enum keyspace_cf cf);

/* The oldest placed rows of a period that are older than before_us, at most max. The caller
 * deletes them. */
struct apply_list apply_history_oldest(struct apply *a, struct read_address_period period,
                                       uint64_t before_us, size_t max);

/* The placed rows whose keys begin with a->key, from *time_us on: at most max, and the others
 * of the last one's time. Sets *time_us to where the next call continues. */
struct apply_list apply_history_next(struct apply *a, enum keyspace_cf cf, uint64_t *time_us,
                                     size_t max);

/* Whether a placed row begins with a->key and has an index inside (or outside) a period. */
bool apply_history_has(struct apply *a, enum keyspace_cf cf, struct read_address_period period,
                       bool is_inside);

/* The keys of a room's last messages with first <= index < end, newest first. */
struct apply_list apply_history_latest(struct apply *a, struct span room, uint64_t first,
                                       uint64_t end, size_t max);

/* A placed message leaves one side's archive with its account, as in a move. A merge may
 * then store it again, unless the account was erased. */
void apply_history_release(struct apply *a, uint64_t index, bool is_sent);

/* Notes that messages of this time span were deleted, so that no import brings them back. */
void apply_history_deleted(struct apply *a, enum keyspace_deletion kind, struct span address,
                           uint64_t first_us, uint64_t last_us);
