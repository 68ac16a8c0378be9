/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/state/statedb_scan.h"

#include "base/sys/faults.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "replication/log/store_metrics.h"
#include "replication/state/statedb_core.h"

enum { PIECE_ROWS_MAX = 64, SCAN_TABLES_MAX = 3 };

/* An in-memory row, copied into the chunk. */
struct scan_row {
    size_t key_at, key_size, value_at, value_size;
    bool is_deleted;
};

struct statedb_scan {
    const struct statedb_view *view;
    enum keyspace_cf cf;
    bool is_reverse;
    bool has_upper;
    struct strbuf lower, upper; /* bounds of the remaining range */

    /* The current chunk: in-memory rows, which overlay those of the database. */
    struct strbuf bytes;
    struct scan_row rows[PIECE_ROWS_MAX];
    size_t row_count, row_next;
    bool has_more;             /* memory has rows after this chunk */
    struct statedb_disk *base; /* the database that the iterator reads */
    rocksdb_readoptions_t *reading;
    rocksdb_iterator_t *it; /* NULL: the database has no rows in the range */
    bool is_it_used;        /* the iterator's row was consumed */
    int rc;
};

/* ---- In-memory rows ---------------------------------------------------------------------- */

/* The positions of a table's rows within the scan's bounds. */
struct scan_range {
    struct row_table_row **rows;
    size_t from, to;
};

static struct scan_range scan_range_of(const struct statedb_scan *s, const struct row_table *t)
{
    const size_t end = t->order[s->cf].count;
    struct scan_range r = {.rows = t->order[s->cf].rows, .from = 0, .to = end};
    if (s->lower.size)
        r.from = row_table_below(t, s->cf, strbuf_span(&s->lower));
    if (s->has_upper)
        r.to = row_table_below(t, s->cf, strbuf_span(&s->upper));
    if (r.to < r.from)
        r.to = r.from;
    return r;
}

/* The next row of a range that is not dropped; NULL at its end. */
static const struct row_table_row *scan_range_first(struct scan_range *r, bool is_reverse)
{
    while (r->from < r->to) {
        const struct row_table_row *row = r->rows[is_reverse ? r->to - 1 : r->from];
        if (!row->is_dropped)
            return row;
        if (is_reverse)
            r->to--;
        else
            r->from++;
    }
    return NULL;
}

static void scan_add(struct statedb_scan *s, const struct row_table_row *row)
{
    struct scan_row *to = &s->rows[s->row_count++];
    to->key_at = s->bytes.size;
    to->key_size = row->key_size;
    strbuf_add(&s->bytes, row_table_key(row));
    to->is_deleted = !row->value;
    to->value_at = s->bytes.size;
    to->value_size = row->value ? row->value->size : 0;
    if (row->value)
        strbuf_add(&s->bytes, row_table_value_span(row->value));
}

/* The in-memory tables, newest first. */
static size_t scan_tables(const struct statedb_scan *s,
                          struct row_table *ret_tables[SCAN_TABLES_MAX])
{
    struct statedb *db = s->view->db;
    size_t count = 0;
    if (s->view->batch)
        ret_tables[count++] = &s->view->batch->rows;
    ret_tables[count++] = &db->rows;
    ret_tables[count++] = &db->sealed;
    return count;
}

/* Copies the newest version of the next key, and advances each range past that key. Returns
 * false at the end or when the chunk is full. */
static bool scan_copy_row(struct statedb_scan *s, struct scan_range *ranges, size_t count)
{
    const struct row_table_row *next = NULL;
    for (size_t i = 0; i < count; i++) {
        const struct row_table_row *row = scan_range_first(&ranges[i], s->is_reverse);
        const int order =
            !row || !next ? 0 : span_compare(row_table_key(row), row_table_key(next));
        if (row && (!next || (s->is_reverse ? order > 0 : order < 0)))
            next = row;
    }
    if (!next)
        return false;
    if (s->row_count == PIECE_ROWS_MAX) {
        s->has_more = true;
        return false;
    }
    scan_add(s, next);
    for (size_t i = 0; i < count; i++) {
        const struct row_table_row *row = scan_range_first(&ranges[i], s->is_reverse);
        if (!row || !span_equal(row_table_key(row), row_table_key(next)))
            continue;
        if (s->is_reverse)
            ranges[i].to--;
        else
            ranges[i].from++;
    }
    return true;
}

static void scan_copy(struct statedb_scan *s)
{
    struct row_table *tables[SCAN_TABLES_MAX];
    struct scan_range ranges[SCAN_TABLES_MAX];
    const size_t count = scan_tables(s, tables);
    for (size_t i = 0; i < count; i++)
        ranges[i] = scan_range_of(s, tables[i]);
    while (scan_copy_row(s, ranges, count))
        continue;
}

/* ---- Chunks ------------------------------------------------------------------------------ */

static void scan_check_iterator(struct statedb_scan *s)
{
    char *error = NULL;
    if (s->rc == 0)
        rocksdb_iter_get_error(s->it, &error);
    if (error)
        s->rc = statedb_core_fail(s->view, rocks_error(&s->base->rocks, error, NULL));
}

static void scan_leave_database(struct statedb_scan *s)
{
    if (s->it) {
        scan_check_iterator(s);
        rocksdb_iter_destroy(s->it);
    }
    if (s->reading)
        rocksdb_readoptions_destroy(s->reading);
    if (s->base)
        reader_count_leave(&s->base->readers);
    s->base = NULL;
    s->it = NULL;
    s->reading = NULL;
    s->is_it_used = false;
}

/* The iterator borrows the bounds, which must not change until it is destroyed. */
static void scan_open_iterator(struct statedb_scan *s)
{
    store_metrics_count(STORE_METRICS_SEEK);
    s->reading = statedb_disk_scan_options(s->base, s->cf);
    if (s->lower.size)
        rocksdb_readoptions_set_iterate_lower_bound(s->reading, s->lower.data, s->lower.size);
    if (s->has_upper)
        rocksdb_readoptions_set_iterate_upper_bound(s->reading, strbuf_span(&s->upper).ptr,
                                                    s->upper.size);
    s->it = rocksdb_create_iterator_cf(s->base->rocks.db, s->reading,
                                       statedb_disk_family(s->base, s->cf));
}

/* Takes the read lock with the family sorted. In-memory rows are sorted on demand, which needs
 * the write lock. */
static void scan_lock_ordered(struct statedb *db, enum keyspace_cf cf)
{
    for (;;) {
        rwlock_read(&db->lock);
        if (row_table_is_ordered(&db->rows, cf) && row_table_is_ordered(&db->sealed, cf))
            return;
        rwlock_leave(&db->lock);
        rwlock_write(&db->lock);
        row_table_put_in_order(&db->rows, cf);
        row_table_put_in_order(&db->sealed, cf);
        rwlock_leave(&db->lock);
    }
}

/* Opening an iterator may read the disk, so it happens outside the lock. Returns false if a
 * flush began meanwhile: the database may then be newer than the chunk. */
static bool scan_try_piece(struct statedb_scan *s)
{
    struct statedb *db = s->view->db;
    strbuf_clear(&s->bytes);
    s->row_count = s->row_next = 0;
    s->has_more = false;
    scan_lock_ordered(db, s->cf);
    scan_copy(s);
    const uint64_t flush_count = atomic_cell_get(&db->flush_count);
    if (!statedb_core_is_beyond(db, s->cf, strbuf_span(&s->lower))) {
        s->base = db->base;
        reader_count_enter(&s->base->readers);
    }
    rwlock_leave(&db->lock);
    if (!s->base)
        return true;
    scan_open_iterator(s);
    return flush_count == atomic_cell_get(&db->flush_count);
}

static void scan_take_piece(struct statedb_scan *s)
{
    if (s->view->batch)
        row_table_put_in_order(&s->view->batch->rows, s->cf);
    while (!scan_try_piece(s))
        scan_leave_database(s);
    if (s->it && s->is_reverse)
        rocksdb_iter_seek_to_last(s->it);
    else if (s->it)
        rocksdb_iter_seek(s->it, strbuf_span(&s->lower).ptr, s->lower.size);
}

/* Continues after the last row of the chunk. */
static void scan_take_next_piece(struct statedb_scan *s)
{
    const struct scan_row *last = &s->rows[s->row_count - 1];
    const struct span key = span_of(s->bytes.data + last->key_at, last->key_size);
    scan_leave_database(s);
    if (s->is_reverse) {
        strbuf_clear(&s->upper);
        strbuf_add(&s->upper, key);
        s->has_upper = true;
    } else {
        strbuf_clear(&s->lower);
        strbuf_add(&s->lower, key);
        strbuf_add_byte(&s->lower, '\0'); /* the first key after it */
    }
    scan_take_piece(s);
}

/* ---- Rows ----------------------------------------------------------------------------- */

int statedb_scan_open(const struct statedb_view *view, enum keyspace_cf cf, struct span lower,
                      struct span upper, bool is_reverse, struct statedb_scan **ret_scan)
{
    struct statedb_scan *s = mem_resized(NULL, 1, sizeof(*s));
    s->view = view;
    s->cf = cf;
    s->is_reverse = is_reverse;
    s->has_upper = !span_is_none(upper);
    s->lower = s->upper = s->bytes = (struct strbuf){0};
    s->base = NULL;
    s->reading = NULL;
    s->it = NULL;
    s->is_it_used = false;
    s->rc = FAULT("statedb.read") ? statedb_core_fail(view, ERR_STORAGE) : 0;
    strbuf_add(&s->lower, lower);
    strbuf_add(&s->upper, upper);
    scan_take_piece(s);
    *ret_scan = s;
    return 0;
}

/* The key of the database's current row, or SPAN_NONE. */
static struct span scan_database_key(struct statedb_scan *s)
{
    if (!s->it)
        return SPAN_NONE;
    if (s->is_it_used && rocksdb_iter_valid(s->it))
        (s->is_reverse ? rocksdb_iter_prev : rocksdb_iter_next)(s->it);
    s->is_it_used = false;
    if (!rocksdb_iter_valid(s->it)) {
        scan_check_iterator(s); /* rows from memory must not follow a gap */
        return SPAN_NONE;
    }
    struct span key;
    key.ptr = rocksdb_iter_key(s->it, &key.size);
    return key;
}

static bool scan_has_row(struct statedb_scan *s)
{
    if (s->row_next == s->row_count && s->has_more)
        scan_take_next_piece(s);
    return s->row_next < s->row_count;
}

static void scan_give(struct span key, struct span value, struct span *ret_key,
                      struct span *ret_value)
{
    if (ret_key)
        *ret_key = key;
    if (ret_value)
        *ret_value = value;
}

/* Compares the chunk's next key with the database's: negative if it comes first, 0 if it
 * shadows that row. */
static int scan_compare(const struct statedb_scan *s, struct span mine, struct span theirs)
{
    if (span_is_none(mine))
        return 1;
    if (span_is_none(theirs))
        return -1;
    return span_compare(mine, theirs) * (s->is_reverse ? -1 : 1);
}

bool statedb_scan_next(struct statedb_scan *s, struct span *ret_key, struct span *ret_value)
{
    while (s->rc == 0) {
        const bool has_row = scan_has_row(s);
        const struct span theirs = scan_database_key(s);
        if (s->rc < 0 || (!has_row && span_is_none(theirs)))
            return false;
        const struct scan_row *row = &s->rows[s->row_next];
        const struct span mine =
            has_row ? span_of(s->bytes.data + row->key_at, row->key_size) : SPAN_NONE;
        const int order = scan_compare(s, mine, theirs);
        s->is_it_used = order >= 0; /* a shadowed row is consumed too */
        if (order > 0) {
            struct span value;
            value.ptr = rocksdb_iter_value(s->it, &value.size);
            scan_give(theirs, value, ret_key, ret_value);
            return true;
        }
        s->row_next++;
        if (row->is_deleted)
            continue;
        scan_give(mine, span_of(s->bytes.data + row->value_at, row->value_size), ret_key,
                  ret_value);
        return true;
    }
    return false;
}

int statedb_scan_close(struct statedb_scan *s)
{
    if (!s)
        return 0;
    scan_leave_database(s);
    const int rc = s->rc;
    strbuf_done(&s->lower);
    strbuf_done(&s->upper);
    strbuf_done(&s->bytes);
    free(s);
    return rc;
}
