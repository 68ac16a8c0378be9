/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/state/rowcache.h"

void rowcache_init(struct rowcache *c, size_t size_max)
{
    *c = (struct rowcache){.size_max = size_max};
    c->young.is_unordered = c->old.is_unordered = true;
}

void rowcache_done(struct rowcache *c)
{
    rowtable_done(&c->young);
    rowtable_done(&c->old);
}

const struct rowtable_row *rowcache_find(struct rowcache *c, enum keyspace_cf family,
                                         struct span key, uint64_t hash)
{
    if (!c->has_family[family])
        return NULL;
    const struct rowtable_row *row = rowtable_find(&c->young, family, key, hash);
    if (row)
        return row;
    row = rowtable_find(&c->old, family, key, hash);
    if (!row)
        return NULL;
    rowcache_put(c, family, key, hash, rowtable_value_ref(row->value));
    return rowtable_find(&c->young, family, key, hash);
}

static void forget_row(struct rowtable *t, const struct rowtable_row *newer)
{
    struct rowtable_row *row =
        rowtable_find(t, (enum keyspace_cf)newer->family, rowtable_key(newer), newer->hash);
    if (row)
        rowtable_drop(t, row);
}

void rowcache_forget_rows(struct rowcache *c, const struct rowtable *t)
{
    for (size_t family = 0; family < KEYSPACE_CF_COUNT; family++) {
        const struct rowtable_order *o = &t->order[family];
        for (size_t i = 0; c->has_family[family] && i < o->count; i++)
            rowcache_prefetch(c, (enum keyspace_cf)family, o->rows[i]->hash);
        for (size_t i = 0; c->has_family[family] && i < o->count; i++) {
            forget_row(&c->young, o->rows[i]);
            forget_row(&c->old, o->rows[i]);
        }
    }
}

void rowcache_put(struct rowcache *c, enum keyspace_cf family, struct span key, uint64_t hash,
                  struct rowtable_value *value)
{
    if (c->young.size >= c->size_max) {
        rowtable_clear(&c->old);
        const struct rowtable forgotten = c->old;
        c->old = c->young;
        c->young = forgotten;
    }
    c->has_family[family] = true;
    rowtable_put(&c->young, family, key, hash, value, false);
}
