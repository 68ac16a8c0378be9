/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/state/row_table.h"

#include <assert.h>

#include "base/util/hashmap.h"
#include "base/util/mem.h"

enum {
    SLOTS_MIN = 64,
    SLOTS_KEPT = 4096,     /* slots that an empty table retains */
    AHEAD = 6,             /* prefetch distance, in rows */
    INSERTED_MAX = 8,      /* up to this many rows use insertion sort; more are merged */
    DROPPED_MIN = 256,     /* dropped rows before an order is swept */
    ROW_OVERHEAD_SIZE = 64 /* approximate bytes for slot, order and allocator */
};

/* ---- Values and rows ------------------------------------------------------------------ */

struct row_table_value *row_table_value_new(struct span bytes)
{
    struct row_table_value *v = mem_resized(NULL, 1, sizeof(*v) + bytes.size);
    v->ref_count = 1;
    v->size = (uint32_t)bytes.size;
    if (bytes.size)
        memcpy(v->bytes, bytes.ptr, bytes.size);
    return v;
}

struct row_table_value *row_table_value_ref(struct row_table_value *v)
{
    if (v)
        v->ref_count++;
    return v;
}

void row_table_value_unref(struct row_table_value *v)
{
    if (v && --v->ref_count == 0)
        free(v);
}

static size_t row_size(const struct row_table_row *row)
{
    return sizeof(*row) + row->key_size + ROW_OVERHEAD_SIZE +
           (row->value ? sizeof(*row->value) + row->value->size : 0);
}

static void row_free(struct row_table_row *row)
{
    row_table_value_unref(row->value);
    free(row);
}

static int row_compare(const struct row_table_row *a, const struct row_table_row *b)
{
    return span_compare(row_table_key(a), row_table_key(b));
}

/* ---- Hash index -------------------------------------------------------------------------- */

uint64_t row_table_hash(enum keyspace_cf family, struct span key)
{
    return hashmap_hash(key) ^ (uint64_t)family * UINT64_C(0x9e3779b97f4a7c15);
}

/* The key's slot, or the free slot where it would be inserted. */
static size_t slots_find(const struct row_table *t, enum keyspace_cf family, struct span key,
                         uint64_t hash)
{
    size_t at = hash & (t->capacity - 1);
    for (; t->slots[at].row; at = (at + 1) & (t->capacity - 1)) {
        if (t->slots[at].hash != hash)
            continue;
        const struct row_table_row *row = t->slots[at].row;
        if (row->family == family && span_equal(row_table_key(row), key))
            break;
    }
    return at;
}

struct row_table_row *row_table_find(const struct row_table *t, enum keyspace_cf family,
                                     struct span key, uint64_t hash)
{
    /* Many families have no recent writes. Skipping their probe avoids a likely CPU cache
     * miss. */
    if (t->count == 0 || (!t->is_unordered && t->order[family].count == 0))
        return NULL;
    return t->slots[slots_find(t, family, key, hash)].row;
}

static void slots_grow(struct row_table *t)
{
    if ((t->count + 1) * 2 <= t->capacity)
        return;
    struct row_table_slot *former = t->slots;
    const size_t former_capacity = t->capacity;
    t->capacity = t->capacity ? t->capacity * 2 : SLOTS_MIN;
    t->slots = mem_zeroed(t->capacity, sizeof(*t->slots));
    for (size_t i = 0; i < former_capacity; i++) {
        if (!former[i].row)
            continue;
        size_t at = former[i].hash & (t->capacity - 1);
        while (t->slots[at].row)
            at = (at + 1) & (t->capacity - 1);
        t->slots[at] = former[i];
    }
    free(former);
}

/* Backward-shift deletion: later rows move into the hole, so that linear probing still finds
 * them. */
static void slots_remove(struct row_table *t, const struct row_table_row *row)
{
    const size_t mask = t->capacity - 1;
    size_t hole = slots_find(t, (enum keyspace_cf)row->family, row_table_key(row), row->hash);
    t->count--;
    for (size_t at = (hole + 1) & mask; t->slots[at].row; at = (at + 1) & mask) {
        const size_t home = t->slots[at].hash & mask;
        if (((at - home) & mask) < ((at - hole) & mask))
            continue; /* its probe sequence does not cross the hole */
        t->slots[hole] = t->slots[at];
        hole = at;
    }
    t->slots[hole].row = NULL;
}

/* ---- Sorted order ------------------------------------------------------------------------ */

static void order_add(struct row_table_order *o, struct row_table_row *row)
{
    if (o->count == o->capacity) {
        o->capacity = o->capacity ? o->capacity * 2 : SLOTS_MIN;
        o->rows = mem_resized(o->rows, o->capacity, sizeof(struct row_table_row *));
    }
    if (o->sorted_count == o->count &&
        (o->count == 0 || row_compare(o->rows[o->count - 1], row) < 0))
        o->sorted_count++;
    o->rows[o->count++] = row;
}

/* Frees the dropped rows and closes the gaps. */
static void order_sweep(struct row_table_order *o)
{
    size_t kept = 0;
    size_t sorted = 0;
    for (size_t i = 0; i < o->count; i++) {
        struct row_table_row *row = o->rows[i];
        if (row->is_dropped) {
            row_free(row);
            continue;
        }
        o->rows[kept++] = row;
        if (i < o->sorted_count)
            sorted = kept;
    }
    o->count = kept;
    o->sorted_count = sorted;
    o->dropped_count = 0;
}

static int compare_places(const void *a, const void *b)
{
    return row_compare(*(struct row_table_row *const *)a, *(struct row_table_row *const *)b);
}

static size_t order_below(const struct row_table_order *o, struct span key)
{
    size_t low = 0;
    size_t high = o->sorted_count;
    while (low < high) {
        const size_t middle = low + (high - low) / 2;
        if (span_compare(row_table_key(o->rows[middle]), key) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static void order_insert(struct row_table_order *o)
{
    struct row_table_row *row = o->rows[o->sorted_count];
    const size_t at = order_below(o, row_table_key(row));
    memmove(o->rows + at + 1, o->rows + at,
            (o->sorted_count - at) * sizeof(struct row_table_row *));
    o->rows[at] = row;
    o->sorted_count++;
}

static void order_merge(struct row_table_order *o)
{
    const size_t late_count = o->count - o->sorted_count;
    struct row_table_row **late = mem_resized(NULL, late_count, sizeof(struct row_table_row *));
    memcpy(late, o->rows + o->sorted_count, late_count * sizeof(struct row_table_row *));
    qsort(late, late_count, sizeof(struct row_table_row *), compare_places);
    /* From the end, in place. A comparison misses the CPU's cache, and moving pointers does
     * not. */
    for (size_t i = late_count; i > 0; i--) {
        const size_t at = order_below(o, row_table_key(late[i - 1]));
        memmove(o->rows + at + i, o->rows + at,
                (o->sorted_count - at) * sizeof(struct row_table_row *));
        o->rows[at + i - 1] = late[i - 1];
        o->sorted_count = at;
    }
    free(late);
    o->sorted_count = o->count;
}

bool row_table_is_ordered(const struct row_table *t, enum keyspace_cf family)
{
    return t->order[family].sorted_count == t->order[family].count;
}

void row_table_put_in_order(struct row_table *t, enum keyspace_cf family)
{
    struct row_table_order *o = &t->order[family];
    if (row_table_is_ordered(t, family))
        return;
    if (o->count - o->sorted_count > INSERTED_MAX)
        order_merge(o);
    while (o->sorted_count < o->count)
        order_insert(o);
}

size_t row_table_below(const struct row_table *t, enum keyspace_cf family, struct span key)
{
    assert(row_table_is_ordered(t, family));
    return order_below(&t->order[family], key);
}

/* ---- Changes -------------------------------------------------------------------------- */

static void row_add(struct row_table *t, struct row_table_row *row, size_t at)
{
    t->slots[at] = (struct row_table_slot){row->hash, row};
    t->count++;
    t->size += row_size(row);
    if (!t->is_unordered)
        order_add(&t->order[row->family], row);
}

void row_table_drop(struct row_table *t, struct row_table_row *row)
{
    slots_remove(t, row);
    t->size -= row_size(row);
    if (t->is_unordered) {
        row_free(row);
        return;
    }
    struct row_table_order *o = &t->order[row->family];
    row->is_dropped = true;
    if (++o->dropped_count >= DROPPED_MIN && o->dropped_count * 2 > o->count)
        order_sweep(o);
}

/* Replaces the value of an existing row. */
static void row_change(struct row_table *t, struct row_table_row *row,
                       struct row_table_value *value)
{
    if (!value && row->is_fresh) {
        row_table_drop(t, row);
        return;
    }
    t->size -= row_size(row);
    row_table_value_unref(row->value);
    row->value = value;
    t->size += row_size(row);
}

void row_table_put(struct row_table *t, enum keyspace_cf family, struct span key, uint64_t hash,
                   struct row_table_value *value, bool is_fresh)
{
    slots_grow(t);
    const size_t at = slots_find(t, family, key, hash);
    if (t->slots[at].row) {
        row_change(t, t->slots[at].row, value);
        return;
    }
    struct row_table_row *row = mem_resized(NULL, 1, sizeof(*row) + key.size);
    *row = (struct row_table_row){.hash = hash,
                                  .value = value,
                                  .key_size = (uint32_t)key.size,
                                  .family = (uint8_t)family,
                                  .is_fresh = is_fresh};
    if (key.size)
        memcpy(row->key, key.ptr, key.size);
    row_add(t, row, at);
}

static void row_take(struct row_table *t, struct row_table_row *row)
{
    slots_grow(t);
    const size_t at =
        slots_find(t, (enum keyspace_cf)row->family, row_table_key(row), row->hash);
    if (!t->slots[at].row) {
        row_add(t, row, at);
        return;
    }
    row_change(t, t->slots[at].row, row->value);
    free(row);
}

static void row_table_empty(struct row_table *t)
{
    if (t->capacity > SLOTS_KEPT) {
        free(t->slots);
        t->slots = NULL;
        t->capacity = 0;
    } else if (t->count) {
        memset(t->slots, 0, t->capacity * sizeof(*t->slots));
    }
    t->count = t->size = 0;
}

void row_table_take(struct row_table *t, struct row_table *above)
{
    for (size_t f = 0; f < KEYSPACE_CF_COUNT; f++) {
        struct row_table_order *o = &above->order[f];
        for (size_t i = 0; i < o->count; i++) {
            if (i + AHEAD < o->count)
                row_table_prefetch(t, o->rows[i + AHEAD]->hash);
            if (o->rows[i]->is_dropped)
                row_free(o->rows[i]);
            else
                row_take(t, o->rows[i]);
        }
        o->count = o->sorted_count = o->dropped_count = 0;
    }
    row_table_empty(above);
}

void row_table_clear(struct row_table *t)
{
    for (size_t i = 0; t->is_unordered && i < t->capacity; i++)
        if (t->slots[i].row)
            row_free(t->slots[i].row);
    for (size_t f = 0; f < KEYSPACE_CF_COUNT; f++) {
        struct row_table_order *o = &t->order[f];
        for (size_t i = 0; i < o->count; i++)
            row_free(o->rows[i]);
        o->count = o->sorted_count = o->dropped_count = 0;
    }
    row_table_empty(t);
}

void row_table_done(struct row_table *t)
{
    row_table_clear(t);
    for (size_t f = 0; f < KEYSPACE_CF_COUNT; f++)
        free(t->order[f].rows);
    free(t->slots);
    *t = (struct row_table){0};
}
