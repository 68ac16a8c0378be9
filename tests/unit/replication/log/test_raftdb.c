/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/sys/faults.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "replication/log/raftdb.h"
#include "replication/log/rocks.h"
#include "tests/support/tempdir.h"

enum { ENTRIES = 200, PATH_SIZE = 512 };

struct fixture {
    struct tempdir dir;
    struct raftdb_config config;
};

static int log_setup(void **state)
{
    struct fixture *f = mem_zeroed(1, sizeof(*f));
    tempdir_make(&f->dir);
    f->config = (struct raftdb_config){
        .path = f->dir.path, .node_id = 1, .node_name = "n1", .may_create = true};
    *state = f;
    return 0;
}

static int log_teardown(void **state)
{
    struct fixture *f = *state;
    faults_reset();
    tempdir_remove(&f->dir);
    free(f);
    return 0;
}

static int open_log(const struct fixture *f, struct raftdb **ret_db)
{
    struct strbuf why = {0};
    const int rc = raftdb_open(&f->config, ret_db, &why);
    assert_true(rc == 0 || why.size > 0);
    strbuf_done(&why);
    return rc;
}

static struct raftdb *must_open(const struct fixture *f)
{
    struct raftdb *db = NULL;
    assert_int_equal(open_log(f, &db), 0);
    return db;
}

static void append(struct raftdb *db, uint64_t index, uint64_t term, const char *text)
{
    raftdb_batch_put(db, index,
                     &(struct log_record){.term = term, .type = 1, .payload = span_text(text)});
}

/* Writes a log of ENTRIES entries, each synced separately. */
static void fill(const struct fixture *f)
{
    struct raftdb *db = must_open(f);
    assert_true(raftdb_is_new(db));
    assert_int_equal(raftdb_found(db, 1, SPAN("membership")), 0);
    assert_int_equal(raftdb_write_vote(db, &(struct log_record_vote){3, 1}), 0);
    for (uint64_t i = 2; i <= ENTRIES; i++) {
        append(db, i, 1 + i / 100, "some text that fills the log");
        assert_int_equal(raftdb_batch_commit(db), 0);
    }
    raftdb_close(db);
}

static void check_entry(uint64_t index, const struct log_record *r, void *arg)
{
    uint64_t *last = arg;
    assert_true(*last == 0 || index == *last + 1);
    assert_true(r->term >= 1);
    *last = index;
}

/* Returns the result of raftdb_load() and the index of the last entry loaded. */
static int load(struct raftdb *db, uint64_t *ret_last, struct raftdb_boot *ret_boot)
{
    struct strbuf why = {0};
    *ret_last = 0;
    const int rc = raftdb_load(db, check_entry, ret_last, ret_boot, &why);
    assert_true(rc == 0 || why.size > 0);
    strbuf_done(&why);
    return rc;
}

static void reads_back_what_was_written(void **state)
{
    struct fixture *f = *state;
    fill(f);
    struct raftdb *db = must_open(f);
    struct raftdb_boot boot;
    uint64_t last;
    assert_false(raftdb_is_new(db));
    assert_int_equal(load(db, &last, &boot), 0);
    assert_int_equal(last, ENTRIES);
    assert_int_equal(boot.first_index, 1);
    assert_int_equal(boot.last_index, ENTRIES);
    assert_int_equal(boot.vote.term, 3);
    assert_int_equal(boot.vote.voted_for, 1);
    assert_int_equal(boot.snapshot.index, 0);

    struct strbuf buffer = {0};
    struct log_record r;
    assert_int_equal(raftdb_read(db, 150, &buffer, &r), 0);
    assert_int_equal(r.term, 2);
    assert_true(span_is(r.payload, "some text that fills the log"));
    assert_int_equal(raftdb_read(db, ENTRIES + 1, &buffer, &r), ERR_CORRUPT);
    strbuf_done(&buffer);
    raftdb_close(db);
}

static void truncates_and_appends_in_one_write(void **state)
{
    struct fixture *f = *state;
    fill(f);
    struct raftdb *db = must_open(f);
    raftdb_batch_truncate(db, 100);
    append(db, 100, 3, "other");
    append(db, 101, 3, "other");
    assert_int_equal(raftdb_batch_commit(db), 0);
    raftdb_close(db);
    db = must_open(f);
    struct raftdb_boot boot;
    uint64_t last;
    assert_int_equal(load(db, &last, &boot), 0);
    assert_int_equal(boot.last_index, 101);
    raftdb_close(db);
}

static void compacts(void **state)
{
    struct fixture *f = *state;
    fill(f);
    struct raftdb *db = must_open(f);
    const struct log_record_snapshot snapshot = {.index = 150,
                                                 .term = 2,
                                                 .configuration_index = 1,
                                                 .first_index = 101,
                                                 .stamp_us = 77,
                                                 .configuration = SPAN("membership")};
    assert_int_equal(raftdb_compact(db, &snapshot), 0);
    raftdb_close(db);
    db = must_open(f);
    struct raftdb_boot boot;
    uint64_t last;
    assert_int_equal(load(db, &last, &boot), 0);
    assert_int_equal(boot.first_index, 101);
    assert_int_equal(boot.last_index, ENTRIES);
    assert_int_equal(boot.snapshot.index, 150);
    assert_int_equal(boot.snapshot.stamp_us, 77);
    assert_true(span_is(boot.snapshot.configuration, "membership"));
    raftdb_close(db);
}

static void a_missing_entry_is_detected(void **state)
{
    struct fixture *f = *state;
    fill(f);
    struct raftdb *db = must_open(f);
    append(db, ENTRIES + 2, 3, "behind a missing one");
    assert_int_equal(raftdb_batch_commit(db), 0);
    struct raftdb_boot boot;
    uint64_t last;
    assert_int_equal(load(db, &last, &boot), ERR_CORRUPT);
    raftdb_close(db);
}

static void a_decreasing_term_is_detected(void **state)
{
    struct fixture *f = *state;
    fill(f);
    struct raftdb *db = must_open(f);
    append(db, ENTRIES + 1, 1, "of a term before the former entry's");
    assert_int_equal(raftdb_batch_commit(db), 0);
    struct raftdb_boot boot;
    uint64_t last;
    assert_int_equal(load(db, &last, &boot), ERR_CORRUPT);
    raftdb_close(db);
}

static void a_failed_log_write_is_final(void **state)
{
    struct fixture *f = *state;
    fill(f);
    struct raftdb *db = must_open(f);
    assert_int_equal(faults_arm("raftdb.write", 1, 1), 0);
    append(db, ENTRIES + 1, 3, "x");
    assert_int_equal(raftdb_batch_commit(db), ERR_STORAGE);
    append(db, ENTRIES + 1, 3, "x");
    assert_int_equal(raftdb_batch_commit(db), ERR_STORAGE); /* although the fault has passed */
    raftdb_close(db);
}

static void another_node_cannot_open_the_log(void **state)
{
    struct fixture *f = *state;
    fill(f);
    struct raftdb *db = NULL;
    f->config.node_name = "n2";
    assert_int_equal(open_log(f, &db), ERR_FOREIGN);
    f->config.node_name = "n1";
    f->config.node_id = 3;
    assert_int_equal(open_log(f, &db), ERR_FOREIGN);
    f->config.node_id = 1;
    db = must_open(f);
    struct raftdb *second = NULL;
    assert_int_equal(open_log(f, &second), ERR_STORAGE); /* locked */
    raftdb_close(db);
}

static void a_diverged_log_does_not_load(void **state)
{
    struct fixture *f = *state;
    struct raftdb_boot boot;
    uint64_t last = 0;
    fill(f);
    struct raftdb *db = must_open(f);
    assert_int_equal(load(db, &last, &boot), 0);
    assert_int_equal(raftdb_mark_diverged(db, 7), 0);
    raftdb_close(db);
    db = must_open(f);
    assert_int_equal(load(db, &last, &boot), ERR_CORRUPT);
    raftdb_close(db);
}

/* ---- File damage in a log that was not closed cleanly ------------------------------------ */

/* Writes the path of the newest write-ahead log file to `path`. */
static void find_wal(const struct fixture *f, char path[PATH_SIZE])
{
    DIR *dir = opendir(f->dir.path);
    assert_non_null(dir);
    long best = -1;
    for (struct dirent *e = readdir(dir); e; e = readdir(dir)) {
        const size_t size = strlen(e->d_name);
        const long number = strtol(e->d_name, NULL, 10);
        if (size > 4 && strcmp(e->d_name + size - 4, ".log") == 0 && number > best) {
            best = number;
            (void)snprintf(path, PATH_SIZE, "%s/%s", f->dir.path, e->d_name);
        }
    }
    (void)closedir(dir);
    assert_true(best >= 0);
}

static void cut_tail(int fd, off_t size)
{
    assert_int_equal(ftruncate(fd, size - 10), 0);
}

static void flip_byte(int fd, off_t size)
{
    char byte;
    assert_int_equal(pread(fd, &byte, 1, size / 2), 1);
    byte = (char)(byte ^ 0x40);
    assert_int_equal(pwrite(fd, &byte, 1, size / 2), 1);
}

static void zero_tail(int fd, off_t size)
{
    static const char zeros[4096];
    assert_int_equal(pwrite(fd, zeros, sizeof(zeros), size), sizeof(zeros));
}

static void empty_file(int fd, off_t size)
{
    (void)size;
    assert_int_equal(ftruncate(fd, 0), 0);
}

struct damage {
    const char *name;
    void (*apply)(int fd, off_t size);
    bool is_whole;   /* all synced entries are still there */
    bool is_refused; /* the remaining data proves a loss */
};

static const struct damage damages[] = {
    {"last record torn", cut_tail, false, false},
    {"byte flipped in the middle", flip_byte, false, true},
    {"zero-filled tail", zero_tail, true, false},
    {"log file emptied", empty_file, false, false},
};

/* Recovery either fails or returns a prefix of the log, never wrong entries or gaps. Only the
 * caller can detect the loss of a synced tail, by comparing with the state (test_replica.c). */
static void a_damaged_log_never_loads_as_complete(void **state)
{
    void *inner = NULL;
    (void)log_setup(&inner);
    struct fixture *f = inner;
    const struct damage *d = *state;
    fill(f);
    char path[PATH_SIZE] = "";
    find_wal(f, path);
    const int fd = open(path, O_RDWR | O_CLOEXEC);
    assert_true(fd >= 0);
    struct stat st;
    assert_int_equal(fstat(fd, &st), 0);
    d->apply(fd, st.st_size);
    (void)close(fd);

    struct raftdb *db = NULL;
    for (int i = 0; d->is_refused && i < 3; i++) /* opening does not repair it */
        assert_int_equal(open_log(f, &db), ERR_CORRUPT);
    if (open_log(f, &db) == 0) {
        struct raftdb_boot boot;
        uint64_t last = 0;
        const int rc = raftdb_is_new(db) ? ERR_CORRUPT : load(db, &last, &boot);
        if (d->is_whole)
            assert_int_equal(rc, 0);
        assert_true(rc < 0 || last == boot.last_index);
        assert_int_equal(last == ENTRIES, d->is_whole);
    } else {
        assert_false(d->is_whole);
    }
    raftdb_close(db);
    (void)log_teardown(&inner);
}

/* On start, a torn write-ahead log file is removed once a new one exists. A second power
 * failure can undo that removal. */
static void a_torn_wal_file_may_reappear(void **state)
{
    struct fixture *f = *state;
    fill(f);
    char path[PATH_SIZE] = "", aside[PATH_SIZE + 8];
    find_wal(f, path);
    const int fd = open(path, O_RDWR | O_CLOEXEC);
    struct stat st;
    assert_int_equal(fstat(fd, &st), 0);
    cut_tail(fd, st.st_size);
    (void)close(fd);
    (void)snprintf(aside, sizeof(aside), "%s.aside", path);
    assert_int_equal(link(path, aside), 0);
    struct raftdb_boot boot;
    uint64_t first, last;
    struct raftdb *db = must_open(f);
    assert_int_equal(load(db, &first, &boot), 0);
    raftdb_close(db);
    assert_int_not_equal(access(path, F_OK), 0);
    assert_int_equal(rename(aside, path), 0);

    db = must_open(f);
    assert_int_equal(load(db, &last, &boot), 0);
    assert_int_equal(last, first);
    raftdb_close(db);
}

/* Moves the new entries into a table file of their own, in the same level as the earlier ones.
 */
static void make_table(const struct fixture *f, char newest[PATH_SIZE])
{
    static const char *const families[] = {"default", "log", "meta"};
    const struct rocks_config config = {.path = f->dir.path,
                                        .families = families,
                                        .family_count = COUNT_OF(families),
                                        .write_buffer_size = 1 << 20};
    struct rocks rocks;
    struct strbuf why = {0};
    assert_int_equal(rocks_open(&config, &rocks, &why), 0);
    rocksdb_compact_range_cf(rocks.db, rocks.families[1], NULL, 0, NULL, 0);
    const rocksdb_livefiles_t *live = rocksdb_livefiles(rocks.db);
    const char *name = "";
    for (int i = 0; i < rocksdb_livefiles_count(live); i++)
        if (strcmp(rocksdb_livefiles_column_family_name(live, i), "log") == 0 &&
            strcmp(rocksdb_livefiles_name(live, i), name) > 0)
            name = rocksdb_livefiles_name(live, i);
    (void)snprintf(newest, PATH_SIZE, "%s%s", f->dir.path, name);
    rocksdb_livefiles_destroy(live);
    rocks_close(&rocks);
}

static void a_table_with_a_damaged_start_does_not_shorten_the_log(void **state)
{
    const struct fixture *f = *state;
    char table[PATH_SIZE];
    uint64_t last;
    struct raftdb_boot boot;
    fill(f);
    make_table(f, table);
    struct raftdb *db = must_open(f);
    append(db, ENTRIES + 1, 3, "acknowledged");
    assert_int_equal(raftdb_batch_commit(db), 0);
    raftdb_close(db);
    make_table(f, table);

    const int fd = open(table, O_WRONLY | O_CLOEXEC);
    assert_int_equal(pwrite(fd, "\xff", 1, 0), 1);
    (void)close(fd);
    db = must_open(f);
    assert_int_equal(load(db, &last, &boot), ERR_CORRUPT);
    raftdb_close(db);
}

int main(void)
{
    struct CMUnitTest tests[COUNT_OF(damages) + 10] = {
        cmocka_unit_test_setup_teardown(reads_back_what_was_written, log_setup, log_teardown),
        cmocka_unit_test_setup_teardown(truncates_and_appends_in_one_write, log_setup,
                                        log_teardown),
        cmocka_unit_test_setup_teardown(compacts, log_setup, log_teardown),
        cmocka_unit_test_setup_teardown(a_missing_entry_is_detected, log_setup, log_teardown),
        cmocka_unit_test_setup_teardown(a_decreasing_term_is_detected, log_setup, log_teardown),
        cmocka_unit_test_setup_teardown(a_failed_log_write_is_final, log_setup, log_teardown),
        cmocka_unit_test_setup_teardown(another_node_cannot_open_the_log, log_setup,
                                        log_teardown),
        cmocka_unit_test_setup_teardown(a_diverged_log_does_not_load, log_setup, log_teardown),
        {"torn WAL file reappears", a_torn_wal_file_may_reappear, log_setup, log_teardown,
         NULL},
        {"damaged start of a table", a_table_with_a_damaged_start_does_not_shorten_the_log,
         log_setup, log_teardown, NULL},
    };
    for (size_t i = 0; i < COUNT_OF(damages); i++)
        tests[10 + i] = (struct CMUnitTest){.name = damages[i].name,
                                            .test_func = a_damaged_log_never_loads_as_complete,
                                            .initial_state = UNCONST(&damages[i])};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
