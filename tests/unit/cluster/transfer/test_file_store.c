/* SPDX-License-Identifier: Apache-2.0 */
/* The file store: files are written atomically, ids are unique, and expired files are
 * removed. */
#include "tests/support/unit.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/util/err.h"
#include "cluster/transfer/file_store.h"
#include "tests/support/tempdir.h"

#define ID    "ab23456789abcdef0123456789abcdef"
#define OTHER "cd23456789abcdef0123456789abcdef"

static const struct file_store_label label = {5, 1000, 7, "text/plain"};

static int put(const struct tempdir *dir, struct span id, const struct file_store_label *what)
{
    struct file_store_draft draft = {0};
    int rc = file_store_create(dir->path, id, what, &draft);
    if (rc == 0)
        rc = file_store_write(&draft, 2, SPAN("llo"));
    if (rc == 0)
        rc = file_store_write(&draft, 0, SPAN("he"));
    return rc < 0 ? rc : file_store_finish(&draft);
}

static void a_file_reads_back(void **state)
{
    struct tempdir dir;
    struct file_store_label read = {0};
    char bytes[8] = "";
    int fd = -1;
    (void)state;
    tempdir_make(&dir);
    assert_int_equal(file_store_open(dir.path, SPAN(ID), &read, &fd), ERR_NOT_FOUND);
    assert_int_equal(put(&dir, SPAN(ID), &label), 0);
    assert_int_equal(put(&dir, SPAN(ID), &label), ERR_EXISTS);
    assert_int_equal(file_store_open(dir.path, SPAN(ID), &read, &fd), 0);
    assert_memory_equal(&read, &label, sizeof(label));
    assert_int_equal(file_store_read(fd, 1, bytes, sizeof(bytes)), 4);
    assert_string_equal(bytes, "ello");
    (void)close(fd);
    file_store_remove(dir.path, SPAN(ID));
    assert_int_equal(file_store_open(dir.path, SPAN(ID), &read, &fd), ERR_NOT_FOUND);
    tempdir_remove(&dir);
}

static void a_draft_reserves_its_id_and_leaves_nothing(void **state)
{
    struct tempdir dir;
    struct file_store_draft draft = {0}, other = {0};
    struct file_store_label read;
    int fd = -1;
    (void)state;
    tempdir_make(&dir);
    assert_int_equal(file_store_create(dir.path, SPAN(ID), &label, &draft), 0);
    assert_int_equal(file_store_create(dir.path, SPAN(ID), &label, &other), ERR_EXISTS);
    file_store_drop(&other);
    assert_int_equal(file_store_open(dir.path, SPAN(ID), &read, &fd), ERR_NOT_FOUND);
    file_store_drop(&draft);
    assert_int_equal(put(&dir, SPAN(ID), &label), 0);
    tempdir_remove(&dir);
}

static void invalid_ids_are_refused(void **state)
{
    static const char *const wrong[] = {"", "../../../../../../../etc/passwd",
                                        "AB23456789ABCDEF0123456789ABCDEF", ID "0"};
    struct file_store_draft draft = {0};
    (void)state;
    for (size_t i = 0; i < COUNT_OF(wrong); i++)
        assert_int_equal(file_store_create("/tmp", span_text(wrong[i]), &label, &draft),
                         ERR_INVALID);
}

static void truncated_files_are_detected(void **state)
{
    struct tempdir dir;
    struct file_store_label read;
    char path[200];
    int fd = -1;
    (void)state;
    tempdir_make(&dir);
    assert_int_equal(put(&dir, SPAN(ID), &label), 0);
    (void)snprintf(path, sizeof(path), "%s/uploads/ab/" ID, dir.path);
    assert_int_equal(truncate(path, FILE_STORE_LABEL_SIZE + 4), 0);
    assert_int_equal(file_store_open(dir.path, SPAN(ID), &read, &fd), ERR_CORRUPT);
    assert_int_equal(truncate(path, 3), 0);
    assert_int_equal(file_store_open(dir.path, SPAN(ID), &read, &fd), ERR_CORRUPT);
    tempdir_remove(&dir);
}

static void expired_files_are_removed(void **state)
{
    struct tempdir dir;
    struct file_store_draft draft = {0};
    struct file_store_label young = label;
    (void)state;
    young.created_us = 2000;
    tempdir_make(&dir);
    assert_int_equal(put(&dir, SPAN(ID), &label), 0);
    assert_int_equal(put(&dir, SPAN(OTHER), &young), 0);
    assert_int_equal(
        file_store_sweep(dir.path,
                         &(struct file_store_expiry){.before_us = 0, .drafts_before_us = 0}),
        0);
    assert_int_equal(
        file_store_sweep(dir.path,
                         &(struct file_store_expiry){.before_us = 1000, .drafts_before_us = 0}),
        0);
    assert_int_equal(
        file_store_sweep(dir.path,
                         &(struct file_store_expiry){.before_us = 1001, .drafts_before_us = 0}),
        1);
    assert_int_equal(put(&dir, SPAN(OTHER), &label), ERR_EXISTS);
    assert_int_equal(file_store_create(dir.path, SPAN(ID), &label, &draft), 0);
    (void)close(draft.fd); /* as after a crash */
    assert_int_equal(
        file_store_sweep(dir.path, &(struct file_store_expiry){.before_us = 0,
                                                               .drafts_before_us = UINT64_MAX}),
        0);
    assert_int_equal(put(&dir, SPAN(ID), &label), 0);
    tempdir_remove(&dir);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_file_reads_back),
        cmocka_unit_test(a_draft_reserves_its_id_and_leaves_nothing),
        cmocka_unit_test(invalid_ids_are_refused),
        cmocka_unit_test(truncated_files_are_detected),
        cmocka_unit_test(expired_files_are_removed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
