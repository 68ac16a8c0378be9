/* SPDX-License-Identifier: Apache-2.0 */
/* The writer's cache of database rows, including absent keys. It has two generations: a hit
 * moves a row to the young one, and when that is full the old one is dropped. One thread
 * only. */
#pragma once

#include "replication/state/rowtable.h"

struct rowcache {
    struct rowtable young, old;
    size_t size_max;                    /* bytes of one generation */
    bool has_family[KEYSPACE_CF_COUNT]; /* ever cached; most families never are */
};

void rowcache_init(struct rowcache *c, size_t size_max);
void rowcache_done(struct rowcache *c);

/* NULL on a cache miss. A row without a value means that the key is absent. Valid until the
 * next put. */
const struct rowtable_row *rowcache_find(struct rowcache *c, enum keyspace_cf family,
                                         struct span key, uint64_t hash);

static inline void rowcache_prefetch(const struct rowcache *c, enum keyspace_cf family,
                                     uint64_t hash)
{
    if (!c->has_family[family])
        return;
    rowtable_prefetch(&c->young, hash);
    rowtable_prefetch(&c->old, hash);
}

/* Invalidates the keys that are in the table. */
void rowcache_forget_rows(struct rowcache *c, const struct rowtable *t);

/* Takes over the caller's reference to value (NULL: the key is absent). */
void rowcache_put(struct rowcache *c, enum keyspace_cf family, struct span key, uint64_t hash,
                  struct rowtable_value *value);
