/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <uv.h>

#include "base/sys/faults.h"
#include "base/sys/metric.h"
#include "base/sys/prng.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "replication/log/rocks.h"
#include "replication/state/statedb.h"
#include "replication/state/statedb_flush.h"
#include "replication/state/statedb_scan.h"
#include "tests/support/tempdir.h"

struct fixture {
    struct tempdir dir;
    char path[96];
    struct statedb *db;
    struct strbuf value;
};

static void open_state(struct fixture *f)
{
    struct strbuf why = {0};
    assert_int_equal(statedb_open(f->path, true, &f->db, &why), 0);
    strbuf_done(&why);
}

static int state_setup(void **state)
{
    struct fixture *f = mem_zeroed(1, sizeof(*f));
    tempdir_make(&f->dir);
    (void)snprintf(f->path, sizeof(f->path), "%s/statedb", f->dir.path);
    open_state(f);
    *state = f;
    return 0;
}

static int state_teardown(void **state)
{
    struct fixture *f = *state;
    faults_reset();
    statedb_close(f->db);
    strbuf_done(&f->value);
    tempdir_remove(&f->dir);
    free(f);
    return 0;
}

static void put(struct statedb_batch *b, const char *key, const char *value)
{
    statedb_put(b, KEYSPACE_USERS, span_text(key), span_text(value));
}

static void assert_row(struct fixture *f, const struct statedb_view *view, const char *key,
                       const char *value)
{
    assert_int_equal(statedb_get(view, KEYSPACE_USERS, span_text(key), &f->value),
                     value ? 1 : 0);
    assert_true(span_is(strbuf_span(&f->value), value ? value : ""));
}

/* Checks the concatenated keys of a scan. */
static void assert_scan(const struct statedb_view *view, const char *lower, const char *upper,
                        bool is_reverse, const char *expected)
{
    struct strbuf keys = {0};
    struct statedb_scan *scan = NULL;
    struct span key;
    struct span value;
    assert_int_equal(statedb_scan_open(view, KEYSPACE_USERS, span_text(lower), span_text(upper),
                                       is_reverse, &scan),
                     0);
    while (statedb_scan_next(scan, &key, &value)) {
        strbuf_add(&keys, key);
        assert_true(value.size > 0);
    }
    assert_false(statedb_scan_next(scan, &key, &value)); /* a finished scan stays finished */
    assert_int_equal(statedb_scan_close(scan), 0);
    assert_string_equal(strbuf_span(&keys).ptr, expected);
    strbuf_done(&keys);
}

static void a_batch_reads_its_own_writes(void **state)
{
    struct fixture *f = *state;
    struct statedb_batch *b = statedb_batch_begin(f->db);
    const struct statedb_view *inside = statedb_batch_view(b);
    const struct statedb_view *outside = statedb_view(f->db);
    put(b, "a", "1");
    assert_row(f, inside, "a", "1");
    assert_row(f, outside, "a", NULL);
    put(b, "a", "2");
    assert_row(f, inside, "a", "2");
    statedb_delete(b, KEYSPACE_USERS, SPAN("a"));
    assert_row(f, inside, "a", NULL);
    put(b, "a", "3");
    assert_int_equal(statedb_batch_commit(b, 1, 1), 0);
    assert_row(f, outside, "a", "3");

    b = statedb_batch_begin(f->db);
    put(b, "a", "never");
    statedb_batch_abandon(b);
    assert_row(f, outside, "a", "3");
}

static void the_applied_row_is_part_of_the_batch(void **state)
{
    struct fixture *f = *state;
    assert_int_equal(statedb_get_applied(f->db)->index, 0);
    struct statedb_batch *b = statedb_batch_begin(f->db);
    put(b, "a", "1");
    statedb_batch_configuration(b, 6);
    assert_int_equal(statedb_batch_commit(b, 7, 2), 0);
    const struct statedb_applied before = *statedb_get_applied(f->db);
    assert_int_equal(before.index, 7);
    assert_int_equal(statedb_get_flushed(f->db)->index, 0);
    assert_int_equal(statedb_flush_all(f->db), 0);
    assert_int_equal(statedb_get_flushed(f->db)->index, 7);
    statedb_close(f->db);
    open_state(f);
    const struct statedb_applied *after = statedb_get_applied(f->db);
    assert_int_equal(after->index, 7);
    assert_int_equal(after->term, 2);
    assert_int_equal(after->configuration_index, 6);
    assert_true(after->hash == before.hash && after->hash != 0);
    assert_row(f, statedb_view(f->db), "a", "1");
}

static void scans_keep_their_bounds(void **state)
{
    struct fixture *f = *state;
    struct statedb_batch *b = statedb_batch_begin(f->db);
    put(b, "b", "1");
    put(b, "d", "1");
    put(b, "f", "1");
    assert_int_equal(statedb_batch_commit(b, 1, 1), 0);
    b = statedb_batch_begin(f->db);
    put(b, "a", "2");
    put(b, "c", "2");
    put(b, "g", "2");
    statedb_delete(b, KEYSPACE_USERS, SPAN("d"));
    const struct statedb_view *views[] = {statedb_view(f->db), statedb_batch_view(b)};
    static const struct {
        const char *lower, *upper;
        const char *expected[2]; /* in the database, in the batch */
    } rows[] = {
        {"", NULL, {"bdf", "abcfg"}}, {"b", "f", {"bd", "bc"}},     {"c", NULL, {"df", "cfg"}},
        {"", "b", {"", "a"}},         {"d", "e", {"d", ""}},        {"x", "z", {"", ""}},
        {"d", "d", {"", ""}},         {"", "zz", {"bdf", "abcfg"}},
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++)
        for (int v = 0; v < 2; v++) {
            const char *forward = rows[i].expected[v];
            char backward[8] = "";
            for (size_t k = 0; k < strlen(forward); k++)
                backward[k] = forward[strlen(forward) - 1 - k];
            assert_scan(views[v], rows[i].lower, rows[i].upper, false, forward);
            assert_scan(views[v], rows[i].lower, rows[i].upper, true, backward);
        }
    statedb_batch_abandon(b);
}

static void a_range_is_deleted_with_what_the_batch_added(void **state)
{
    struct fixture *f = *state;
    struct statedb_batch *b = statedb_batch_begin(f->db);
    put(b, "a", "1");
    put(b, "b", "1");
    put(b, "d", "1");
    assert_int_equal(statedb_batch_commit(b, 1, 1), 0);
    b = statedb_batch_begin(f->db);
    put(b, "c", "2");
    statedb_delete_range(b, KEYSPACE_USERS, SPAN("b"), SPAN("d"));
    assert_scan(statedb_batch_view(b), "", NULL, false, "ad");
    assert_int_equal(statedb_batch_commit(b, 2, 1), 0);
    assert_scan(statedb_view(f->db), "", NULL, false, "ad");
}

/* ---- The in-memory layer above RocksDB --------------------------------------------------- */

static void changes_during_a_flush_are_kept(void **state)
{
    struct fixture *f = *state;
    struct statedb_batch *b = statedb_batch_begin(f->db);
    put(b, "changed", "1");
    put(b, "deleted", "1");
    put(b, "kept", "1");
    assert_int_equal(statedb_batch_commit(b, 1, 1), 0);
    struct statedb_flush *flush = statedb_flush_begin(f->db);
    assert_non_null(flush);
    assert_null(statedb_flush_begin(f->db)); /* one at a time */
    b = statedb_batch_begin(f->db);
    put(b, "changed", "2");
    statedb_delete(b, KEYSPACE_USERS, SPAN("deleted"));
    assert_int_equal(statedb_batch_commit(b, 2, 1), 0);
    statedb_flush_write(flush);
    assert_int_equal(statedb_flush_end(flush), 0);
    statedb_flush_free(flush);
    assert_int_equal(statedb_get_flushed(f->db)->index, 1);
    assert_scan(statedb_view(f->db), "", NULL, false, "changedkept");
    assert_row(f, statedb_view(f->db), "changed", "2");
    assert_row(f, statedb_view(f->db), "deleted", NULL);
    assert_row(f, statedb_view(f->db), "kept", "1");

    statedb_close(f->db); /* without a flush, like a crash */
    open_state(f);
    assert_int_equal(statedb_get_applied(f->db)->index, 1);
    assert_row(f, statedb_view(f->db), "changed", "1");
    assert_row(f, statedb_view(f->db), "deleted", "1");
}

static void a_row_deleted_before_the_flush_is_never_written(void **state)
{
    struct fixture *f = *state;
    struct statedb_batch *b = statedb_batch_begin(f->db);
    statedb_put_new(b, KEYSPACE_USERS, SPAN("brief"), SPAN("1"));
    assert_int_equal(statedb_batch_commit(b, 1, 1), 0);
    assert_row(f, statedb_view(f->db), "brief", "1");
    const size_t size = statedb_flush_size(f->db);
    b = statedb_batch_begin(f->db);
    statedb_delete(b, KEYSPACE_USERS, SPAN("brief"));
    assert_int_equal(statedb_batch_commit(b, 2, 1), 0);
    assert_row(f, statedb_view(f->db), "brief", NULL);
    assert_true(size > 0 && statedb_flush_size(f->db) == 0);
}

static void writes_and_disk_reads_are_counted(void **state)
{
    struct fixture *f = *state;
    const double written = metric_sum("presenced_store_written_rows_total");
    const double reads = metric_sum("presenced_store_reads_total");
    struct statedb_batch *b = statedb_batch_begin(f->db);
    put(b, "a", "1");
    statedb_delete(b, KEYSPACE_USERS, SPAN("b"));
    assert_int_equal(statedb_batch_commit(b, 1, 1), 0);
    assert_row(f, statedb_view(f->db), "a", "1");
    assert_int_equal(metric_sum("presenced_store_written_rows_total") - written, 2);
    assert_int_equal(metric_sum("presenced_store_reads_total") - reads, 0);

    assert_int_equal(statedb_flush_all(f->db), 0);
    statedb_close(f->db);
    open_state(f);
    assert_row(f, statedb_view(f->db), "a", "1");
    assert_row(f, statedb_view(f->db), "a", "1"); /* from the cache */
    assert_scan(statedb_view(f->db), "a", "z", false, "a");
    assert_int_equal(metric_sum("presenced_store_reads_total") - reads, 2);
}

enum { KEYS = 300, STEPS = 6000 };

/* Checks scans in both directions against an array of the keys that exist. */
static void assert_like_model(struct fixture *f, const bool *exists)
{
    for (int is_reverse = 0; is_reverse < 2; is_reverse++) {
        struct statedb_scan *scan = NULL;
        struct span found;
        char key[16];
        assert_int_equal(statedb_scan_open(statedb_view(f->db), KEYSPACE_USERS, SPAN("k010"),
                                           SPAN("k290"), is_reverse, &scan),
                         0);
        for (int n = 10; n < 290; n++) {
            const int i = is_reverse ? 299 - n : n;
            if (!exists[i])
                continue;
            (void)snprintf(key, sizeof(key), "k%03d", i);
            assert_true(statedb_scan_next(scan, &found, NULL));
            assert_true(span_is(found, key));
        }
        assert_false(statedb_scan_next(scan, &found, NULL));
        assert_int_equal(statedb_scan_close(scan), 0);
    }
}

static void scans_merge_memory_and_disk(void **state)
{
    struct fixture *f = *state;
    struct prng prng;
    bool exists[KEYS] = {0};
    struct statedb_flush *flush = NULL;
    prng_seed(&prng, 5);
    for (uint64_t step = 1; step <= STEPS; step++) {
        char key[16];
        const size_t i = prng_below(&prng, KEYS);
        (void)snprintf(key, sizeof(key), "k%03zu", i);
        struct statedb_batch *b = statedb_batch_begin(f->db);
        assert_int_equal(
            statedb_get(statedb_batch_view(b), KEYSPACE_USERS, span_text(key), &f->value),
            exists[i]);
        if (!exists[i] && prng_below(&prng, 2))
            statedb_put_new(b, KEYSPACE_USERS, span_text(key), SPAN("new"));
        else if (prng_below(&prng, 2))
            put(b, key, "set");
        else
            statedb_delete(b, KEYSPACE_USERS, span_text(key));
        exists[i] =
            statedb_get(statedb_batch_view(b), KEYSPACE_USERS, span_text(key), &f->value) == 1;
        assert_int_equal(statedb_batch_commit(b, step, 1), 0);
        if (flush && prng_below(&prng, 40) == 0) {
            statedb_flush_write(flush);
            assert_int_equal(statedb_flush_end(flush), 0);
            statedb_flush_free(STEAL(flush));
        } else if (!flush && prng_below(&prng, 200) == 0) {
            flush = statedb_flush_begin(f->db);
        }
        if (step % 97 == 0)
            assert_like_model(f, exists);
    }
    if (flush) {
        statedb_flush_write(flush);
        assert_int_equal(statedb_flush_end(flush), 0);
        statedb_flush_free(flush);
    }
    assert_int_equal(statedb_flush_all(f->db), 0);
    assert_int_equal(statedb_flush_size(f->db), 0);
    assert_like_model(f, exists);
    statedb_close(f->db);
    open_state(f);
    assert_like_model(f, exists);
}

/* The writer only overwrites keys, so a reader must always see all of them. */
static void read_on(void *arg)
{
    struct fixture *f = arg;
    struct strbuf value = {0};
    for (int round = 0; round < 300; round++) {
        struct statedb_scan *scan = NULL;
        struct span key;
        size_t count = 0;
        assert_int_equal(statedb_scan_open(statedb_view(f->db), KEYSPACE_USERS, SPAN(""),
                                           SPAN_NONE, round % 2, &scan),
                         0);
        while (statedb_scan_next(scan, &key, NULL))
            count++;
        assert_int_equal(statedb_scan_close(scan), 0);
        assert_int_equal(count, KEYS);
        assert_int_equal(statedb_get(statedb_view(f->db), KEYSPACE_USERS, SPAN("k007"), &value),
                         1);
    }
    strbuf_done(&value);
}

static void concurrent_readers_miss_no_row(void **state)
{
    struct fixture *f = *state;
    uv_thread_t reader;
    for (uint64_t index = 1; index <= 400; index++) {
        struct statedb_batch *b = statedb_batch_begin(f->db);
        for (size_t i = 0; i < KEYS; i++) {
            char key[16];
            (void)snprintf(key, sizeof(key), "k%03zu", i);
            if (index == 1 || (i + index) % 7 == 0)
                put(b, key, index % 2 ? "odd" : "even");
        }
        assert_int_equal(statedb_batch_commit(b, index, 1), 0);
        if (index == 1)
            assert_int_equal(uv_thread_create(&reader, read_on, f), 0);
        if (index % 5 == 0)
            assert_int_equal(statedb_flush_all(f->db), 0);
    }
    assert_int_equal(uv_thread_join(&reader), 0);
}

/* The row holds the index of its batch as text. */
static void compare_with_index(void *arg)
{
    struct fixture *f = arg;
    struct strbuf value = {0};
    for (uint64_t row = 0; row < 20000;) {
        const uint64_t before = statedb_index(f->db);
        assert_int_equal(statedb_get(statedb_view(f->db), KEYSPACE_USERS, SPAN("k"), &value),
                         1);
        strbuf_add_byte(&value, '\0');
        row = strtoull(value.data, NULL, 10);
        assert_true(before <= row);
        assert_true(row <= statedb_index(f->db));
    }
    strbuf_done(&value);
}

static void the_applied_index_matches_the_visible_rows(void **state)
{
    struct fixture *f = *state;
    uv_thread_t reader;
    for (uint64_t index = 1; index <= 20000; index++) {
        char text[21];
        (void)snprintf(text, sizeof(text), "%llu", (unsigned long long)index);
        struct statedb_batch *b = statedb_batch_begin(f->db);
        put(b, "k", text);
        assert_int_equal(statedb_batch_commit(b, index, 1), 0);
        if (index == 1)
            assert_int_equal(uv_thread_create(&reader, compare_with_index, f), 0);
    }
    assert_int_equal(uv_thread_join(&reader), 0);
    assert_int_equal(statedb_index(f->db), 20000);
}

/* The state hash depends on the writes, not on how they are split into batches. */
static void the_hash_is_independent_of_batching(void **state)
{
    struct fixture *f = *state;
    uint64_t hashes[3];
    for (int run = 0; run < 3; run++) {
        statedb_close(f->db);
        tempdir_remove_tree(f->path);
        open_state(f);
        struct statedb_batch *b = statedb_batch_begin(f->db);
        put(b, "a", "1");
        if (run == 1) {
            assert_int_equal(statedb_batch_commit(b, 1, 1), 0);
            b = statedb_batch_begin(f->db);
        }
        put(b, "b", run == 2 ? "x" : "2");
        statedb_delete(b, KEYSPACE_USERS, SPAN("a"));
        assert_int_equal(statedb_batch_commit(b, 2, 1), 0);
        hashes[run] = statedb_get_applied(f->db)->hash;
    }
    assert_true(hashes[0] == hashes[1]);
    assert_true(hashes[0] != hashes[2]);
}

static void a_failed_write_is_final(void **state)
{
    struct fixture *f = *state;
    assert_int_equal(faults_arm("statedb.write", 1, 1), 0);
    struct statedb_batch *b = statedb_batch_begin(f->db);
    put(b, "a", "1");
    assert_int_equal(statedb_batch_commit(b, 1, 1), 0);
    assert_int_equal(statedb_flush_all(f->db), ERR_STORAGE);
    assert_int_equal(statedb_get_flushed(f->db)->index, 0);
    b = statedb_batch_begin(f->db);
    put(b, "a", "2");
    assert_int_equal(statedb_batch_commit(b, 2, 1), ERR_STORAGE);
    assert_int_equal(statedb_get_applied(f->db)->index, 1);
    assert_row(f, statedb_view(f->db), "a", "1");
    assert_int_equal(statedb_flush_all(f->db), ERR_STORAGE);
}

static void a_checkpoint_opens_elsewhere(void **state)
{
    struct fixture *f = *state;
    struct statedb_batch *b = statedb_batch_begin(f->db);
    put(b, "a", "1");
    assert_int_equal(statedb_batch_commit(b, 5, 3), 0);
    assert_int_equal(statedb_flush_all(f->db), 0);
    char path[128];
    (void)snprintf(path, sizeof(path), "%s/copy", f->dir.path);
    assert_int_equal(statedb_checkpoint(f->db, path), 0);
    assert_true(statedb_checkpoint(f->db, path) < 0); /* the target exists */
    struct statedb *copy = NULL;
    struct strbuf why = {0};
    assert_int_equal(statedb_open(path, false, &copy, &why), 0);
    assert_int_equal(statedb_get_applied(copy)->index, 5);
    assert_row(f, statedb_view(copy), "a", "1");
    statedb_close(copy);
    strbuf_done(&why);
}

/* A database from an earlier build has a column family that is no longer used. */
static void retired_families_are_dropped(void **state)
{
    struct fixture *f = *state;
    struct statedb_batch *b = statedb_batch_begin(f->db);
    put(b, "a", "1");
    assert_int_equal(statedb_batch_commit(b, 1, 1), 0);
    assert_int_equal(statedb_flush_all(f->db), 0);
    statedb_close(f->db);

    const char *families[KEYSPACE_CF_COUNT + 2] = {"default", keyspace_retired()[0]};
    for (int cf = 0; cf < KEYSPACE_CF_COUNT; cf++)
        families[cf + 2] = keyspace_name((enum keyspace_cf)cf);
    const struct rocks_config config = {.path = f->path,
                                        .families = families,
                                        .family_count = KEYSPACE_CF_COUNT + 2,
                                        .write_buffer_size = 1 << 20,
                                        .db_write_buffer_size = 1 << 20};
    struct rocks earlier = {0};
    struct strbuf why = {0};
    assert_int_equal(rocks_open(&config, &earlier, &why), 0);
    rocks_close(&earlier);

    for (int round = 0; round < 2; round++) {
        open_state(f);
        assert_row(f, statedb_view(f->db), "a", "1");
        statedb_close(f->db);
    }
    open_state(f);
    strbuf_done(&why);
}

static void open_fails_if_locked_or_missing(void **state)
{
    struct fixture *f = *state;
    struct statedb *other = NULL;
    struct strbuf why = {0};
    assert_int_equal(statedb_open(f->path, true, &other, &why), ERR_STORAGE);
    assert_non_null(strstr(why.data, "open in another process"));
    char path[128];
    (void)snprintf(path, sizeof(path), "%s/nothing", f->dir.path);
    strbuf_clear(&why);
    assert_int_equal(statedb_open(path, false, &other, &why), ERR_NOT_FOUND);
    assert_non_null(strstr(why.data, "there is no database"));
    strbuf_done(&why);
}

int main(void)
{
#define WITH_DB(test) cmocka_unit_test_setup_teardown(test, state_setup, state_teardown)
    const struct CMUnitTest tests[] = {
        WITH_DB(a_batch_reads_its_own_writes),
        WITH_DB(the_applied_row_is_part_of_the_batch),
        WITH_DB(scans_keep_their_bounds),
        WITH_DB(a_range_is_deleted_with_what_the_batch_added),
        WITH_DB(changes_during_a_flush_are_kept),
        WITH_DB(a_row_deleted_before_the_flush_is_never_written),
        WITH_DB(writes_and_disk_reads_are_counted),
        WITH_DB(scans_merge_memory_and_disk),
        WITH_DB(concurrent_readers_miss_no_row),
        WITH_DB(the_applied_index_matches_the_visible_rows),
        WITH_DB(the_hash_is_independent_of_batching),
        WITH_DB(a_failed_write_is_final),
        WITH_DB(a_checkpoint_opens_elsewhere),
        WITH_DB(retired_families_are_dropped),
        WITH_DB(open_fails_if_locked_or_missing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
