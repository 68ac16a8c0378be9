/* SPDX-License-Identifier: Apache-2.0 */
/* Remembers a few key ranges that have no rows. Deleting an archive in steps would otherwise
 * pass over the tombstones of all earlier steps, each time.
 *
 * It only saves time, so nodes may know different ranges. Plain data; ready when zeroed. */
#pragma once

#include "base/util/strbuf.h"
#include "replication/state/keyspace.h"

enum { DELETED_RANGE_COUNT = 4 };

struct deleted_range_set {
    struct deleted_range {
        enum keyspace_cf cf;
        struct strbuf from, to; /* from <= key < to */
    } ranges[DELETED_RANGE_COUNT];
    unsigned next; /* to be replaced */
};

/* Forgets all ranges. */
void deleted_range_clear(struct deleted_range_set *set);

/* Records that there is no key with from <= key < to. */
void deleted_range_add(struct deleted_range_set *set, enum keyspace_cf cf, struct span from,
                       struct span to);

/* Call for each key that is written. */
void deleted_range_fill(struct deleted_range_set *set, enum keyspace_cf cf, struct span key);

/* Moves key to the end of the range that begins with it, if there is one. */
void deleted_range_skip(const struct deleted_range_set *set, enum keyspace_cf cf,
                        struct strbuf *key);
