/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/sim/sim_table.h"

#include "base/util/mem.h"

enum { CAPACITY_FIRST = 16 };

/* ---- Rows ----------------------------------------------------------------------------- */

struct sim_table_row *sim_table_row_new(struct span key, struct span value)
{
    struct sim_table_row *row = mem_resized(NULL, sizeof(*row) + key.size + value.size, 1);
    *row = (struct sim_table_row){
        .refs = 1, .key_size = (uint32_t)key.size, .value_size = (uint32_t)value.size};
    if (key.size)
        memcpy(row->bytes, key.ptr, key.size);
    if (value.size)
        memcpy(row->bytes + key.size, value.ptr, value.size);
    return row;
}

struct sim_table_row *sim_table_row_ref(struct sim_table_row *row)
{
    row->refs++;
    return row;
}

void sim_table_row_unref(struct sim_table_row *row)
{
    if (row && --row->refs == 0)
        free(row);
}

static size_t table_row_size(const struct sim_table_row *row)
{
    return (size_t)row->key_size + row->value_size;
}

/* ---- Lifecycle --------------------------------------------------------------------------- */

struct sim_table *sim_table_new(void)
{
    struct sim_table *t = mem_zeroed(1, sizeof(*t));
    t->refs = 1;
    return t;
}

struct sim_table *sim_table_ref(struct sim_table *t)
{
    t->refs++;
    return t;
}

void sim_table_unref(struct sim_table *t)
{
    if (!t || --t->refs > 0)
        return;
    for (size_t i = 0; i < t->count; i++)
        sim_table_row_unref(t->rows[i]);
    free(t->rows);
    free(t);
}

/* Copy on write: makes *t an unshared table. */
static void table_own(struct sim_table **t)
{
    struct sim_table *shared = *t;
    if (shared->refs == 1)
        return;
    struct sim_table *own = sim_table_new();
    own->count = own->capacity = shared->count;
    own->size = shared->size;
    own->rows = mem_resized(NULL, own->capacity, sizeof(struct sim_table_row *));
    for (size_t i = 0; i < own->count; i++)
        own->rows[i] = sim_table_row_ref(shared->rows[i]);
    shared->refs--;
    *t = own;
}

/* ---- Finding and changing ------------------------------------------------------------- */

size_t sim_table_seek(const struct sim_table *t, struct span key)
{
    size_t from = 0, to = t->count;
    /* Fast path for appending to a log. */
    if (to > 0 && span_compare(sim_table_key(t->rows[to - 1]), key) < 0)
        return to;
    while (from < to) {
        const size_t middle = from + (to - from) / 2;
        if (span_compare(sim_table_key(t->rows[middle]), key) < 0)
            from = middle + 1;
        else
            to = middle;
    }
    return from;
}

static bool is_at(const struct sim_table *t, size_t at, struct span key)
{
    return at < t->count && span_equal(sim_table_key(t->rows[at]), key);
}

struct sim_table_row *sim_table_find(const struct sim_table *t, struct span key)
{
    const size_t at = sim_table_seek(t, key);
    return is_at(t, at, key) ? t->rows[at] : NULL;
}

struct sim_table_row *sim_table_put(struct sim_table **table, struct sim_table_row *row)
{
    table_own(table);
    struct sim_table *t = *table;
    const size_t at = sim_table_seek(t, sim_table_key(row));
    t->size += table_row_size(row);
    if (is_at(t, at, sim_table_key(row))) {
        struct sim_table_row *former = t->rows[at];
        t->rows[at] = row;
        t->size -= table_row_size(former);
        return former;
    }
    if (t->count == t->capacity) {
        t->capacity = t->capacity ? t->capacity * 2 : CAPACITY_FIRST;
        t->rows = mem_resized(t->rows, t->capacity, sizeof(struct sim_table_row *));
    }
    memmove(&t->rows[at + 1], &t->rows[at], (t->count - at) * sizeof(struct sim_table_row *));
    t->rows[at] = row;
    t->count++;
    return NULL;
}

void sim_table_cut(struct sim_table **table, size_t from, size_t to)
{
    if (from >= to)
        return;
    table_own(table);
    struct sim_table *t = *table;
    for (size_t i = from; i < to; i++) {
        t->size -= table_row_size(t->rows[i]);
        sim_table_row_unref(t->rows[i]);
    }
    memmove(&t->rows[from], &t->rows[to], (t->count - to) * sizeof(struct sim_table_row *));
    t->count -= to - from;
}
