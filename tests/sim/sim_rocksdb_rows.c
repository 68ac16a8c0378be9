/* SPDX-License-Identifier: Apache-2.0 */
#include <assert.h>

#include "base/util/mem.h"
#include "tests/sim/sim_rocksdb_core.h"

static const char damaged[] = "Corruption: block checksum mismatch";

struct rocksdb_writebatch_t {
    struct strbuf operations;
};

struct rocksdb_pinnableslice_t {
    struct sim_table_row *row;
};

struct rocksdb_iterator_t {
    struct sim_table *rows; /* snapshot at the iterator's creation */
    size_t from, to;        /* within its bounds */
    size_t at;              /* out of bounds: from - 1 (which may wrap) or to */
    const char *error;
};

/* ---- Batches and writing -------------------------------------------------------------- */

rocksdb_writebatch_t *rocksdb_writebatch_create(void)
{
    return mem_zeroed(1, sizeof(rocksdb_writebatch_t));
}

void rocksdb_writebatch_destroy(rocksdb_writebatch_t *b)
{
    strbuf_done(&b->operations);
    free(b);
}

void rocksdb_writebatch_clear(rocksdb_writebatch_t *b)
{
    strbuf_clear(&b->operations);
}

void rocksdb_writebatch_put_cf(rocksdb_writebatch_t *b,
                               rocksdb_column_family_handle_t *column_family, const char *key,
                               size_t klen, const char *val, size_t vlen)
{
    sim_store_add(&b->operations, SIM_STORE_PUT, column_family->family, span_of(key, klen),
                  span_of(val, vlen));
}

void rocksdb_writebatch_delete_cf(rocksdb_writebatch_t *b,
                                  rocksdb_column_family_handle_t *column_family,
                                  const char *key, size_t klen)
{
    sim_store_add(&b->operations, SIM_STORE_DELETE, column_family->family, span_of(key, klen),
                  SPAN(""));
}

void rocksdb_writebatch_delete_range_cf(rocksdb_writebatch_t *b,
                                        rocksdb_column_family_handle_t *column_family,
                                        const char *start_key, size_t start_key_len,
                                        const char *end_key, size_t end_key_len)
{
    sim_store_add(&b->operations, SIM_STORE_DELETE_RANGE, column_family->family,
                  span_of(start_key, start_key_len), span_of(end_key, end_key_len));
}

void rocksdb_write(rocksdb_t *db, const rocksdb_writeoptions_t *options,
                   rocksdb_writebatch_t *batch, char **errptr)
{
    SIM_ROCKSDB_LOCKED;
    sim_rocksdb_core_error(errptr, db->database
                                       ? sim_store_write(&db->database->store,
                                                         &batch->operations, options->is_synced)
                                       : SIM_ROCKSDB_CRASHED);
}

void rocksdb_flush_wal(rocksdb_t *db, unsigned char sync, char **errptr)
{
    SIM_ROCKSDB_LOCKED;
    if (!db->database)
        sim_rocksdb_core_error(errptr, SIM_ROCKSDB_CRASHED);
    else if (sync)
        sim_rocksdb_core_error(errptr, sim_store_sync(&db->database->store));
}

void rocksdb_flush_cf(rocksdb_t *db, const rocksdb_flushoptions_t *options,
                      rocksdb_column_family_handle_t *column_family, char **errptr)
{
    (void)options;
    SIM_ROCKSDB_LOCKED;
    sim_rocksdb_core_error(
        errptr, db->database ? sim_store_flush(&db->database->store, column_family->family)
                             : SIM_ROCKSDB_CRASHED);
}

/* ---- Reading -------------------------------------------------------------------------- */

/* The row, or NULL: not there, or an error. Borrowed. */
static struct sim_table_row *find_row(const rocksdb_t *db,
                                      const rocksdb_column_family_handle_t *handle,
                                      struct span key, char **errptr)
{
    if (!db->database) {
        sim_rocksdb_core_error(errptr, SIM_ROCKSDB_CRASHED);
        return NULL;
    }
    struct sim_table_row *row =
        sim_table_find(db->database->store.families[handle->family].rows, key);
    if (!row || !row->is_damaged)
        return row;
    sim_rocksdb_core_error(errptr, damaged);
    return NULL;
}

char *rocksdb_get_cf(rocksdb_t *db, const rocksdb_readoptions_t *options,
                     rocksdb_column_family_handle_t *column_family, const char *key,
                     size_t keylen, size_t *vallen, char **errptr)
{
    (void)options;
    SIM_ROCKSDB_LOCKED;
    const struct sim_table_row *row = find_row(db, column_family, span_of(key, keylen), errptr);
    *vallen = row ? row->value_size : 0;
    return row ? mem_text(sim_table_value(row).ptr, row->value_size) : NULL;
}

rocksdb_pinnableslice_t *rocksdb_get_pinned_cf(rocksdb_t *db,
                                               const rocksdb_readoptions_t *options,
                                               rocksdb_column_family_handle_t *column_family,
                                               const char *key, size_t keylen, char **errptr)
{
    (void)options;
    SIM_ROCKSDB_LOCKED;
    struct sim_table_row *row = find_row(db, column_family, span_of(key, keylen), errptr);
    if (!row)
        return NULL;
    rocksdb_pinnableslice_t *slice = mem_zeroed(1, sizeof(*slice));
    slice->row = sim_table_row_ref(row);
    return slice;
}

void rocksdb_pinnableslice_destroy(rocksdb_pinnableslice_t *v)
{
    if (!v)
        return;
    SIM_ROCKSDB_LOCKED;
    sim_table_row_unref(v->row);
    free(v);
}

const char *rocksdb_pinnableslice_value(const rocksdb_pinnableslice_t *t, size_t *vlen)
{
    *vlen = t ? t->row->value_size : 0;
    return t ? sim_table_value(t->row).ptr : NULL;
}

int rocksdb_property_int_cf(rocksdb_t *db, rocksdb_column_family_handle_t *column_family,
                            const char *propname, uint64_t *out_val)
{
    SIM_ROCKSDB_LOCKED;
    if (!db->database)
        return -1;
    const struct sim_store_family *f = &db->database->store.families[column_family->family];
    if (strcmp(propname, "rocksdb.total-sst-files-size") == 0)
        *out_val = f->flushed_size;
    else if (strcmp(propname, "rocksdb.cur-size-all-mem-tables") == 0)
        *out_val = f->unflushed_size;
    else
        return -1;
    return 0;
}

/* ---- Iterators ------------------------------------------------------------------------ */

rocksdb_iterator_t *rocksdb_create_iterator_cf(rocksdb_t *db,
                                               const rocksdb_readoptions_t *options,
                                               rocksdb_column_family_handle_t *column_family)
{
    SIM_ROCKSDB_LOCKED;
    rocksdb_iterator_t *it = mem_zeroed(1, sizeof(*it));
    if (db->database)
        it->rows = sim_table_ref(db->database->store.families[column_family->family].rows);
    else
        it->rows = sim_table_new();
    it->error = db->database ? NULL : SIM_ROCKSDB_CRASHED;
    it->to = it->rows->count;
    if (!span_is_none(options->lower))
        it->from = sim_table_seek(it->rows, options->lower);
    if (!span_is_none(options->upper))
        it->to = sim_table_seek(it->rows, options->upper);
    if (it->to < it->from)
        it->to = it->from;
    it->at = it->to;
    return it;
}

void rocksdb_iter_destroy(rocksdb_iterator_t *it)
{
    SIM_ROCKSDB_LOCKED;
    sim_table_unref(it->rows);
    free(it);
}

static void iterator_stand(rocksdb_iterator_t *it, size_t at)
{
    it->at = at;
    if (at >= it->from && at < it->to && it->rows->rows[at]->is_damaged) {
        it->error = damaged;
        it->at = it->to;
    }
}

unsigned char rocksdb_iter_valid(const rocksdb_iterator_t *it)
{
    return it->at >= it->from && it->at < it->to;
}

void rocksdb_iter_seek(rocksdb_iterator_t *it, const char *k, size_t klen)
{
    const size_t at = sim_table_seek(it->rows, span_of(k, klen));
    iterator_stand(it, MAX(at, it->from));
}

void rocksdb_iter_seek_to_last(rocksdb_iterator_t *it)
{
    iterator_stand(it, it->to - 1);
}

void rocksdb_iter_next(rocksdb_iterator_t *it)
{
    assert(rocksdb_iter_valid(it));
    iterator_stand(it, it->at + 1);
}

void rocksdb_iter_prev(rocksdb_iterator_t *it)
{
    assert(rocksdb_iter_valid(it));
    iterator_stand(it, it->at - 1);
}

const char *rocksdb_iter_key(const rocksdb_iterator_t *it, size_t *klen)
{
    assert(rocksdb_iter_valid(it));
    const struct span key = sim_table_key(it->rows->rows[it->at]);
    *klen = key.size;
    return key.ptr;
}

const char *rocksdb_iter_value(const rocksdb_iterator_t *it, size_t *vlen)
{
    assert(rocksdb_iter_valid(it));
    const struct span value = sim_table_value(it->rows->rows[it->at]);
    *vlen = value.size;
    return value.ptr;
}

void rocksdb_iter_get_error(const rocksdb_iterator_t *it, char **errptr)
{
    sim_rocksdb_core_error(errptr, it->error);
}

/* ---- Table files: there are none --------------------------------------------------------- */

void rocksdb_approximate_sizes_cf(rocksdb_t *db, rocksdb_column_family_handle_t *column_family,
                                  int num_ranges, const char *const *range_start_key,
                                  const size_t *range_start_key_len,
                                  const char *const *range_limit_key,
                                  const size_t *range_limit_key_len, uint64_t *sizes,
                                  char **errptr)
{
    (void)db, (void)column_family, (void)range_start_key, (void)range_start_key_len;
    (void)range_limit_key, (void)range_limit_key_len, (void)errptr;
    memset(sizes, 0, (size_t)num_ranges * sizeof(*sizes));
}

void rocksdb_delete_file_in_range_cf(rocksdb_t *db,
                                     rocksdb_column_family_handle_t *column_family,
                                     const char *start_key, size_t start_key_len,
                                     const char *limit_key, size_t limit_key_len, char **errptr)
{
    (void)db, (void)column_family, (void)start_key, (void)start_key_len;
    (void)limit_key, (void)limit_key_len, (void)errptr;
}

/* Turns log_mark.h off: its real file would outlast a simulated database. */
uint64_t rocksdb_get_latest_sequence_number(rocksdb_t *db)
{
    (void)db;
    return 0;
}
