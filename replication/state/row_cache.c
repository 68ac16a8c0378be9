/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/state/row_cache.h"

void row_cache_init(struct row_cache *c, size_t size_max)
{
    *c = (struct row_cache){.size_max = size_max};
    c->young.is_unordered = c->old.is_unordered = true;
}

void row_cache_done(struct row_cache *c)
{
    row_table_done(&c->young);
    row_table_done(&c->old);
}

const struct row_table_row *row_cache_find(struct row_cache *c, enum keyspace_cf family,
                                           struct span key, uint64_t hash)
{
    if (!c->has_family[family])
        return NULL;
    const struct row_table_row *row = row_table_find(&c->young, family, key, hash);
    if (row)
        return row;
    row = row_table_find(&c->old, family, key, hash);
    if (!row)
        return NULL;
    row_cache_put(c, family, key, hash, row_table_value_ref(row->value));
    return row_table_find(&c->young, family, key, hash);
}

static void forget_row(struct row_table *t, const struct row_table_row *newer)
{
    struct row_table_row *row =
        row_table_find(t, (enum keyspace_cf)newer->family, row_table_key(newer), newer->hash);
    if (row)
        row_table_drop(t, row);
}

void row_cache_forget_rows(struct row_cache *c, const struct row_table *t)
{
    for (size_t family = 0; family < KEYSPACE_CF_COUNT; family++) {
        const struct row_table_order *o = &t->order[family];
        for (size_t i = 0; c->has_family[family] && i < o->count; i++)
            row_cache_prefetch(c, (enum keyspace_cf)family, o->rows[i]->hash);
        for (size_t i = 0; c->has_family[family] && i < o->count; i++) {
            forget_row(&c->young, o->rows[i]);
            forget_row(&c->old, o->rows[i]);
        }
    }
}

void row_cache_put(struct row_cache *c, enum keyspace_cf family, struct span key, uint64_t hash,
                   struct row_table_value *value)
{
    if (c->young.size >= c->size_max) {
        row_table_clear(&c->old);
        const struct row_table forgotten = c->old;
        c->old = c->young;
        c->young = forgotten;
    }
    c->has_family[family] = true;
    row_table_put(&c->young, family, key, hash, value, false);
}
