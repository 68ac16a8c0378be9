/* SPDX-License-Identifier: Apache-2.0 */
/* The users who have a session on this node, as a counting Bloom filter that any thread may
 * change and read. It has false positives but no false negatives. A user is given as the
 * hashmap_hash() of the bare JID. Plain data; zeroed is empty. */
#pragma once

#include <stdint.h>

#include "base/event/atomic_cell.h"

enum { COMMIT_INTEREST_CELLS = 1 << 15 }; /* each holds four 16-bit counters */

struct commit_interest {
    struct atomic_cell all_count, recipients_count;
    struct atomic_cell cells[COMMIT_INTEREST_CELLS];
};

/* Calls are counted: each one with true needs a later one with false. */
void commit_interest_set(struct commit_interest *t, uint64_t user, bool is_interested);
bool commit_interest_has(const struct commit_interest *t, uint64_t user);

/* The same for a listener that needs every entry, regardless of the user. */
void commit_interest_set_all(struct commit_interest *t, bool is_interested);
bool commit_interest_has_all(const struct commit_interest *t);

/* The same for a listener that needs every message to a user of its shard. */
void commit_interest_set_recipients(struct commit_interest *t, bool is_interested);
bool commit_interest_has_recipients(const struct commit_interest *t);
