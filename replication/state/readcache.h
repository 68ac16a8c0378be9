/* SPDX-License-Identifier: Apache-2.0 */
/* The readers' cache of small database rows, including absent keys. It saves repeated RocksDB
 * lookups: settings, domains, and a user's rows during a login. Each key maps to one slot, and
 * a newer row replaces the slot's contents.
 *
 * Threads: any. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/util/strbuf.h"
#include "replication/state/rowtable.h"

enum { READCACHE_SLOTS = 1024, READCACHE_ROW_MAX = 624 /* bytes of key and value */ };

struct readcache; /* opaque */

struct readcache_lookup {
    enum keyspace_cf family;
    struct span key;
    uint64_t hash;    /* rowtable_hash() */
    uint64_t version; /* set by readcache_get() */
};

struct readcache *readcache_new(void);
void readcache_free(struct readcache *c); /* NULL is fine */

/* Returns 1 and appends the value, 0 if the key is absent, or ERR_NOT_FOUND on a cache miss. */
int readcache_get(struct readcache *c, struct readcache_lookup *lookup,
                  struct strbuf *ret_value);

/* Stores the database's result after a miss; SPAN_NONE: the key is absent. Does nothing if rows
 * were invalidated since readcache_get(), because the result may be stale. */
void readcache_put(struct readcache *c, const struct readcache_lookup *lookup,
                   struct span value);

/* Invalidates the keys that are in the table. */
void readcache_forget_rows(struct readcache *c, const struct rowtable *t);
