/* SPDX-License-Identifier: Apache-2.0 */
/* In-memory table of state rows, with lookup by key and ordered scans.
 *
 * It overlays older rows: a row without a value is a tombstone. A fresh row has no key in a
 * lower layer, so deleting it needs no tombstone. Each family is sorted on demand; inserting
 * ascending keys keeps it sorted.
 *
 * Plain data: lock it or hand it over to share it between threads. Rows and values are on the
 * heap; a value is immutable and reference-counted, by one thread at a time. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/util/span.h"
#include "replication/state/keyspace.h"

struct row_table_value {
    uint32_t ref_count;
    uint32_t size;
    char bytes[];
};

struct row_table_row {
    uint64_t hash;
    struct row_table_value *value; /* NULL: deleted */
    uint32_t key_size;
    uint8_t family;
    bool is_fresh;
    bool is_dropped; /* removed, but still referenced by the order */
    char key[];
};

/* Rows in key order up to sorted_count, then in insertion order. */
struct row_table_order {
    struct row_table_row **rows;
    size_t count, sorted_count, dropped_count, capacity;
};

/* The hash is stored in the slot, so most probes do not touch the row. */
struct row_table_slot {
    uint64_t hash;
    struct row_table_row *row; /* NULL: free */
};

struct row_table {
    struct row_table_slot *slots; /* open addressing */
    size_t count, capacity;
    size_t size;       /* bytes, approximately */
    bool is_unordered; /* never scanned: dropped rows are freed at once */
    struct row_table_order order[KEYSPACE_CF_COUNT];
};

/* Copies bytes into a value. The caller holds its only reference. */
struct row_table_value *row_table_value_new(struct span bytes);
struct row_table_value *row_table_value_ref(struct row_table_value *v);
void row_table_value_unref(struct row_table_value *v); /* NULL is fine */

static inline struct span row_table_value_span(const struct row_table_value *v)
{
    return span_of(v->bytes, v->size);
}

static inline struct span row_table_key(const struct row_table_row *row)
{
    return span_of(row->key, row->key_size);
}

/* A table is ready when zeroed. */
void row_table_done(struct row_table *t);

/* Drops all rows. */
void row_table_clear(struct row_table *t);

/* Hash of a family and a key, keyed per process. */
uint64_t row_table_hash(enum keyspace_cf family, struct span key);

/* Finds a key's row, which may be a tombstone; NULL if the table has none. */
struct row_table_row *row_table_find(const struct row_table *t, enum keyspace_cf family,
                                     struct span key, uint64_t hash);

/* Prefetches a hash's slot, for loops over many rows that would stall on each. */
static inline void row_table_prefetch(const struct row_table *t, uint64_t hash)
{
    if (t->capacity)
        __builtin_prefetch(&t->slots[hash & (t->capacity - 1)]);
}

/* Sets a key's value (takes ownership; NULL: deleted). is_fresh: no lower layer has the key;
 * only the first put of a key sets it. */
void row_table_put(struct row_table *t, enum keyspace_cf family, struct span key, uint64_t hash,
                   struct row_table_value *value, bool is_fresh);

/* Moves all rows of a newer layer into this table. */
void row_table_take(struct row_table *t, struct row_table *above);

/* Removes a row without leaving a tombstone. */
void row_table_drop(struct row_table *t, struct row_table_row *row);

/* Sorts a family if it is not sorted. */
bool row_table_is_ordered(const struct row_table *t, enum keyspace_cf family);
void row_table_put_in_order(struct row_table *t, enum keyspace_cf family);

/* The number of rows of a sorted family, including dropped ones, whose keys are below this
 * one. */
size_t row_table_below(const struct row_table *t, enum keyspace_cf family, struct span key);
