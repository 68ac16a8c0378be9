/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/state/statedb_summary.h"

#include <assert.h>
#include <stdlib.h>

#include "base/sys/failed_read.h"
#include "base/util/mem.h"
#include "replication/state/statedb_core.h"
#include "replication/state/statedb_scan.h"

enum { SUMMARY_SPARE_CHANGES = 4096 }; /* that are noted beyond the number of rows */

struct summary_row {
    uint32_t key_size, value_size;
    alignas(uint64_t) char bytes[]; /* the value, then the key */
};

struct summary_table {
    struct summary_row **rows;
    size_t count, capacity;
};

struct statedb_summary {
    struct statedb_summary *next;
    const struct statedb_summary_kind *kind;
    struct strbuf prefix;

    /* Under the database's lock. */
    struct hashmap changes; /* keys */
    bool is_void;           /* all rows must be read */

    struct rwlock lock; /* is taken before the database's */
    struct summary_table table;
    struct atomic_cell row_count; /* the table's, for commits */
};

/* ---- The table -------------------------------------------------------------------------- */

static struct span summary_key(const struct summary_row *row)
{
    return span_of(row->bytes + row->value_size, row->key_size);
}

/* The position of the first row that is not below the key. */
static size_t summary_position(const struct summary_table *table, struct span key)
{
    size_t low = 0, high = table->count;

    while (low < high) {
        const size_t middle = (low + high) / 2;
        if (span_compare(summary_key(table->rows[middle]), key) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static void summary_append(struct summary_table *table, struct summary_row *row)
{
    if (table->count == table->capacity) {
        table->capacity = (2 * table->capacity) + 1;
        table->rows = mem_resized(table->rows, table->capacity, sizeof(void *));
    }
    table->rows[table->count++] = row;
}

static void summary_clear(struct summary_table *table)
{
    for (size_t i = 0; i < table->count; i++)
        free(table->rows[i]);
    free(table->rows);
    *table = (struct summary_table){0};
}

/* ---- Reading the state ------------------------------------------------------------------ */

static bool summary_covers(const struct statedb_summary *s, struct span key)
{
    return span_has_prefix(key, strbuf_span(&s->prefix)) &&
           !(s->kind->is_left_out && s->kind->is_left_out(span_from(key, s->prefix.size)));
}

/* Appends the summary of a stored row. Returns 0 or an error. */
static int summary_take(const struct statedb_summary *s, struct span key, struct span value,
                        struct summary_table *table)
{
    CLEANUP(strbuf_done) struct strbuf kept = {0};

    key = span_from(key, s->prefix.size);
    const int rc = s->kind->summarize ? s->kind->summarize(key, value, &kept) : 1;
    if (rc < 0)
        failed_read_note();
    if (rc != 1)
        return rc;
    struct summary_row *row = mem_resized(NULL, 1, sizeof(*row) + kept.size + key.size);
    row->key_size = (uint32_t)key.size;
    row->value_size = (uint32_t)kept.size;
    memcpy(row->bytes, strbuf_span(&kept).ptr, kept.size);
    memcpy(row->bytes + kept.size, key.ptr, key.size);
    summary_append(table, row);
    return 0;
}

static int summary_read_all(struct statedb_summary *s, const struct statedb_view *view)
{
    CLEANUP(strbuf_done) struct strbuf upper = {0};
    struct statedb_scan *scan = NULL;
    struct span key, value;

    summary_clear(&s->table);
    strbuf_add(&upper, strbuf_span(&s->prefix));
    keyspace_after_prefix(&upper);
    int rc = statedb_scan_open(view, s->kind->cf, strbuf_span(&s->prefix),
                               upper.size ? strbuf_span(&upper) : SPAN_NONE, false, &scan);
    while (rc == 0 && statedb_scan_next(scan, &key, &value))
        if (summary_covers(s, key))
            rc = summary_take(s, key, value, &s->table);
    const int scan_rc = statedb_scan_close(scan);
    return rc < 0 ? rc : scan_rc;
}

static int summary_key_order(const void *one, const void *other)
{
    return span_compare(*(const struct span *)one, *(const struct span *)other);
}

/* Merges the changed rows into the table in one pass. */
static int summary_read_changes(struct statedb_summary *s, const struct statedb_view *view,
                                const struct hashmap *changes)
{
    CLEANUP(strbuf_done) struct strbuf value = {0};
    const size_t count = hashmap_count(changes);
    struct span *keys = mem_resized(NULL, count, sizeof(*keys));
    struct summary_table rest = s->table, merged = {.capacity = rest.count + count};
    int rc = 0;

    merged.rows = mem_resized(NULL, merged.capacity, sizeof(void *));
    for (size_t at = 0, i = 0; i < count; i++)
        (void)hashmap_next(changes, &at, &keys[i], NULL);
    qsort(keys, count, sizeof(*keys), summary_key_order);
    for (size_t i = 0; i < count && rc >= 0; i++) {
        const struct span key = span_from(keys[i], s->prefix.size);
        for (size_t below = summary_position(&rest, key); below > 0; below--, rest.count--)
            summary_append(&merged, *rest.rows++);
        if (rest.count > 0 && span_equal(summary_key(*rest.rows), key)) {
            free(*rest.rows++);
            rest.count--;
        }
        rc = statedb_get(view, s->kind->cf, keys[i], &value);
        if (rc == 1)
            rc = summary_take(s, keys[i], strbuf_span(&value), &merged);
    }
    for (size_t i = 0; i < rest.count; i++)
        summary_append(&merged, rest.rows[i]);
    free(keys);
    free(s->table.rows);
    s->table = merged;
    return rc;
}

/* Under the database's lock. */
static void summary_make_void(struct statedb_summary *s)
{
    hashmap_done(&s->changes);
    s->changes = (struct hashmap){0};
    s->is_void = true;
}

/* Under the summary's lock. A row that changes meanwhile is noted for the next use. */
static int summary_catch_up(struct statedb_summary *s, const struct statedb_view *view)
{
    int rc = 0;

    rwlock_write(&view->db->lock);
    CLEANUP(hashmap_done) struct hashmap changes = s->changes;
    const bool is_void = s->is_void;
    s->changes = (struct hashmap){0};
    s->is_void = false;
    rwlock_leave(&view->db->lock);

    if (is_void)
        rc = summary_read_all(s, view);
    else if (hashmap_count(&changes) > 0)
        rc = summary_read_changes(s, view, &changes);
    if (rc < 0) {
        summary_clear(&s->table);
        rwlock_write(&view->db->lock);
        summary_make_void(s);
        rwlock_leave(&view->db->lock);
    }
    atomic_cell_set(&s->row_count, s->table.count);
    return rc;
}

/* ---- Loops ------------------------------------------------------------------------------ */

static struct statedb_summary *summary_of(struct statedb *db,
                                          const struct statedb_summary_kind *kind)
{
    rwlock_write(&db->lock);
    struct statedb_summary *s = db->summaries;
    while (s && s->kind != kind)
        s = s->next;
    if (!s) {
        s = mem_zeroed(1, sizeof(*s));
        s->next = db->summaries;
        s->kind = kind;
        s->is_void = true;
        kind->prefix(&s->prefix);
        rwlock_init(&s->lock);
        db->summaries = s;
    }
    rwlock_leave(&db->lock);
    return s;
}

struct statedb_summary_loop statedb_summary_open(const struct statedb_view *view,
                                                 const struct statedb_summary_kind *kind,
                                                 struct span from, int *ret_rc)
{
    assert(!view->batch);
    struct statedb_summary *s = summary_of(view->db, kind);

    rwlock_write(&s->lock);
    *ret_rc = summary_catch_up(s, view);
    return (struct statedb_summary_loop){.summary = s,
                                         .next = summary_position(&s->table, from)};
}

bool statedb_summary_next(struct statedb_summary_loop *it)
{
    if (it->next == it->summary->table.count)
        return false;
    const struct summary_row *row = it->summary->table.rows[it->next++];
    it->key = summary_key(row);
    it->value = span_of(row->bytes, row->value_size);
    return true;
}

void statedb_summary_close(struct statedb_summary_loop *it)
{
    rwlock_leave(&it->summary->lock);
}

int statedb_summary_count(const struct statedb_view *view,
                          const struct statedb_summary_kind *kind, uint64_t *ret_count)
{
    int rc = 0;
    struct statedb_summary_loop all = statedb_summary_open(view, kind, SPAN(""), &rc);

    *ret_count = all.summary->table.count;
    statedb_summary_close(&all);
    return rc;
}

/* ---- For the database ------------------------------------------------------------------- */

void statedb_summary_note(struct statedb *db, const struct row_table *rows)
{
    for (struct statedb_summary *s = db->summaries; s; s = s->next) {
        const struct row_table_order *order = &rows->order[s->kind->cf];
        for (size_t i = 0; !s->is_void && i < order->count; i++) {
            const struct span key = row_table_key(order->rows[i]);
            if (summary_covers(s, key))
                (void)hashmap_set(&s->changes, key, s);
        }
        if (hashmap_count(&s->changes) > atomic_cell_get(&s->row_count) + SUMMARY_SPARE_CHANGES)
            summary_make_void(s);
    }
}

void statedb_summary_void_all(struct statedb *db)
{
    for (struct statedb_summary *s = db->summaries; s; s = s->next)
        summary_make_void(s);
}

void statedb_summary_free_all(struct statedb *db)
{
    while (db->summaries) {
        struct statedb_summary *s = db->summaries;
        db->summaries = s->next;
        summary_clear(&s->table);
        hashmap_done(&s->changes);
        strbuf_done(&s->prefix);
        rwlock_done(&s->lock);
        free(s);
    }
}
