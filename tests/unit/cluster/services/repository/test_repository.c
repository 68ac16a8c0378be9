/* SPDX-License-Identifier: Apache-2.0 */
/* A repository in a directory: its files, its key and its retention. */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "cluster/services/repository/repository_key.h"
#include "cluster/services/repository/repository_prune.h"
#include "cluster/services/repository/repository_verify.h"
#include "tests/support/tempdir.h"

#define DAY_US UINT64_C(86400000000)

enum { COST = 1, CHUNK = 256 << 10 };

static struct tempdir dir;
static struct target target;
static struct repository repo;
static FILE *index_file;
static int changes_left; /* changes that the fence still allows; negative: no limit */

static int fence(void *arg)
{
    (void)arg;
    if (changes_left == 0)
        return ERR_CLOSED;
    changes_left--;
    return 0;
}

static int set_up(void **unused)
{
    (void)unused;
    tempdir_make(&dir);
    target = (struct target){.config.location = dir.path};
    repo = (struct repository){.target = &target, .folder = "r/", .fence = fence};
    changes_left = -1;
    assert_int_equal(repository_open_target(&target), 0);
    assert_int_equal(repository_key_prepare(&repo, SPAN("first"), false, COST), 0);
    return repository_index_open(&repo, dir.path, &index_file);
}

static int tear_down(void **unused)
{
    (void)unused;
    repository_index_close(&index_file);
    target_close(&target);
    tempdir_remove(&dir);
    return 0;
}

static size_t count_files(const char *folder)
{
    CLEANUP(repository_listing_done) struct repository_listing listing = {0};
    assert_int_equal(repository_list(&repo, folder, &listing), 0);
    return listing.count;
}

/* The backup of a day has the objects `day` and `day + 1`, in the folder database/00. */
static void add_backup(uint8_t day)
{
    char name[REPOSITORY_CATALOG_NAME_SIZE], path[REPOSITORY_PATH_SIZE];
    Admin__BackupSummary summary = ADMIN__BACKUP_SUMMARY__INIT;
    const struct repository_object object = {.id = {1, day}};
    CLEANUP(repository_index_close) FILE *index = NULL;
    assert_int_equal(repository_index_open(&repo, dir.path, &index), 0);
    for (uint8_t n = day; n <= day + 1; n++) {
        const struct repository_index_entry entry = {
            .type = REPOSITORY_INDEX_FILE, .object.id = {0, n}, .size = 1};
        (void)repository_object_path(&entry.object, path);
        if (repository_get(&repo, path, NULL, NULL) == ERR_NOT_FOUND)
            assert_int_equal(repository_put_bytes(&repo, path, SPAN("x")), 0);
        assert_int_equal(repository_index_add(&repo, index, &entry), 0);
    }
    assert_int_equal(repository_index_store(&repo, index, &object), 0);
    summary.taken_us = day * DAY_US;
    repository_catalog_name(summary.taken_us, name);
    summary.name = name;
    summary.index_object = UNCONST(repository_object_path(&object, path));
    assert_int_equal(repository_catalog_add(&repo, &summary), 0);
}

static void ignore_progress(uint64_t done, uint64_t total, void *arg)
{
    (void)done, (void)total, (void)arg;
}

/* Returns how many backups there are, all of which must be whole. */
static size_t verify_all(void)
{
    CLEANUP(repository_catalog_done) struct repository_catalog catalog = {0};
    const struct repository_verify_options options = {.index = index_file,
                                                      .progress = ignore_progress};
    assert_int_equal(repository_catalog_read(&repo, &catalog), 0);
    for (size_t i = 0; i < catalog.count; i++)
        assert_int_equal(repository_verify_backup(&repo, catalog.backups[i], &options), 0);
    return catalog.count;
}

static int prune(uint32_t count)
{
    CLEANUP(repository_catalog_done) struct repository_catalog catalog = {0};
    const struct repository_prune_policy policy = {
        .count = count, .since_us = UINT64_MAX, .latest = ""};
    assert_int_equal(repository_catalog_read(&repo, &catalog), 0);
    const int rc = repository_prune_backups(&repo, &catalog, &policy);
    return rc < 0 ? rc : repository_prune_objects(&repo, &catalog, index_file);
}

static int collect(struct span bytes, void *arg)
{
    strbuf_add(arg, bytes);
    return 0;
}

static void files_have_the_predicted_size_and_only_their_own_name(void **unused)
{
    static const size_t sizes[] = {0, 1, CHUNK - 1, CHUNK, CHUNK + 1, (size_t)3 * CHUNK};
    CLEANUP(mem_release) char *bytes = mem_zeroed(3, CHUNK);
    (void)unused;
    for (size_t i = 0; i < (size_t)3 * CHUNK; i++)
        bytes[i] = (char)(i % 101);
    for (size_t i = 0; i < COUNT_OF(sizes); i++) {
        CLEANUP(strbuf_done) struct strbuf back = {0};
        CLEANUP(repository_listing_done) struct repository_listing listing = {0};
        assert_int_equal(repository_put_bytes(&repo, "f/a", span_of(bytes, sizes[i])), 0);
        assert_int_equal(repository_put_bytes(&repo, "f/a", SPAN("replaced")), ERR_STORAGE);
        assert_int_equal(repository_get(&repo, "f/a", collect, &back), 0);
        assert_true(span_equal(strbuf_span(&back), span_of(bytes, sizes[i])));
        assert_int_equal(repository_list(&repo, "f", &listing), 0);
        assert_int_equal(listing.count, 1);
        assert_int_equal(listing.names[0].size, repository_stored_size(sizes[i]));
        assert_int_equal(target.ops->rename(&target, "r/f/a", "r/f/b"), 0);
        assert_int_equal(repository_get(&repo, "f/b", NULL, NULL), ERR_CORRUPT);
        assert_int_equal(repository_get(&repo, "f/a", NULL, NULL), ERR_NOT_FOUND);
        assert_int_equal(repository_remove(&repo, "f", "b"), 0);
    }
}

static void only_the_keys_holder_changes_the_passphrase(void **unused)
{
    CLEANUP(repository_listing_done) struct repository_listing keys = {0};
    struct repository other = {.target = &target, .folder = "r/"};
    (void)unused;
    add_backup(1);
    assert_int_equal(repository_key_prepare(&other, SPAN("second"), false, COST), ERR_DENIED);
    assert_int_equal(repository_key_prepare(&other, SPAN("second"), true, COST), ERR_DENIED);
    assert_non_null(strstr(target.error, "wrong passphrase"));
    assert_int_equal(repository_key_prepare(&repo, SPAN("second"), true, COST), 0);
    assert_int_equal(repository_key_unlock(&other, SPAN("first")), ERR_DENIED);
    assert_int_equal(repository_key_prepare(&other, SPAN("second"), false, COST), 0);
    assert_memory_equal(other.key, repo.key, sizeof(repo.key));

    assert_int_equal(repository_list(&repo, REPOSITORY_KEYS, &keys), 0);
    assert_int_equal(keys.count, 1);
    assert_int_equal(repository_remove(&repo, REPOSITORY_KEYS, keys.names[0].name), 0);
    assert_int_equal(repository_key_unlock(&other, SPAN("second")), ERR_NOT_FOUND);
    assert_int_equal(repository_key_prepare(&repo, SPAN("second"), true, COST), 0);
    assert_int_equal(repository_key_unlock(&other, SPAN("second")), 0);
    assert_int_equal(verify_all(), 1);
}

static void retention_may_stop_after_any_deletion(void **unused)
{
    int rc = ERR_CLOSED, rounds = 0;
    (void)unused;
    for (uint8_t day = 1; day <= 5; day++)
        add_backup(day);
    for (; rc == ERR_CLOSED; rounds++) {
        changes_left = 1;
        rc = prune(2);
        assert_true(verify_all() >= 2);
    }
    assert_int_equal(rc, 0);
    assert_int_equal(rounds, 9); /* three summaries, indexes and files */
    assert_int_equal(verify_all(), 2);
    assert_int_equal(count_files("database/00"), 3);
}

static void an_unreadable_index_protects_all_objects(void **unused)
{
    const struct repository_object index = {.id = {1, 3}};
    (void)unused;
    for (uint8_t day = 1; day <= 3; day++)
        add_backup(day);
    assert_int_equal(repository_set_aside(&repo, &index), 0);
    assert_int_equal(prune(2), ERR_NOT_FOUND);
    assert_int_equal(count_files("database/00"), 4);
}

static void which_backups_stay(void **unused)
{
    static const struct {
        const char *name;
        const char *backups; /* for days 1, 2, ...: g good, w warning, d damaged */
        uint32_t count, since_day;
        const char *latest, *kept;
    } rows[] = {
        {"by count", "gggg", 2, 99, "", "--KK"},
        {"by age", "gggg", 1, 1, "", "-KKK"},
        {"damaged ones do not count", "gdgdd", 1, 99, "", "--KKK"},
        {"the last complete one", "ggwww", 2, 99, "", "-K-KK"},
        {"the clock was set back", "ggg", 1, 99, "a", "K-K"},
    };
    static char text[] = "x", names[][2] = {"a", "b", "c", "d", "e"};
    (void)unused;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        Admin__BackupSummary all[5], *pointers[5];
        const struct repository_catalog catalog = {.backups = pointers,
                                                   .count = strlen(rows[i].backups)};
        const struct repository_prune_policy policy = {.count = rows[i].count,
                                                       .since_us = rows[i].since_day * DAY_US,
                                                       .latest = rows[i].latest};
        for (size_t k = 0; k < catalog.count; k++) {
            admin__backup_summary__init(&all[k]);
            pointers[k] = &all[k];
            all[k].name = names[k];
            all[k].taken_us = (k + 1) * DAY_US;
            all[k].warning = rows[i].backups[k] == 'w' ? text : all[k].warning;
            all[k].error = rows[i].backups[k] == 'd' ? text : all[k].error;
        }
        for (size_t k = 0; k < catalog.count; k++)
            if (repository_prune_keeps(&catalog, k, &policy) != (rows[i].kept[k] == 'K'))
                fail_msg("%s: day %zu", rows[i].name, k + 1);
    }
}

#define WITH_REPOSITORY(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        WITH_REPOSITORY(files_have_the_predicted_size_and_only_their_own_name),
        WITH_REPOSITORY(only_the_keys_holder_changes_the_passphrase),
        WITH_REPOSITORY(retention_may_stop_after_any_deletion),
        WITH_REPOSITORY(an_unreadable_index_protects_all_objects),
        cmocka_unit_test(which_backups_stay),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
