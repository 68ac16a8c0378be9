/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <stdio.h>

#include "base/event/loop.h"
#include "base/sys/monoclock.h"
#include "base/util/mem.h"
#include "replication/state/statedb_compact.h"
#include "replication/state/statedb_core.h"
#include "replication/state/statedb_flush.h"
#include "tests/support/tempdir.h"

enum { DEADLINE_MS = 60000, ROWS = 6000, VALUE_SIZE = 300, TICK_MS = 20 };

static const enum keyspace_cf large_families[] = {KEYSPACE_MESSAGES, KEYSPACE_ARCHIVE};

struct large_store {
    struct tempdir dir;
    char path[96];
    struct loop *loop;
    struct statedb *db;
    bool is_stopped;
};

static void large_open(struct large_store *s)
{
    struct strbuf why = {0};
    assert_int_equal(statedb_open(s->path, true, &s->db, &why), 0);
    strbuf_done(&why);
}

static int large_setup(void **state)
{
    struct large_store *s = *state = mem_zeroed(1, sizeof(*s));
    tempdir_make(&s->dir);
    (void)snprintf(s->path, sizeof(s->path), "%s/statedb", s->dir.path);
    large_open(s);
    return loop_new("home", 16, &s->loop);
}

static int large_teardown(void **state)
{
    struct large_store *s = *state;
    if (!s->is_stopped) {
        loop_stop(s->loop);
        loop_run(s->loop);
    }
    loop_free(s->loop);
    statedb_close(s->db);
    tempdir_remove(&s->dir);
    free(s);
    return 0;
}

static void large_set_option(const struct large_store *s, const char *name, const char *value)
{
    for (size_t i = 0; i < COUNT_OF(large_families); i++) {
        char *error = NULL;
        rocksdb_set_options_cf(s->db->base->rocks.db,
                               statedb_disk_family(s->db->base, large_families[i]), 1, &name,
                               &value, &error);
        assert_null(error);
    }
}

/* Writes, or deletes, the rows below `end` into new table files. */
static void large_change(const struct large_store *s, uint64_t end, bool is_deleting)
{
    static const char value[VALUE_SIZE];
    struct strbuf key = {0};
    struct statedb_batch *b = statedb_batch_begin(s->db);
    for (uint64_t n = 0; n < end * COUNT_OF(large_families); n++) {
        keyspace_number(&key, 0, n % end);
        if (is_deleting)
            statedb_delete(b, large_families[n / end], strbuf_span(&key));
        else
            statedb_put(b, large_families[n / end], strbuf_span(&key),
                        span_of(value, VALUE_SIZE));
    }
    assert_int_equal(statedb_batch_commit(b, statedb_index(s->db) + 1, 1), 0);
    assert_int_equal(statedb_flush_all(s->db), 0);
    rocksdb_flushoptions_t *options = rocksdb_flushoptions_create();
    for (size_t i = 0; i < COUNT_OF(large_families); i++) {
        char *error = NULL;
        rocksdb_flush_cf(s->db->base->rocks.db, options,
                         statedb_disk_family(s->db->base, large_families[i]), &error);
        assert_null(error);
    }
    rocksdb_flushoptions_destroy(options);
    strbuf_done(&key);
}

/* Rows in the table files, deleted ones and their tombstones included. */
static uint64_t large_stored_rows(const struct large_store *s)
{
    const rocksdb_livefiles_t *live = rocksdb_livefiles(s->db->base->rocks.db);
    uint64_t rows = 0;
    for (int i = 0; i < rocksdb_livefiles_count(live); i++)
        if (strcmp(rocksdb_livefiles_column_family_name(live, i), "default") != 0)
            rows += rocksdb_livefiles_entries(live, i);
    rocksdb_livefiles_destroy(live);
    return rows / COUNT_OF(large_families);
}

static void large_tick(struct wheel_timer *timer, void *arg)
{
    loop_timer_after(arg, timer, TICK_MS);
}

static void large_compact_until(const struct large_store *s, uint64_t rows)
{
    const uint64_t deadline_ms = monoclock_ms() + DEADLINE_MS;
    struct wheel_timer tick = {.expired = large_tick, .arg = s->loop};
    struct statedb_compact *c = NULL;
    atomic_cell_set(&s->db->base->rocks.is_converted, false);
    assert_int_equal(statedb_compact_open(s->db, s->loop, &c), 0);
    large_tick(&tick, s->loop);
    while (!atomic_cell_get(&s->db->base->rocks.is_converted) || large_stored_rows(s) != rows) {
        (void)uv_run(loop_uv(s->loop), UV_RUN_ONCE);
        assert_true(monoclock_ms() < deadline_ms);
    }
    wheel_cancel(loop_wheel(s->loop), &tick);
    statedb_compact_close(c);
    assert_true(reader_count_are_gone(&s->db->base->readers));
}

static void large_assert_rows(const struct large_store *s, uint64_t first)
{
    struct strbuf key = {0}, value = {0};
    for (uint64_t n = 0; n < ROWS * COUNT_OF(large_families); n++) {
        keyspace_number(&key, 0, n % ROWS);
        assert_int_equal(statedb_get(statedb_view(s->db), large_families[n / ROWS],
                                     strbuf_span(&key), &value),
                         n % ROWS >= first);
    }
    strbuf_done(&key);
    strbuf_done(&value);
}

static void files_of_an_earlier_release_are_compressed(void **state)
{
    struct large_store *s = *state;
    large_set_option(s, "compression", "kNoCompression");
    large_change(s, ROWS, false);
    const uint64_t size = statedb_size(s->db);
    statedb_close(s->db);
    large_open(s);
    large_compact_until(s, ROWS);
    assert_true(statedb_size(s->db) < size / 10);
    large_assert_rows(s, 0);
}

static void expired_rows_leave_the_disk(void **state)
{
    struct large_store *s = *state;
    large_change(s, ROWS, false);
    large_compact_until(s, ROWS);
    statedb_close(s->db);
    large_open(s);
    large_change(s, ROWS / 2, true);
    large_compact_until(s, ROWS / 2);
    large_assert_rows(s, ROWS / 2);
}

/* RocksDB checks the age of its files whenever a family or its options change. */
static void a_few_erased_rows_leave_the_disk_when_their_file_is_old(void **state)
{
    struct large_store *s = *state;
    const uint64_t erased = 10, deadline_ms = monoclock_ms() + DEADLINE_MS;
    large_change(s, ROWS, false);
    statedb_close(s->db);
    large_open(s);
    large_compact_until(s, ROWS);
    statedb_close(s->db);
    large_open(s);
    large_change(s, erased, true);
    assert_int_equal(large_stored_rows(s), ROWS + erased);
    while (large_stored_rows(s) != ROWS - erased) {
        large_set_option(s, "ttl", "1");
        large_set_option(s, "periodic_compaction_seconds", "1");
        assert_true(monoclock_ms() < deadline_ms);
        uv_sleep(5 * TICK_MS);
    }
    large_assert_rows(s, erased);
}

/* A node closes its loops first, so the job may be discarded on the compaction's thread. */
static void closing_cancels_a_compaction(void **state)
{
    struct large_store *s = *state;
    struct statedb_compact *c = NULL;
    large_change(s, ROWS, false);
    assert_int_equal(statedb_compact_open(s->db, s->loop, &c), 0);
    while (reader_count_are_gone(&s->db->base->readers))
        (void)uv_run(loop_uv(s->loop), UV_RUN_NOWAIT);
    loop_stop(s->loop);
    loop_run(s->loop);
    s->is_stopped = true;
    statedb_compact_close(c);
    assert_true(reader_count_are_gone(&s->db->base->readers));
    large_assert_rows(s, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(files_of_an_earlier_release_are_compressed, large_setup,
                                        large_teardown),
        cmocka_unit_test_setup_teardown(expired_rows_leave_the_disk, large_setup,
                                        large_teardown),
        cmocka_unit_test_setup_teardown(a_few_erased_rows_leave_the_disk_when_their_file_is_old,
                                        large_setup, large_teardown),
        cmocka_unit_test_setup_teardown(closing_cancels_a_compaction, large_setup,
                                        large_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
