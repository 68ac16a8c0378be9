/* SPDX-License-Identifier: Apache-2.0 */
/* Replacing the state database while other threads read it. */
#include "tests/support/unit.h"

#include <uv.h>

#include "base/event/atomic_cell.h"
#include "replication/state/statedb_disk.h"
#include "replication/state/statedb_scan.h"
#include "tests/support/checkpointworld.h"

enum { READERS = 2, ROUNDS = 5 };

struct reader {
    const struct statedb_view *view;
    struct atomic_cell *is_over;
    struct atomic_cell reads;
    bool has_missed;
};

static void read_until_over(void *arg)
{
    struct reader *r = arg;
    struct strbuf value = {0};
    while (!atomic_cell_get(r->is_over) && !r->has_missed) {
        struct statedb_scan *scan = NULL;
        size_t count = 0;
        r->has_missed = statedb_get(r->view, KEYSPACE_USERS, SPAN("both"), &value) != 1;
        (void)statedb_scan_open(r->view, KEYSPACE_SETTINGS, SPAN("a"), SPAN("z"), false, &scan);
        while (statedb_scan_next(scan, NULL, NULL))
            count++;
        r->has_missed |= statedb_scan_close(scan) < 0 || count != 1;
        atomic_cell_set(&r->reads, atomic_cell_get(&r->reads) + 1);
    }
    strbuf_done(&value);
}

static struct statedb_disk *copy_at(struct checkpointworld *w, uint64_t index,
                                    const char *value)
{
    struct statedb_disk *base = NULL;
    struct strbuf why = {0};
    checkpointworld_open(w, index, value, false);
    assert_int_equal(statedb_disk_open(w->copy, false, &base, &why), 0);
    strbuf_done(&why);
    return base;
}

static void assert_value(const struct statedb *db, const char *value)
{
    struct strbuf found = {0};
    assert_int_equal(statedb_get(statedb_view(db), KEYSPACE_USERS, SPAN("both"), &found), 1);
    assert_string_equal(found.data, value);
    strbuf_done(&found);
}

static void no_reader_misses_a_row(void **state)
{
    (void)state;
    struct checkpointworld first, worlds[ROUNDS];
    struct statedb *db = NULL;
    struct strbuf why = {0};
    struct atomic_cell is_over = {0};
    struct reader readers[READERS];
    uv_thread_t threads[READERS];
    struct statedb_disk *bases[ROUNDS];
    char values[ROUNDS][8];
    checkpointworld_open(&first, 1, "0", false);
    assert_int_equal(statedb_open(first.state, false, &db, &why), 0);
    for (uint64_t i = 0; i < ROUNDS; i++) {
        (void)snprintf(values[i], sizeof(values[i]), "%d", (int)i + 1);
        bases[i] = copy_at(&worlds[i], 10 * (i + 1), values[i]);
    }
    for (int i = 0; i < READERS; i++) {
        readers[i] = (struct reader){.view = statedb_view(db), .is_over = &is_over};
        assert_int_equal(uv_thread_create(&threads[i], read_until_over, &readers[i]), 0);
    }
    for (uint64_t i = 0; i < ROUNDS; i++) {
        const uint64_t reads = atomic_cell_get(&readers[0].reads);
        while (atomic_cell_get(&readers[0].reads) == reads)
            uv_sleep(1);
        struct statedb_disk *former = statedb_exchange(db, bases[i]);
        assert_int_equal(statedb_index(db), 10 * (i + 1));
        assert_int_equal(statedb_get_flushed(db)->index, 10 * (i + 1));
        assert_value(db, values[i]);
        checkpointworld_put(db, 10 * (i + 1) + 1,
                            "newer"); /* the next exchange must discard this */
        while (!reader_count_are_gone(&former->readers))
            uv_sleep(1);
        statedb_disk_close(former);
    }
    atomic_cell_set(&is_over, 1);
    for (int i = 0; i < READERS; i++) {
        (void)uv_thread_join(&threads[i]);
        assert_false(readers[i].has_missed);
    }
    statedb_close(db);
    for (int i = 0; i < ROUNDS; i++)
        checkpointworld_close(&worlds[i]);
    checkpointworld_close(&first);
    strbuf_done(&why);
}

static void a_scan_finishes_on_its_original_database(void **state)
{
    (void)state;
    struct checkpointworld first, second;
    struct statedb *db = NULL;
    struct strbuf why = {0};
    struct statedb_scan *scan = NULL;
    struct span value;
    checkpointworld_open(&first, 1, "old", false);
    assert_int_equal(statedb_open(first.state, false, &db, &why), 0);
    assert_int_equal(
        statedb_scan_open(statedb_view(db), KEYSPACE_USERS, SPAN("a"), SPAN("z"), false, &scan),
        0);
    struct statedb_disk *former = statedb_exchange(db, copy_at(&second, 2, "new"));
    assert_false(reader_count_are_gone(&former->readers));
    assert_true(statedb_scan_next(scan, NULL, &value));
    assert_true(span_is(value, "old"));
    assert_int_equal(statedb_scan_close(scan), 0);
    assert_true(reader_count_are_gone(&former->readers));
    assert_value(db, "new");
    statedb_disk_close(former);
    statedb_close(db);
    checkpointworld_close(&second);
    checkpointworld_close(&first);
    strbuf_done(&why);
}

static void a_witness_keeps_only_cluster_rows(void **state)
{
    (void)state;
    struct checkpointworld first, second;
    struct statedb *db = NULL;
    struct strbuf why = {0}, value = {0};
    checkpointworld_open(&first, 1, "old", false);
    assert_int_equal(statedb_open(first.state, false, &db, &why), 0);
    struct statedb_disk *base = copy_at(&second, 2, "new");
    assert_int_equal(statedb_disk_reduce(base), 0);
    statedb_disk_close(statedb_exchange(db, base));
    const struct statedb_view *view = statedb_view(db);
    assert_int_equal(statedb_get(view, KEYSPACE_USERS, SPAN("both"), &value), 0);
    assert_int_equal(statedb_get(view, KEYSPACE_SETTINGS, SPAN("both"), &value), 1);
    statedb_close(db);
    checkpointworld_close(&second);
    checkpointworld_close(&first);
    strbuf_done(&value);
    strbuf_done(&why);
}

static void block_cache_grows_with_the_data(void **state)
{
    static const struct {
        uint64_t data_mib, archive_mib, cache_mib;
    } rows[] = {{0, 0, 16},         {160, 0, 26}, {4096, 0, 272},
                {1 << 20, 0, 1024}, {0, 160, 26}, {160, 4 << 20, 42}};
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++)
        assert_int_equal(rocks_cache_size(rows[i].data_mib << 20, rows[i].archive_mib << 20),
                         rows[i].cache_mib << 20);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(block_cache_grows_with_the_data),
        cmocka_unit_test(no_reader_misses_a_row),
        cmocka_unit_test(a_scan_finishes_on_its_original_database),
        cmocka_unit_test(a_witness_keeps_only_cluster_rows),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
