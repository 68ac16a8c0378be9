/* SPDX-License-Identifier: Apache-2.0 */
/* Rows sorted by key, for the simulated disk. Rows are immutable and shared tables are copied
 * on write, so an iterator, a checkpoint or an undo record costs only a reference. A table is
 * an array, which suits a few thousand rows.
 *
 * Threads: one at a time (sim_rocksdb.c has the lock). */
#pragma once

#include <stdint.h>

#include "base/util/span.h"

struct sim_table_row {
    uint32_t refs;
    uint32_t key_size, value_size;
    bool is_damaged; /* reading it fails, as a block with a wrong checksum does */
    char bytes[];    /* key, value */
};

struct sim_table {
    uint32_t refs;
    size_t count, capacity;
    uint64_t size; /* bytes of keys and values */
    struct sim_table_row **rows;
};

static inline struct span sim_table_key(const struct sim_table_row *row)
{
    return span_of(row->bytes, row->key_size);
}

static inline struct span sim_table_value(const struct sim_table_row *row)
{
    return span_of(row->bytes + row->key_size, row->value_size);
}

/* Copies both; the caller owns the one reference. */
struct sim_table_row *sim_table_row_new(struct span key, struct span value);
struct sim_table_row *sim_table_row_ref(struct sim_table_row *row);
void sim_table_row_unref(struct sim_table_row *row); /* NULL is fine */

struct sim_table *sim_table_new(void);
struct sim_table *sim_table_ref(struct sim_table *t);
void sim_table_unref(struct sim_table *t);

/* Position of the first row whose key is not below this one; count when there is none. */
size_t sim_table_seek(const struct sim_table *t, struct span key);

/* NULL when it is not there. Borrowed. */
struct sim_table_row *sim_table_find(const struct sim_table *t, struct span key);

/* Takes over the reference to the row. Returns the row that it replaces, which the caller then
 * owns, or NULL. Here and below, a shared *t is replaced by a copy. */
struct sim_table_row *sim_table_put(struct sim_table **t, struct sim_table_row *row);

/* Removes the rows at from .. to - 1. */
void sim_table_cut(struct sim_table **t, size_t from, size_t to);
