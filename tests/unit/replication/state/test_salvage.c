/* SPDX-License-Identifier: Apache-2.0 */
/* Real table files with a flipped bit: what reads, compactions, the scrub and the salvage do.
 */
#include "tests/support/unit.h"

#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <unistd.h>

#include "base/sys/dir_tree.h"
#include "base/sys/failed_read.h"
#include "base/sys/prng.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "replication/state/salvage.h"
#include "replication/state/scrub.h"
#include "replication/state/statedb_core.h"
#include "replication/state/statedb_damage.h"
#include "replication/state/statedb_flush.h"
#include "replication/state/statedb_scan.h"
#include "tests/support/tempdir.h"

enum { ROWS = 3000, VALUE_SIZE = 200, BLOCK_ROWS_MAX = 25, SEEDS = 6 };

struct store {
    struct tempdir dir;
    char path[128], copy[128], table[160];
    size_t table_size;
    struct statedb *db;
};

static void store_open(struct store *s, const char *path)
{
    struct strbuf why = {0};
    statedb_close(s->db);
    assert_int_equal(statedb_open(path, true, &s->db, &why), 0);
    strbuf_done(&why);
}

static struct span user_key(struct strbuf *key, unsigned n)
{
    char name[32];
    (void)snprintf(name, sizeof(name), "user%05u@example.com", n);
    keyspace_text(key, KEYSPACE_GROUP, span_text(name));
    return strbuf_span(key);
}

static void store_put(const struct store *s, unsigned from, unsigned to)
{
    static const char value[VALUE_SIZE];
    struct strbuf key = {0};
    struct statedb_batch *b = statedb_batch_begin(s->db);
    for (unsigned n = from; n < to; n++)
        statedb_put(b, KEYSPACE_USERS, user_key(&key, n), span_of(value, sizeof(value)));
    assert_int_equal(statedb_batch_commit(b, statedb_index(s->db) + 1, 1), 0);
    strbuf_done(&key);
}

static int store_setup(void **state)
{
    struct store *s = *state = mem_zeroed(1, sizeof(*s));
    tempdir_make(&s->dir);
    (void)snprintf(s->path, sizeof(s->path), "%s/statedb", s->dir.path);
    store_open(s, s->path);
    store_put(s, 0, ROWS);
    assert_int_equal(statedb_flush_all(s->db), 0);
    store_open(s, s->path); /* writes the tables */
    const rocksdb_livefiles_t *live = rocksdb_livefiles(s->db->base->rocks.db);
    for (int i = 0; i < rocksdb_livefiles_count(live); i++) {
        if (rocksdb_livefiles_size(live, i) < s->table_size)
            continue;
        s->table_size = rocksdb_livefiles_size(live, i);
        (void)snprintf(s->table, sizeof(s->table), "%s%s", s->path,
                       rocksdb_livefiles_name(live, i));
    }
    rocksdb_livefiles_destroy(live);
    return 0;
}

static int store_teardown(void **state)
{
    struct store *s = *state;
    statedb_close(s->db);
    tempdir_remove(&s->dir);
    free(s);
    return 0;
}

static void store_flip(const struct store *s, uint64_t offset)
{
    uint8_t byte = 0;
    const int fd = open(s->table, O_RDWR | O_CLOEXEC);
    assert_int_equal(pread(fd, &byte, 1, (off_t)offset), 1);
    byte ^= 1;
    assert_int_equal(pwrite(fd, &byte, 1, (off_t)offset), 1);
    (void)close(fd);
}

static void assert_names_the_table(const struct store *s)
{
    char file[DAMAGE_NAME_SIZE];
    assert_true(statedb_damage_is_found(statedb_view(s->db), file));
    assert_string_equal(file, strrchr(s->table, '/') + 1);
}

static void a_scan_ends_at_the_damage(void **state)
{
    struct store *s = *state;
    struct statedb_scan *scan = NULL;
    struct strbuf expected = {0};
    struct span key;
    unsigned count = 0;
    store_flip(s, s->table_size / 2);
    store_put(s, ROWS, ROWS + 1); /* in memory, behind the damage */
    failed_read_clear();
    (void)statedb_scan_open(statedb_view(s->db), KEYSPACE_USERS, SPAN(""), SPAN_NONE, false,
                            &scan);
    while (statedb_scan_next(scan, &key, NULL))
        assert_true(span_equal(key, user_key(&expected, count++)));
    assert_int_equal(statedb_scan_close(scan), ERR_CORRUPT);
    assert_true(failed_read_is_noted());
    assert_names_the_table(s);
    store_open(s, s->path);
    assert_names_the_table(s);
    store_flip(s, s->table_size / 2);
    store_open(s, s->path);
    assert_false(statedb_damage_is_found(statedb_view(s->db), NULL));
    strbuf_done(&expected);
}

static void a_compaction_reports_the_damage(void **state)
{
    struct store *s = *state;
    store_put(s, 1, 2);
    assert_int_equal(statedb_flush_all(s->db), 0);
    store_flip(s, s->table_size / 2);
    rocksdb_compact_range_cf(s->db->base->rocks.db,
                             statedb_disk_family(s->db->base, KEYSPACE_USERS), NULL, 0, NULL,
                             0);
    for (int tries = 0; tries < 1000 && !statedb_damage_is_found(statedb_view(s->db), NULL);
         tries++) {
        rocks_poll_errors(&s->db->base->rocks);
        (void)poll(NULL, 0, 10);
    }
    assert_names_the_table(s);
}

static void a_scrub_resumes_and_finds_the_damage(void **state)
{
    struct store *s = *state;
    store_flip(s, s->table_size / 2);
    struct scrub *scrub = scrub_open(statedb_view(s->db), s->dir.path);
    assert_false(scrub_get_status(scrub).is_running);
    scrub_start(scrub);
    uint64_t size = scrub_step(scrub);
    scrub_close(scrub);
    scrub = scrub_open(statedb_view(s->db), s->dir.path);
    assert_int_equal(scrub_get_status(scrub).verified_size, size);
    while (scrub_get_status(scrub).is_running)
        size += scrub_step(scrub);
    assert_int_equal(size, statedb_size(s->db));
    assert_true(scrub_get_status(scrub).finished_us > 0);
    assert_names_the_table(s);
    scrub_close(scrub);
}

static unsigned count_readable(const struct store *s)
{
    struct strbuf key = {0}, value = {0};
    unsigned count = 0;
    for (unsigned n = 0; n < ROWS; n++)
        count +=
            statedb_get(statedb_view(s->db), KEYSPACE_USERS, user_key(&key, n), &value) == 1;
    strbuf_done(&key);
    strbuf_done(&value);
    return count;
}

/* One bit in the first block, then two at random places. */
static void the_salvage_copies_every_readable_row(void **state)
{
    struct store *s = *state;
    for (unsigned seed = 0; seed < SEEDS; seed++) {
        struct salvage_report report = {0};
        struct strbuf why = {0};
        struct prng prng;
        prng_seed(&prng, seed);
        const uint64_t data_size = (uint64_t)ROWS * VALUE_SIZE;
        const uint64_t offsets[] = {seed ? prng_below(&prng, data_size / 3) : 0,
                                    data_size / 2 + prng_below(&prng, data_size / 2)};
        for (size_t i = 0; i < COUNT_OF(offsets); i++)
            store_flip(s, offsets[i]);
        store_open(s, s->path);
        const unsigned readable = count_readable(s);
        const struct statedb_applied applied = *statedb_get_applied(s->db);
        assert_in_range(readable, ROWS - 2 * BLOCK_ROWS_MAX, ROWS - 2);
        (void)snprintf(s->copy, sizeof(s->copy), "%s/copy-%u", s->dir.path, seed);
        assert_int_equal(salvage_copy(s->path, s->copy, 0, &report, &why), 0);
        assert_int_equal(report.gap_count, 2);
        assert_int_equal(report.row_count, readable);
        assert_non_null(strstr(report.gaps.data, "user accounts from user0"));
        store_open(s, s->copy);
        assert_int_equal(count_readable(s), readable);
        assert_memory_equal(statedb_get_applied(s->db), &applied, sizeof(applied));
        for (size_t i = 0; i < COUNT_OF(offsets); i++)
            store_flip(s, offsets[i]);
        strbuf_done(&report.gaps);
    }
}

static void the_salvage_reports_a_missing_table(void **state)
{
    struct store *s = *state;
    struct salvage_report report = {0};
    struct strbuf why = {0};
    statedb_close(STEAL(s->db));
    assert_int_equal(unlink(s->table), 0);
    (void)snprintf(s->copy, sizeof(s->copy), "%s/copy", s->dir.path);
    assert_int_equal(salvage_copy(s->path, s->copy, 0, &report, &why), 0);
    assert_string_equal(report.gaps.data, "user accounts\n");
    strbuf_done(&report.gaps);
}

static void the_salvage_refuses_a_state_that_ends_before_the_snapshot(void **state)
{
    struct store *s = *state;
    struct salvage_report report = {0};
    struct strbuf why = {0};
    const uint64_t applied = statedb_get_applied(s->db)->index;
    statedb_close(STEAL(s->db));
    (void)snprintf(s->copy, sizeof(s->copy), "%s/copy", s->dir.path);
    assert_int_equal(salvage_copy(s->path, s->copy, applied + 1, &report, &why), ERR_CORRUPT);
    assert_non_null(strstr(why.data, "neither in the state nor in the Raft log"));
    assert_int_equal(salvage_copy(s->path, s->copy, applied, &report, &why), 0);
    assert_int_equal(report.gap_count, 0);
    strbuf_done(&why);
}

/* ---- Several files in one level ---------------------------------------------------------- */

enum { FILES = 4 };

/* As store_setup(), but each of FILES tables has a share of the rows. */
static int level_setup(void **state)
{
    struct store *s = *state = mem_zeroed(1, sizeof(*s));
    tempdir_make(&s->dir);
    (void)snprintf(s->path, sizeof(s->path), "%s/statedb", s->dir.path);
    store_open(s, s->path);
    for (unsigned n = 0; n < FILES; n++) {
        store_put(s, n * ROWS / FILES, (n + 1) * ROWS / FILES);
        assert_int_equal(statedb_flush_all(s->db), 0);
        rocksdb_compact_range_cf(s->db->base->rocks.db,
                                 statedb_disk_family(s->db->base, KEYSPACE_USERS), NULL, 0,
                                 NULL, 0);
    }
    return 0;
}

/* Makes the level's file with that number the store's table. */
static void level_choose(struct store *s, unsigned number)
{
    struct strbuf first = {0};
    const struct span wanted = user_key(&first, number * ROWS / FILES);
    const rocksdb_livefiles_t *live = rocksdb_livefiles(s->db->base->rocks.db);
    s->table_size = 0;
    for (int i = 0; i < rocksdb_livefiles_count(live); i++) {
        struct span key;
        key.ptr = rocksdb_livefiles_smallestkey(live, i, &key.size);
        if (!span_equal(key, wanted) || rocksdb_livefiles_level(live, i) == 0)
            continue;
        s->table_size = rocksdb_livefiles_size(live, i);
        (void)snprintf(s->table, sizeof(s->table), "%s%s", s->path,
                       rocksdb_livefiles_name(live, i));
    }
    assert_true(s->table_size > 0);
    rocksdb_livefiles_destroy(live);
    strbuf_done(&first);
}

/* Where the table's last value ends. Values are zeros, and tables of users are not compressed.
 */
static uint64_t last_row_offset(const struct store *s)
{
    static const char value[VALUE_SIZE];
    CLEANUP(mem_release) char *bytes = mem_zeroed(1, s->table_size + 1);
    CLEANUP(cleanup_close) const int fd = open(s->table, O_RDONLY | O_CLOEXEC);
    assert_int_equal(read(fd, bytes, s->table_size), s->table_size);
    uint64_t at = s->table_size - sizeof(value);
    while (memcmp(bytes + at, value, sizeof(value)) != 0)
        at--;
    return at + sizeof(value) - 1;
}

static void assert_scan_is_whole_or_fails(const struct store *s, bool is_reverse)
{
    struct statedb_scan *scan = NULL;
    unsigned count = 0;
    (void)statedb_scan_open(statedb_view(s->db), KEYSPACE_USERS, SPAN(""), SPAN_NONE,
                            is_reverse, &scan);
    while (statedb_scan_next(scan, NULL, NULL))
        count++;
    assert_int_equal(statedb_scan_close(scan), count == ROWS ? 0 : ERR_CORRUPT);
}

static void assert_salvage_reports_its_losses(struct store *s, unsigned readable)
{
    struct salvage_report report = {0};
    struct strbuf why = {0};
    (void)snprintf(s->copy, sizeof(s->copy), "%s/copy", s->dir.path);
    assert_int_equal(salvage_copy(s->path, s->copy, 0, &report, &why), 0);
    assert_in_range(report.row_count, readable, ROWS);
    assert_int_equal(report.gap_count, report.row_count < ROWS);
    assert_int_equal(dir_tree_remove(s->copy), 0);
    strbuf_done(&report.gaps);
}

static void assert_no_loss_is_silent(struct store *s)
{
    CLEANUP(strbuf_done) struct strbuf why = {0};
    unsigned readable = ROWS - (ROWS / FILES);
    statedb_close(STEAL(s->db));
    const int rc = statedb_open(s->path, false, &s->db, &why);
    if (rc == 0) {
        assert_scan_is_whole_or_fails(s, false);
        assert_scan_is_whole_or_fails(s, true);
        readable = count_readable(s);
    } else {
        assert_int_equal(rc, ERR_CORRUPT);
    }
    assert_salvage_reports_its_losses(s, readable);
}

static void damage_at_the_edges_of_a_file_hides_no_rows(void **state)
{
    struct store *s = *state;
    for (unsigned number = 0; number < FILES; number++) {
        level_choose(s, number);
        /* The first and the last block of rows, the blocks after those, and the footer. */
        const uint64_t rows_end = last_row_offset(s);
        const uint64_t offsets[] = {0, rows_end, (rows_end + s->table_size) / 2,
                                    s->table_size - 100, s->table_size - 1};
        for (size_t i = 0; i < COUNT_OF(offsets); i++) {
            store_flip(s, offsets[i]);
            assert_no_loss_is_silent(s);
            store_flip(s, offsets[i]);
        }
        store_open(s, s->path);
    }
}

/* A witness hides the users' rows by a range deletion, which scans otherwise ignore. */
static void hidden_rows_stay_hidden(void **state)
{
    struct store *s = *state;
    struct salvage_report report = {0};
    struct statedb_scan *scan = NULL;
    struct strbuf why = {0};
    assert_int_equal(statedb_disk_reduce(s->db->base), 0);
    statedb_close(STEAL(s->db));
    (void)snprintf(s->copy, sizeof(s->copy), "%s/copy", s->dir.path);
    assert_int_equal(salvage_copy(s->path, s->copy, 0, &report, &why), 0);
    assert_int_equal(report.row_count, 0);
    store_open(s, s->path);
    (void)statedb_scan_open(statedb_view(s->db), KEYSPACE_USERS, SPAN(""), SPAN_NONE, false,
                            &scan);
    assert_false(statedb_scan_next(scan, NULL, NULL));
    assert_int_equal(statedb_scan_close(scan), 0);
}

#define STORE_TEST(name) cmocka_unit_test_setup_teardown(name, store_setup, store_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        STORE_TEST(a_scan_ends_at_the_damage),
        STORE_TEST(a_compaction_reports_the_damage),
        STORE_TEST(a_scrub_resumes_and_finds_the_damage),
        STORE_TEST(the_salvage_copies_every_readable_row),
        STORE_TEST(the_salvage_refuses_a_state_that_ends_before_the_snapshot),
        STORE_TEST(the_salvage_reports_a_missing_table),
        STORE_TEST(hidden_rows_stay_hidden),
        cmocka_unit_test_setup_teardown(damage_at_the_edges_of_a_file_hides_no_rows,
                                        level_setup, store_teardown)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
