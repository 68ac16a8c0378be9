/* SPDX-License-Identifier: Apache-2.0 */
/* The effects of crashes and disk faults, seen through the rocksdb_*() functions. */
#include "tests/support/unit.h"

#include <rocksdb/c.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/sys/prng.h"
#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "base/util/strbuf.h"
#include "tests/sim/sim_rocksdb.h"
#include "tests/support/tempdir.h"

enum { FAMILIES = 2, PATH_SIZE = 96, ROUNDS = 300 };

struct fixture {
    struct tempdir dir;
    char path[PATH_SIZE];
    rocksdb_t *db;
    rocksdb_column_family_handle_t *families[FAMILIES];
    rocksdb_options_t *options;
    rocksdb_readoptions_t *reading;
    rocksdb_writeoptions_t *writing[2]; /* not synced, synced */
    struct prng prng;
};

/* Returns the kind of error, or NULL. */
static const char *open_at(struct fixture *f, const char *path)
{
    static const char *const names[FAMILIES] = {"default", "log"};
    static char kind[64];
    const rocksdb_options_t *options[FAMILIES] = {f->options, f->options};
    char *error = NULL;
    f->db = rocksdb_open_column_families(f->options, path, FAMILIES, names, options,
                                         f->families, &error);
    if (!error)
        return NULL;
    (void)snprintf(kind, sizeof(kind), "%.*s", (int)strcspn(error, ":"), error);
    rocksdb_free(error);
    return kind;
}

static void close_db(struct fixture *f)
{
    for (int i = 0; i < FAMILIES; i++)
        rocksdb_column_family_handle_destroy(f->families[i]);
    rocksdb_close(f->db);
    f->db = NULL;
}

static void reopen(struct fixture *f)
{
    close_db(f);
    assert_null(open_at(f, f->path));
}

static int db_setup(void **state)
{
    struct fixture *f = mem_zeroed(1, sizeof(*f));
    tempdir_make(&f->dir);
    (void)snprintf(f->path, sizeof(f->path), "%s/db", f->dir.path);
    f->options = rocksdb_options_create();
    rocksdb_options_set_create_if_missing(f->options, 1);
    rocksdb_options_set_create_missing_column_families(f->options, 1);
    f->reading = rocksdb_readoptions_create();
    for (int i = 0; i < 2; i++) {
        f->writing[i] = rocksdb_writeoptions_create();
        rocksdb_writeoptions_set_sync(f->writing[i], (unsigned char)i);
    }
    prng_seed(&f->prng, 1);
    assert_null(open_at(f, f->path));
    *state = f;
    return 0;
}

static int db_teardown(void **state)
{
    struct fixture *f = *state;
    if (f->db)
        close_db(f);
    sim_rocksdb_reset();
    rocksdb_writeoptions_destroy(f->writing[0]);
    rocksdb_writeoptions_destroy(f->writing[1]);
    rocksdb_readoptions_destroy(f->reading);
    rocksdb_options_destroy(f->options);
    tempdir_remove(&f->dir);
    free(f);
    return 0;
}

/* Frees the error and says whether there was one of this kind; NULL: none at all. */
static bool is_error(char *error, const char *kind)
{
    const bool is_it = kind ? error && strncmp(error, kind, strlen(kind)) == 0 : !error;
    if (error)
        rocksdb_free(error);
    return is_it;
}

/* Puts the number under the key "n" of both families, in one batch, and as a key of the log. */
static bool put(struct fixture *f, unsigned char number, bool is_synced, const char *kind)
{
    const char value = (char)number;
    rocksdb_writebatch_t *batch = rocksdb_writebatch_create();
    rocksdb_writebatch_put_cf(batch, f->families[0], "n", 1, &value, 1);
    rocksdb_writebatch_put_cf(batch, f->families[1], "n", 1, &value, 1);
    rocksdb_writebatch_put_cf(batch, f->families[1], &value, 1, "x", 1);
    char *error = NULL;
    rocksdb_write(f->db, f->writing[is_synced], batch, &error);
    rocksdb_writebatch_destroy(batch);
    return is_error(error, kind);
}

/* The number in a family; 0: none, -1: an error. */
static int get(struct fixture *f, int family)
{
    size_t size = 0;
    char *error = NULL;
    char *value = rocksdb_get_cf(f->db, f->reading, f->families[family], "n", 1, &size, &error);
    const int number = value ? (unsigned char)value[0] : 0;
    if (value)
        rocksdb_free(value);
    return is_error(error, NULL) ? number : -1;
}

/* Returns the number, after checking that both families agree on it and that the log has the
 * keys 1 .. number and "n". */
static int get_whole(struct fixture *f)
{
    const int number = get(f, 0);
    assert_int_equal(get(f, 1), number);
    int count = 0;
    rocksdb_iterator_t *it = rocksdb_create_iterator_cf(f->db, f->reading, f->families[1]);
    for (rocksdb_iter_seek(it, "", 0); rocksdb_iter_valid(it); rocksdb_iter_next(it))
        count++;
    rocksdb_iter_destroy(it);
    assert_int_equal(count, number ? number + 1 : 0);
    return number;
}

/* ---- Crashes -------------------------------------------------------------------------- */

static void a_crash_keeps_a_prefix(void **state)
{
    struct fixture *f = *state;
    bool is_seen[9] = {false};
    for (int round = 0; round < ROUNDS; round++) {
        for (unsigned char n = 1; n <= 3; n++)
            assert_true(put(f, n, n == 3, NULL)); /* a sync also covers earlier writes */
        for (unsigned char n = 4; n <= 8; n++)
            assert_true(put(f, n, false, NULL));
        sim_rocksdb_crash(f->path, &f->prng);
        reopen(f);
        const int kept = get_whole(f);
        assert_in_range(kept, 3, 8);
        is_seen[kept] = true;
        sim_rocksdb_crash(f->path, &f->prng);
        reopen(f);
        assert_int_equal(get_whole(f), kept); /* what was recovered is on the disk */
        close_db(f);
        sim_rocksdb_wipe(f->dir.path);
        assert_null(open_at(f, f->path));
        assert_int_equal(get_whole(f), 0);
    }
    for (int n = 3; n <= 8; n++)
        assert_true(is_seen[n]);
}

static void a_crash_undoes_unsynced_overwrites_and_deletes(void **state)
{
    struct fixture *f = *state;
    int undone = 0;
    for (int round = 0; round < 20; round++) {
        for (unsigned char n = 1; n <= 5; n++)
            assert_true(put(f, n, true, NULL));
        rocksdb_writebatch_t *batch = rocksdb_writebatch_create();
        rocksdb_writebatch_delete_range_cf(batch, f->families[1], "\1", 1, "z", 1);
        rocksdb_writebatch_put_cf(batch, f->families[1], "\3", 1, "new", 3);
        rocksdb_writebatch_delete_cf(batch, f->families[0], "n", 1);
        char *error = NULL;
        rocksdb_write(f->db, f->writing[0], batch, &error);
        rocksdb_writebatch_destroy(batch);
        assert_null(error);
        assert_int_equal(get(f, 0), 0);
        sim_rocksdb_crash(f->path, &f->prng);
        reopen(f);
        if (get(f, 0) == 0)
            continue;
        assert_int_equal(get_whole(f), 5);
        undone++;
    }
    assert_in_range(undone, 1, 19);
}

static void a_killed_process_loses_nothing(void **state)
{
    struct fixture *f = *state;
    for (unsigned char n = 1; n <= 5; n++)
        assert_true(put(f, n, false, NULL));
    sim_rocksdb_crash(f->dir.path, NULL);
    assert_int_equal(get(f, 0), -1); /* its handles fail */
    assert_true(put(f, 6, false, "IO error"));
    char *error = NULL;
    rocksdb_flush_wal(f->db, 1, &error);
    assert_true(is_error(error, "IO error"));
    reopen(f);
    assert_int_equal(get_whole(f), 5);
}

static void each_machine_crashes_alone(void **state)
{
    struct fixture *f = *state;
    struct fixture other = *f;
    char path[PATH_SIZE + 8];
    (void)snprintf(path, sizeof(path), "%s2", f->path); /* a sibling with the same prefix */
    assert_null(open_at(&other, path));
    assert_true(put(&other, 1, false, NULL));
    sim_rocksdb_crash(f->path, &f->prng);
    assert_int_equal(get_whole(&other), 1);
    assert_int_equal(get(f, 0), -1);
    close_db(&other);
}

/* ---- Faults --------------------------------------------------------------------------- */

static void writes_fail_after_a_failed_sync(void **state)
{
    struct fixture *f = *state;
    bool is_seen[4] = {false};
    for (int round = 0; round < ROUNDS; round++) {
        assert_true(put(f, 1, true, NULL));
        assert_true(put(f, 2, false, NULL));
        sim_rocksdb_fail_sync(f->path);
        assert_true(put(f, 3, true, "IO error"));
        assert_true(put(f, 3, false, "IO error")); /* though only one sync was to fail */
        assert_int_equal(get_whole(f), 2);
        if (round % 2)
            sim_rocksdb_crash(f->path, &f->prng);
        reopen(f);
        const int kept = get_whole(f);
        assert_in_range(kept, round % 2 ? 1 : 3, 3);
        is_seen[kept] = true;
        assert_true(put(f, (unsigned char)(kept + 1), true, NULL));
        close_db(f);
        sim_rocksdb_wipe(f->path);
        assert_null(open_at(f, f->path));
    }
    assert_true(is_seen[1] && is_seen[2] && is_seen[3]);
}

static void a_full_disk_rejects_whole_batches(void **state)
{
    struct fixture *f = *state;
    assert_true(put(f, 1, false, NULL));
    sim_rocksdb_limit_space(f->path, 100);
    assert_true(put(f, 2, false, NULL));
    assert_true(put(f, 3, false, "IO error"));
    sim_rocksdb_limit_space(f->path, UINT64_MAX);
    assert_true(put(f, 3, false, "IO error")); /* until it is opened again */
    reopen(f);
    assert_int_equal(get_whole(f), 2);
    assert_true(put(f, 3, false, NULL));
}

static void ignored_syncs_lose_data(void **state)
{
    struct fixture *f = *state;
    int lost = 0;
    for (int round = 0; round < 20; round++) {
        sim_rocksdb_lie(f->path, true);
        assert_true(put(f, 1, true, NULL));
        reopen(f);
        sim_rocksdb_crash(f->path, &f->prng);
        reopen(f);
        lost += get_whole(f) == 0;
        close_db(f);
        sim_rocksdb_wipe(f->path);
        assert_null(open_at(f, f->path));
    }
    assert_in_range(lost, 1, 19);
    sim_rocksdb_lie(f->path, true);
    assert_true(put(f, 1, true, NULL));
    sim_rocksdb_lie(f->path, false);
    assert_true(put(f, 2, true, NULL)); /* a real sync covers earlier writes */
    sim_rocksdb_crash(f->path, &f->prng);
    reopen(f);
    assert_int_equal(get_whole(f), 2);
}

static void corruption_is_detected_or_silent(void **state)
{
    struct fixture *f = *state;
    assert_true(put(f, 1, true, NULL));
    assert_false(sim_rocksdb_damage(f->path, "log", SPAN("m"), true));
    assert_false(sim_rocksdb_damage(f->path, "none", SPAN("n"), true));
    assert_true(sim_rocksdb_damage(f->path, "default", SPAN("n"), false));
    assert_int_equal(get(f, 0), 1 ^ 0x40);
    assert_true(sim_rocksdb_damage(f->path, "log", SPAN("n"), true));
    sim_rocksdb_crash(f->path, &f->prng);
    reopen(f);
    assert_int_equal(get(f, 0), 1 ^ 0x40);
    assert_int_equal(get(f, 1), -1);

    rocksdb_iterator_t *it = rocksdb_create_iterator_cf(f->db, f->reading, f->families[1]);
    rocksdb_iter_seek(it, "", 0);
    assert_true(rocksdb_iter_valid(it));
    rocksdb_iter_next(it);
    assert_false(rocksdb_iter_valid(it));
    char *error = NULL;
    rocksdb_iter_get_error(it, &error);
    assert_true(is_error(error, "Corruption"));
    rocksdb_iter_destroy(it);
}

/* ---- Directories ---------------------------------------------------------------------- */

/* Copies the one file that a database or a checkpoint has into a new directory. */
static void copy_directory(const char *from, const char *to)
{
    char path[PATH_SIZE + 32], bytes[256];
    (void)snprintf(path, sizeof(path), "%s/CURRENT", from);
    FILE *file = fopen(path, "re");
    assert_non_null(file);
    const size_t size = fread(bytes, 1, sizeof(bytes), file);
    assert_in_range(size, 1, sizeof(bytes) - 1);
    (void)fclose(file);
    assert_int_equal(mkdir(to, 0755), 0);
    (void)snprintf(path, sizeof(path), "%s/CURRENT", to);
    file = fopen(path, "we");
    assert_non_null(file);
    assert_int_equal(fwrite(bytes, 1, size, file), size);
    assert_int_equal(fclose(file), 0);
}

/* As a node pulls a snapshot: reads the file, writes it elsewhere, moves the directory. */
static void a_checkpoint_is_copied_as_a_file(void **state)
{
    struct fixture *f = *state;
    char from[PATH_SIZE + 16], pulled[PATH_SIZE + 16], moved[PATH_SIZE + 16];
    (void)snprintf(from, sizeof(from), "%s/checkpoint", f->dir.path);
    (void)snprintf(pulled, sizeof(pulled), "%s/pulled", f->dir.path);
    (void)snprintf(moved, sizeof(moved), "%s/moved", f->dir.path);
    assert_true(put(f, 1, false, NULL));
    char *error = NULL;
    rocksdb_checkpoint_t *checkpoint = rocksdb_checkpoint_object_create(f->db, &error);
    rocksdb_checkpoint_create(checkpoint, from, 0, &error);
    rocksdb_checkpoint_object_destroy(checkpoint);
    assert_null(error);
    assert_true(put(f, 2, false, NULL));

    copy_directory(from, pulled);
    close_db(f);
    assert_null(open_at(f, pulled));
    assert_int_equal(get_whole(f), 1);
    assert_true(put(f, 2, true, NULL));
    assert_true(put(f, 3, true, NULL));
    close_db(f);
    assert_int_equal(rename(pulled, moved), 0);
    assert_null(open_at(f, moved));
    assert_int_equal(get_whole(f), 3);
    reopen(f);
    assert_int_equal(get_whole(f), 2);

    /* As when a follower installs a snapshot: another database takes over the path. */
    close_db(f);
    char aside[PATH_SIZE + 16];
    (void)snprintf(aside, sizeof(aside), "%s/aside", f->dir.path);
    assert_int_equal(rename(f->path, aside), 0);
    assert_int_equal(rename(moved, f->path), 0);
    assert_null(open_at(f, f->path));
    assert_int_equal(get_whole(f), 3);
    assert_true(sim_rocksdb_damage(f->path, "log", SPAN("\3"), true));
}

static void a_database_is_removed_with_its_directory(void **state)
{
    struct fixture *f = *state;
    assert_true(put(f, 1, true, NULL));
    close_db(f);
    tempdir_remove_tree(f->path);
    assert_null(open_at(f, f->path));
    assert_int_equal(get_whole(f), 0);
}

static void a_copied_or_truncated_file_is_refused(void **state)
{
    struct fixture *f = *state;
    char copy[PATH_SIZE + 16];
    (void)snprintf(copy, sizeof(copy), "%s/copy", f->dir.path);
    copy_directory(f->path, copy);
    close_db(f);
    assert_string_equal(open_at(f, copy), "Corruption");
    char file[PATH_SIZE + 16];
    (void)snprintf(file, sizeof(file), "%s/CURRENT", f->path);
    for (off_t size = 6; size >= 0; size -= 2) {
        assert_int_equal(truncate(file, size), 0);
        assert_string_equal(open_at(f, f->path), "Corruption");
    }
}

int main(void)
{
#define WITH_DB(test) cmocka_unit_test_setup_teardown(test, db_setup, db_teardown)
    const struct CMUnitTest tests[] = {
        WITH_DB(a_crash_keeps_a_prefix),
        WITH_DB(a_crash_undoes_unsynced_overwrites_and_deletes),
        WITH_DB(a_killed_process_loses_nothing),
        WITH_DB(each_machine_crashes_alone),
        WITH_DB(writes_fail_after_a_failed_sync),
        WITH_DB(a_full_disk_rejects_whole_batches),
        WITH_DB(ignored_syncs_lose_data),
        WITH_DB(corruption_is_detected_or_silent),
        WITH_DB(a_checkpoint_is_copied_as_a_file),
        WITH_DB(a_database_is_removed_with_its_directory),
        WITH_DB(a_copied_or_truncated_file_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
