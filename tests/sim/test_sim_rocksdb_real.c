/* SPDX-License-Identifier: Apache-2.0 */
/* Differential test of the simulated RocksDB against the real one: the same random calls to
 * both must give the same transcript of results. */
#include "tests/support/unit.h"

#include <dlfcn.h>
#include <rocksdb/c.h>
#include <stdio.h>

#include "base/sys/prng.h"
#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "base/util/strbuf.h"
#include "tests/support/tempdir.h"

enum {
    SEEDS = 3,
    STEPS = 4000,
    FAMILIES = 3,
    KEY_SIZE_MAX = 3,
    MOVES_MAX = 12,
    PATH_SIZE = 96
};

static const char *const family_names[FAMILIES] = {"default", "log", "meta"};

/* Each function that the test calls, as the field `name` of struct api. */
#define EACH_FUNCTION(F)                                                                       \
    F(options_create)                                                                          \
    F(options_destroy)                                                                         \
    F(options_set_create_if_missing)                                                           \
    F(options_set_create_missing_column_families)                                              \
    F(options_set_info_log_level)                                                              \
    F(readoptions_create)                                                                      \
    F(readoptions_destroy)                                                                     \
    F(readoptions_set_iterate_lower_bound)                                                     \
    F(readoptions_set_iterate_upper_bound)                                                     \
    F(writeoptions_create)                                                                     \
    F(writeoptions_destroy)                                                                    \
    F(writeoptions_set_sync)                                                                   \
    F(flushoptions_create)                                                                     \
    F(flushoptions_destroy)                                                                    \
    F(open_column_families)                                                                    \
    F(close)                                                                                   \
    F(list_column_families)                                                                    \
    F(list_column_families_destroy)                                                            \
    F(drop_column_family)                                                                      \
    F(column_family_handle_destroy)                                                            \
    F(writebatch_create)                                                                       \
    F(writebatch_destroy)                                                                      \
    F(writebatch_clear)                                                                        \
    F(writebatch_put_cf)                                                                       \
    F(writebatch_delete_cf)                                                                    \
    F(writebatch_delete_range_cf)                                                              \
    F(write)                                                                                   \
    F(flush_wal)                                                                               \
    F(flush_cf)                                                                                \
    F(get_cf)                                                                                  \
    F(get_pinned_cf)                                                                           \
    F(pinnableslice_value)                                                                     \
    F(pinnableslice_destroy)                                                                   \
    F(property_int_cf)                                                                         \
    F(create_iterator_cf)                                                                      \
    F(iter_destroy)                                                                            \
    F(iter_valid)                                                                              \
    F(iter_seek)                                                                               \
    F(iter_seek_to_last)                                                                       \
    F(iter_next)                                                                               \
    F(iter_prev)                                                                               \
    F(iter_key)                                                                                \
    F(iter_value)                                                                              \
    F(iter_get_error)                                                                          \
    F(checkpoint_object_create)                                                                \
    F(checkpoint_create)                                                                       \
    F(checkpoint_object_destroy)                                                               \
    F(free)

struct api {
/* NOLINTNEXTLINE(bugprone-macro-parentheses): the name of a field */
#define FIELD(name) typeof(&rocksdb_##name) name;
    EACH_FUNCTION(FIELD)
#undef FIELD
};

static const struct api simulated = {
#define SIMULATED(name) .name = rocksdb_##name,
    EACH_FUNCTION(SIMULATED)
#undef SIMULATED
};

static void load_real(struct api *ret_api)
{
    void *library = dlopen(ROCKSDB_LIBRARY, RTLD_NOW | RTLD_LOCAL);
    assert_non_null(library);
#define REAL(name)                                                                             \
    *(void **)&ret_api->name = dlsym(library, "rocksdb_" #name);                               \
    assert_non_null(*(void **)&ret_api->name);
    EACH_FUNCTION(REAL)
#undef REAL
}

struct recorder {
    const struct api *api;
    struct prng prng;
    struct strbuf *transcript;
    struct tempdir dir;
    char path[PATH_SIZE];
    rocksdb_options_t *options;
    rocksdb_readoptions_t *reading;
    rocksdb_writeoptions_t *writing[2]; /* not synced, synced */
    rocksdb_writebatch_t *batch;
    rocksdb_t *db;
    rocksdb_column_family_handle_t *families[FAMILIES];
    unsigned checkpoint_count;
};

/* ---- Recording results ------------------------------------------------------------------- */

static void record_bytes(struct recorder *t, const char *bytes, size_t size)
{
    for (size_t i = 0; i < size; i++)
        strbuf_printf(t->transcript, "%02x", (unsigned char)bytes[i]);
}

/* Records only the kind of error, since the rest names files and threads. */
static void record_error(struct recorder *t, char *error)
{
    if (!error)
        return;
    strbuf_printf(t->transcript, " error(%.*s)", (int)strcspn(error, ":"), error);
    t->api->free(error);
}

static void record_row(struct recorder *t, const rocksdb_iterator_t *it)
{
    strbuf_add_byte(t->transcript, ' ');
    if (!t->api->iter_valid(it)) {
        strbuf_add_byte(t->transcript, '-');
        return;
    }
    size_t size = 0;
    const char *bytes = t->api->iter_key(it, &size);
    record_bytes(t, bytes, size);
    strbuf_add_byte(t->transcript, '=');
    bytes = t->api->iter_value(it, &size);
    record_bytes(t, bytes, size);
}

/* ---- Steps ---------------------------------------------------------------------------- */

struct key {
    char bytes[KEY_SIZE_MAX];
    size_t size;
};

/* The key space is small, so that ranges and deletions hit existing rows. */
static struct key draw_key(struct recorder *t)
{
    static const char letters[] = {'\0', 'a', 'b', 'c', '\xff'};
    struct key key = {.size = prng_below(&t->prng, KEY_SIZE_MAX + 1)};
    for (size_t i = 0; i < key.size; i++)
        key.bytes[i] = letters[prng_below(&t->prng, sizeof(letters))];
    return key;
}

static rocksdb_column_family_handle_t *draw_family(struct recorder *t)
{
    return t->families[prng_below(&t->prng, FAMILIES)];
}

static void step_write(struct recorder *t)
{
    const uint64_t count = prng_below(&t->prng, 6);
    for (uint64_t i = 0; i < count; i++) {
        rocksdb_column_family_handle_t *family = draw_family(t);
        struct key a = draw_key(t), b = draw_key(t);
        const uint64_t kind = prng_below(&t->prng, 12);
        if (kind == 0) {
            const bool is_first =
                span_compare(span_of(a.bytes, a.size), span_of(b.bytes, b.size)) <= 0;
            const struct key *from = is_first ? &a : &b, *to = is_first ? &b : &a;
            t->api->writebatch_delete_range_cf(t->batch, family, from->bytes, from->size,
                                               to->bytes, to->size);
        } else if (kind < 4) {
            t->api->writebatch_delete_cf(t->batch, family, a.bytes, a.size);
        } else {
            t->api->writebatch_put_cf(t->batch, family, a.bytes, a.size, b.bytes, b.size);
        }
    }
    char *error = NULL;
    t->api->write(t->db, t->writing[prng_below(&t->prng, 40) == 0], t->batch, &error);
    t->api->writebatch_clear(t->batch);
    strbuf_add_text(t->transcript, "write");
    record_error(t, error);
}

static void step_get(struct recorder *t)
{
    rocksdb_column_family_handle_t *family = draw_family(t);
    const struct key key = draw_key(t);
    char *error = NULL;
    size_t size = 0;
    strbuf_add_text(t->transcript, "get ");
    char *value = t->api->get_cf(t->db, t->reading, family, key.bytes, key.size, &size, &error);
    record_bytes(t, value ? value : "none", value ? size : strlen("none"));
    record_error(t, error);
    if (value)
        t->api->free(value);

    error = NULL;
    rocksdb_pinnableslice_t *slice =
        t->api->get_pinned_cf(t->db, t->reading, family, key.bytes, key.size, &error);
    strbuf_add_text(t->transcript, slice ? " pinned " : " none");
    const char *pinned = t->api->pinnableslice_value(slice, &size);
    step_write(t); /* must not change the pinned value */
    record_bytes(t, pinned, pinned ? size : 0);
    t->api->pinnableslice_destroy(slice);
    record_error(t, error);
}

static void iterator_move(struct recorder *t, rocksdb_iterator_t *it)
{
    const struct key key = draw_key(t);
    const uint64_t kind = prng_below(&t->prng, 8);
    if (kind == 0)
        t->api->iter_seek(it, key.bytes, key.size);
    else if (kind == 1)
        t->api->iter_seek_to_last(it);
    else if (t->api->iter_valid(it) && kind < 5)
        t->api->iter_next(it);
    else if (t->api->iter_valid(it))
        t->api->iter_prev(it);
    else
        t->api->iter_seek(it, "", 0);
}

static void step_iterate(struct recorder *t)
{
    const struct key lower = draw_key(t), upper = draw_key(t);
    rocksdb_readoptions_t *options = t->api->readoptions_create();
    if (prng_below(&t->prng, 2))
        t->api->readoptions_set_iterate_lower_bound(options, lower.bytes, lower.size);
    if (prng_below(&t->prng, 2))
        t->api->readoptions_set_iterate_upper_bound(options, upper.bytes, upper.size);
    rocksdb_iterator_t *it = t->api->create_iterator_cf(t->db, options, draw_family(t));
    strbuf_printf(t->transcript, "iterate %d", t->api->iter_valid(it));
    for (uint64_t n = prng_below(&t->prng, MOVES_MAX); n > 0; n--) {
        iterator_move(t, it);
        record_row(t, it);
        if (prng_below(&t->prng, 4) == 0)
            step_write(t); /* invisible to the iterator */
    }
    char *error = NULL;
    t->api->iter_get_error(it, &error);
    record_error(t, error);
    t->api->iter_destroy(it);
    t->api->readoptions_destroy(options);
}

static void record_all_rows(struct recorder *t, rocksdb_t *db,
                            rocksdb_column_family_handle_t **families)
{
    for (int i = 0; i < FAMILIES; i++) {
        strbuf_printf(t->transcript, "\n  %s:", family_names[i]);
        rocksdb_iterator_t *it = t->api->create_iterator_cf(db, t->reading, families[i]);
        for (t->api->iter_seek(it, "", 0); t->api->iter_valid(it); t->api->iter_next(it))
            record_row(t, it);
        t->api->iter_destroy(it);
    }
}

static rocksdb_t *open_path(struct recorder *t, const char *path, int family_count,
                            rocksdb_column_family_handle_t **families)
{
    const rocksdb_options_t *options[FAMILIES] = {t->options, t->options, t->options};
    char *error = NULL;
    rocksdb_t *db = t->api->open_column_families(t->options, path, family_count, family_names,
                                                 options, families, &error);
    strbuf_add_text(t->transcript, db ? " open" : " closed");
    record_error(t, error);
    return db;
}

static void close_path(struct recorder *t, rocksdb_t *db, int family_count,
                       rocksdb_column_family_handle_t **families)
{
    for (int i = 0; i < family_count; i++)
        t->api->column_family_handle_destroy(families[i]);
    t->api->close(db);
}

static void step_reopen(struct recorder *t)
{
    rocksdb_column_family_handle_t *others[FAMILIES];
    strbuf_add_text(t->transcript, "reopen");
    assert_null(open_path(t, t->path, FAMILIES, others)); /* it is locked */
    close_path(t, t->db, FAMILIES, t->families);
    assert_null(open_path(t, t->path, FAMILIES - 1, others)); /* a family is missing */
    t->db = open_path(t, t->path, FAMILIES, t->families);
    record_all_rows(t, t->db, t->families);
}

static void step_checkpoint(struct recorder *t)
{
    char path[PATH_SIZE + 16];
    (void)snprintf(path, sizeof(path), "%s/copy%u", t->dir.path, t->checkpoint_count++);
    char *error = NULL;
    rocksdb_checkpoint_t *checkpoint = t->api->checkpoint_object_create(t->db, &error);
    strbuf_add_text(t->transcript, "checkpoint");
    t->api->checkpoint_create(checkpoint, path, 0, &error);
    record_error(t, error);
    error = NULL;
    t->api->checkpoint_create(checkpoint, path, 0, &error); /* already exists */
    record_error(t, error);
    t->api->checkpoint_object_destroy(checkpoint);
    step_write(t); /* not in the checkpoint */
    rocksdb_column_family_handle_t *families[FAMILIES];
    rocksdb_t *copy = open_path(t, path, FAMILIES, families);
    record_all_rows(t, copy, families);
    close_path(t, copy, FAMILIES, families);
}

static void record_families(struct recorder *t, const char *path)
{
    size_t count = 0;
    char *error = NULL;
    char **names = t->api->list_column_families(t->options, path, &count, &error);
    for (size_t i = 0; i < count; i++)
        strbuf_printf(t->transcript, " %s", names[i]);
    record_error(t, error);
    t->api->list_column_families_destroy(names, count);
}

/* Drops a column family and then uses it. Reopening creates it again, empty. */
static void step_drop(struct recorder *t)
{
    char *error = NULL;
    strbuf_add_text(t->transcript, "drop");
    t->api->drop_column_family(t->db, t->families[1], &error);
    record_error(t, error);
    record_families(t, t->path);
    for (int i = 0; i < 4; i++) {
        error = NULL;
        t->api->writebatch_put_cf(t->batch, t->families[i % 2], "k", 1, "v", 1);
        t->api->write(t->db, t->writing[0], t->batch, &error);
        t->api->writebatch_clear(t->batch);
        record_error(t, error);
        strbuf_add_byte(t->transcript, ',');
    }
    close_path(t, t->db, FAMILIES, t->families);
    t->db = open_path(t, t->path, FAMILIES, t->families);
    record_families(t, t->path);
    record_all_rows(t, t->db, t->families);
}

static void step_flush(struct recorder *t)
{
    char *error = NULL;
    rocksdb_flushoptions_t *options = t->api->flushoptions_create();
    strbuf_add_text(t->transcript, "flush");
    t->api->flush_wal(t->db, (unsigned char)prng_below(&t->prng, 2), &error);
    record_error(t, error);
    error = NULL;
    rocksdb_column_family_handle_t *family = draw_family(t);
    t->api->flush_cf(t->db, options, family, &error);
    record_error(t, error);
    t->api->flushoptions_destroy(options);
    uint64_t number = 0;
    strbuf_printf(
        t->transcript, " %d %d",
        t->api->property_int_cf(t->db, family, "rocksdb.total-sst-files-size", &number),
        t->api->property_int_cf(t->db, family, "rocksdb.no-such-thing", &number));
}

/* ---- The transcript ---------------------------------------------------------------------- */

static void recorder_begin(struct recorder *t)
{
    tempdir_make(&t->dir);
    (void)snprintf(t->path, sizeof(t->path), "%s/db", t->dir.path);
    t->options = t->api->options_create();
    t->api->options_set_info_log_level(t->options, 4);
    t->reading = t->api->readoptions_create();
    for (int i = 0; i < 2; i++) {
        t->writing[i] = t->api->writeoptions_create();
        t->api->writeoptions_set_sync(t->writing[i], (unsigned char)i);
    }
    t->batch = t->api->writebatch_create();
    record_families(t, t->path);
    assert_null(open_path(t, t->path, FAMILIES, t->families)); /* may not create */
    t->api->options_set_create_if_missing(t->options, 1);
    t->db = open_path(t, t->path, 1, t->families);
    close_path(t, t->db, 1, t->families);
    assert_null(open_path(t, t->path, FAMILIES, t->families)); /* may not create families */
    t->api->options_set_create_missing_column_families(t->options, 1);
    t->db = open_path(t, t->path, FAMILIES, t->families);
}

static void recorder_end(struct recorder *t)
{
    close_path(t, t->db, FAMILIES, t->families);
    t->api->writebatch_destroy(t->batch);
    t->api->writeoptions_destroy(t->writing[0]);
    t->api->writeoptions_destroy(t->writing[1]);
    t->api->readoptions_destroy(t->reading);
    t->api->options_destroy(t->options);
    tempdir_remove(&t->dir);
}

static void record_run(const struct api *api, uint64_t seed, struct strbuf *ret_transcript)
{
    struct recorder t = {.api = api, .transcript = ret_transcript};
    prng_seed(&t.prng, seed);
    recorder_begin(&t);
    for (int step = 0; step < STEPS; step++) {
        const uint64_t kind = prng_below(&t.prng, 1000);
        strbuf_printf(ret_transcript, "\n%d ", step);
        if (kind < 3)
            step_reopen(&t);
        else if (kind < 4)
            step_checkpoint(&t);
        else if (kind < 5)
            step_drop(&t);
        else if (kind < 10)
            step_flush(&t);
        else if (kind < 200)
            step_iterate(&t);
        else if (kind < 400)
            step_get(&t);
        else
            step_write(&t);
    }
    recorder_end(&t);
}

/* Prints the first lines that differ. */
static void assert_same_transcript(struct span real, struct span other)
{
    while (real.size > 0 || other.size > 0) {
        const struct span a = span_first(real, span_index(real, '\n'));
        const struct span b = span_first(other, span_index(other, '\n'));
        if (!span_equal(a, b))
            fail_msg("real:      %.*s\nsimulated: %.*s", SPAN_ARG(a), SPAN_ARG(b));
        real = span_from(real, a.size + 1);
        other = span_from(other, b.size + 1);
    }
}

static void behaves_like_the_real_rocksdb(void **state)
{
    (void)state;
    struct api real;
    load_real(&real);
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        CLEANUP(strbuf_done) struct strbuf a = {0};
        CLEANUP(strbuf_done) struct strbuf b = {0};
        record_run(&real, seed, &a);
        record_run(&simulated, seed, &b);
        assert_same_transcript(strbuf_span(&a), strbuf_span(&b));
        assert_true(a.size > STEPS);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(behaves_like_the_real_rocksdb)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
