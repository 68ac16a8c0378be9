/* SPDX-License-Identifier: Apache-2.0 */
/* The writer's cache of database rows, including absent keys. It has two generations: a hit
 * moves a row to the young one, and when that is full the old one is dropped. One thread
 * only. */
#pragma once

#include "replication/state/row_table.h"

struct row_cache {
    struct row_table young, old;
    size_t size_max;                    /* bytes of one generation */
    bool has_family[KEYSPACE_CF_COUNT]; /* ever cached; most families never are */
};

void row_cache_init(struct row_cache *c, size_t size_max);
void row_cache_done(struct row_cache *c);

/* NULL on a cache miss. A row without a value means that the key is absent. Valid until the
 * next put. */
const struct row_table_row *row_cache_find(struct row_cache *c, enum keyspace_cf family,
                                           struct span key, uint64_t hash);

static inline void row_cache_prefetch(const struct row_cache *c, enum keyspace_cf family,
                                      uint64_t hash)
{
    if (!c->has_family[family])
        return;
    row_table_prefetch(&c->young, hash);
    row_table_prefetch(&c->old, hash);
}

/* Invalidates the keys that are in the table. */
void row_cache_forget_rows(struct row_cache *c, const struct row_table *t);

/* Takes over the caller's reference to value (NULL: the key is absent). */
void row_cache_put(struct row_cache *c, enum keyspace_cf family, struct span key, uint64_t hash,
                   struct row_table_value *value);
