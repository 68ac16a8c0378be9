/* SPDX-License-Identifier: Apache-2.0 */
/* The readers' cache of small database rows, including absent keys. It saves repeated RocksDB
 * lookups: settings, domains, and a user's rows during a login. Each key maps to one slot, and
 * a newer row replaces the slot's contents.
 *
 * Threads: any. */
#pragma once

#include <stdint.h>

#include "base/util/strbuf.h"
#include "replication/state/row_table.h"

enum { READ_CACHE_SLOTS = 1024, READ_CACHE_ROW_MAX = 624 /* bytes of key and value */ };

struct read_cache; /* opaque */

struct read_cache_lookup {
    enum keyspace_cf family;
    struct span key;
    uint64_t hash;    /* row_table_hash() */
    uint64_t version; /* set by read_cache_get() */
};

struct read_cache *read_cache_new(void);
void read_cache_free(struct read_cache *c); /* NULL is fine */

/* Returns 1 and appends the value, 0 if the key is absent, or ERR_NOT_FOUND on a cache miss. */
int read_cache_get(struct read_cache *c, struct read_cache_lookup *lookup,
                   struct strbuf *ret_value);

/* Stores the database's result after a miss; SPAN_NONE: the key is absent. Does nothing if rows
 * were invalidated since read_cache_get(), because the result may be stale. */
void read_cache_put(struct read_cache *c, const struct read_cache_lookup *lookup,
                    struct span value);

/* Invalidates the keys that are in the table. */
void read_cache_forget_rows(struct read_cache *c, const struct row_table *t);
