/* SPDX-License-Identifier: Apache-2.0 */
/* The file store: files are written atomically, ids are unique, damage is found, and expired
 * files are removed. */
#include "tests/support/unit.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/util/err.h"
#include "cluster/transfer/file_label.h"
#include "cluster/transfer/file_mark.h"
#include "cluster/transfer/file_scrub.h"
#include "cluster/transfer/file_store.h"
#include "cluster/transfer/file_sweep.h"
#include "tests/support/tempdir.h"

#define ID    "ab23456789abcdef0123456789abcdef"
#define OTHER "cd23456789abcdef0123456789abcdef"

static const struct file_store_label label = {5, 1000, 7, "text/plain", false, 0};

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
    assert_true(read.size == 5 && file_store_is_same(&read, &label) && read.has_checksum);
    assert_string_equal(read.type, label.type);
    assert_int_equal(read.checksum, 0x9a71bb4c); /* CRC-32C of "hello" */
    assert_int_equal(file_store_read(dir.path, SPAN(ID), fd, 1, bytes, sizeof(bytes)), 4);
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
    file_mark_clear(dir.path, FILE_MARK_DAMAGED, SPAN(ID));
    assert_int_equal(put(&dir, SPAN(ID), &label), 0);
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
        file_sweep_run(dir.path,
                       &(struct file_sweep_expiry){.before_us = 0, .drafts_before_us = 0}),
        0);
    assert_int_equal(
        file_sweep_run(dir.path,
                       &(struct file_sweep_expiry){.before_us = 1000, .drafts_before_us = 0}),
        0);
    assert_int_equal(
        file_sweep_run(dir.path,
                       &(struct file_sweep_expiry){.before_us = 1001, .drafts_before_us = 0}),
        1);
    assert_int_equal(put(&dir, SPAN(OTHER), &label), ERR_EXISTS);
    assert_int_equal(file_store_create(dir.path, SPAN(ID), &label, &draft), 0);
    (void)close(draft.fd); /* as after a crash */
    assert_int_equal(
        file_sweep_run(dir.path, &(struct file_sweep_expiry){.before_us = 0,
                                                             .drafts_before_us = UINT64_MAX}),
        0);
    assert_int_equal(put(&dir, SPAN(ID), &label), 0);
    tempdir_remove(&dir);
}

enum { LARGE_SIZE = 9 * FILE_STORE_BLOCK_SIZE + 5 };

static void flip(const struct tempdir *dir, const char *name, off_t offset)
{
    char path[200], byte = 0;
    (void)snprintf(path, sizeof(path), "%s/uploads/%s", dir->path, name);
    const int fd = open(path, O_RDWR | O_CLOEXEC);
    assert_int_equal(pread(fd, &byte, 1, offset), 1);
    byte ^= 2;
    assert_int_equal(pwrite(fd, &byte, 1, offset), 1);
    (void)close(fd);
}

/* Zeros, but for the first byte. */
static int put_large(const struct tempdir *dir, bool is_copy, char first)
{
    const struct file_store_label large = {.size = LARGE_SIZE, .created_us = 1000};
    struct file_store_draft draft = {0};
    assert_int_equal((is_copy ? file_store_create_copy : file_store_create)(dir->path, SPAN(ID),
                                                                            &large, &draft),
                     0);
    assert_int_equal(file_store_write(&draft, 0, span_of(&first, 1)), 0);
    assert_int_equal(file_store_write(&draft, LARGE_SIZE - 1, span_of("", 1)), 0);
    return file_store_finish(&draft);
}

static long read_at(const struct tempdir *dir, uint64_t offset)
{
    struct file_store_label read;
    char bytes[4];
    int fd = -1;
    long rc = file_store_open(dir->path, SPAN(ID), &read, &fd);
    if (rc < 0)
        return rc;
    rc = file_store_read(dir->path, SPAN(ID), fd, offset, bytes, sizeof(bytes));
    (void)close(fd);
    return rc;
}

static size_t count_marked(const struct tempdir *dir, enum file_mark mark)
{
    struct strbuf ids = {0};
    const size_t count = file_mark_list(dir->path, mark, &ids);
    strbuf_done(&ids);
    return count;
}

static void every_flipped_bit_of_a_label_is_found(void **state)
{
    struct file_store_label full = {5, 1000, 7, "", true, 0}, read;
    struct strbuf bytes = {0}, plain = {0};
    (void)state;
    memset(full.type, 'x', sizeof(full.type) - 1);
    file_label_write(&full, &bytes);
    assert_int_equal(bytes.size, FILE_STORE_LABEL_SIZE);
    for (size_t bit = 0; bit < bytes.size * 8; bit++) {
        ((uint8_t *)bytes.data)[bit / 8] ^= (uint8_t)(1U << bit % 8);
        assert_int_equal(file_label_read(strbuf_span(&bytes), &read), ERR_CORRUPT);
        ((uint8_t *)bytes.data)[bit / 8] ^= (uint8_t)(1U << bit % 8);
    }
    assert_int_equal(file_label_read(strbuf_span(&bytes), &read), 0);
    assert_true(read.has_checksum);
    full.has_checksum = false;
    file_label_write(&full, &plain);
    assert_memory_equal(plain.data, bytes.data,
                        33 + sizeof(full.type) - 1); /* what 0.3.0 reads */
    assert_int_equal(file_label_read(strbuf_span(&plain), &read), 0);
    assert_false(read.has_checksum);
    strbuf_done(&bytes);
    strbuf_done(&plain);
}

static void a_damaged_file_stays_until_an_intact_copy_replaces_it(void **state)
{
    struct tempdir dir;
    (void)state;
    tempdir_make(&dir);
    assert_int_equal(put_large(&dir, false, 'a'), 0);
    flip(&dir, "ab/" ID ".sums", 5); /* only a cache */
    assert_int_equal(read_at(&dir, FILE_STORE_BLOCK_SIZE), 4);
    flip(&dir, "ab/" ID, FILE_STORE_LABEL_SIZE + 3 * FILE_STORE_BLOCK_SIZE);
    assert_int_equal(read_at(&dir, FILE_STORE_BLOCK_SIZE), 4); /* reads one block */
    assert_int_equal(read_at(&dir, LARGE_SIZE - 2), 2);
    assert_int_equal(read_at(&dir, 3 * FILE_STORE_BLOCK_SIZE - 2), ERR_CORRUPT);
    assert_int_equal(read_at(&dir, 0), ERR_CORRUPT);
    assert_false(file_store_reinstate(dir.path, SPAN(ID)));
    assert_int_equal(put(&dir, SPAN(ID), &label), ERR_EXISTS);
    assert_int_equal(put_large(&dir, true, 'b'), ERR_CORRUPT);
    assert_int_equal(count_marked(&dir, FILE_MARK_DAMAGED), 1);
    assert_int_equal(put_large(&dir, true, 'a'), 0);
    assert_int_equal(count_marked(&dir, FILE_MARK_DAMAGED), 0);
    assert_int_equal(count_marked(&dir, FILE_MARK_UNCHECKED), 0);
    assert_int_equal(read_at(&dir, (uint64_t)3 * FILE_STORE_BLOCK_SIZE), 4);
    tempdir_remove(&dir);
}

static void the_scrub_resumes_and_finds_damage(void **state)
{
    struct tempdir dir;
    struct file_scrub scrub;
    (void)state;
    tempdir_make(&dir);
    assert_int_equal(put_large(&dir, false, 'a'), 0);
    assert_int_equal(put(&dir, SPAN(OTHER), &label), 0);
    flip(&dir, "ab/" ID, LARGE_SIZE);
    file_scrub_init(&scrub, dir.path);
    file_scrub_start(&scrub);
    assert_int_equal(file_scrub_step(&scrub), 2 << 20);
    file_scrub_done(&scrub);
    file_scrub_init(&scrub, dir.path);
    while (scrub.is_running)
        (void)file_scrub_step(&scrub);
    assert_int_equal(scrub.verified_size, LARGE_SIZE + 5);
    assert_int_equal(count_marked(&dir, FILE_MARK_DAMAGED), 1);
    file_scrub_done(&scrub);
    flip(&dir, "damaged/" ID, LARGE_SIZE); /* as after a read error that has passed */
    assert_true(file_store_reinstate(dir.path, SPAN(ID)));
    assert_int_equal(read_at(&dir, LARGE_SIZE - 300), 4);
    tempdir_remove(&dir);
}

static void an_unverified_label_expires_nothing_early(void **state)
{
    struct tempdir dir;
    (void)state;
    tempdir_make(&dir);
    assert_int_equal(put_large(&dir, true, 'a'), 0);
    assert_int_equal(count_marked(&dir, FILE_MARK_UNCHECKED), 1);
    assert_int_equal(put(&dir, SPAN(OTHER), &label), 0);
    flip(&dir, "cd/" OTHER, 22); /* created_us becomes 488 */
    assert_int_equal(file_sweep_run(dir.path, &(struct file_sweep_expiry){.before_us = 2000}),
                     0);
    assert_int_equal(
        file_sweep_run(dir.path, &(struct file_sweep_expiry){.before_us = UINT64_MAX}), 2);
    tempdir_remove(&dir);
}

static void a_draft_left_by_a_crash_is_replaced(void **state)
{
    struct tempdir dir;
    struct file_store_draft draft = {0};
    (void)state;
    tempdir_make(&dir);
    assert_int_equal(file_store_create(dir.path, SPAN(ID), &label, &draft), 0);
    (void)close(draft.fd);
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
        cmocka_unit_test(every_flipped_bit_of_a_label_is_found),
        cmocka_unit_test(a_damaged_file_stays_until_an_intact_copy_replaces_it),
        cmocka_unit_test(the_scrub_resumes_and_finds_damage),
        cmocka_unit_test(an_unverified_label_expires_nothing_early),
        cmocka_unit_test(a_draft_left_by_a_crash_is_replaced),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
