/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "replication/log/damage.h"
#include "tests/support/tempdir.h"

static const struct row {
    const char *text, *file;
    bool is_damage;
} rows[] = {
    {"Corruption: block checksum mismatch: stored = 1  in /d/7/000012.sst offset 4",
     "000012.sst", true},
    {"Corruption: checksum mismatch  The file /d/MANIFEST-000103 may be corrupted.",
     "MANIFEST-000103", true},
    {"IO error: While pread offset 0 len 9: /d/000003.sst: Input/output error", "000003.sst",
     true},
    {"IO error: While fsync: /d/000003.sst: Input/output error", "000003.sst", false},
    {"IO error: While open a file for random read: /d/000003.sst: Too many open files",
     "000003.sst", false},
    {"Corruption: /.sst /MANIFEST- /12.log /1234567890123456789012345678901234567890.sst", "",
     true},
    {"", "", false},
};

static void reads_error_texts(void **state)
{
    (void)state;
    for (const struct row *row = rows; row < rows + COUNT_OF(rows); row++)
        if (damage_is_reported(row->text) != row->is_damage ||
            !span_is(damage_file_in(row->text), row->file))
            fail_msg("%s", row->text);
}

static void the_first_file_outlasts_the_process(void **state)
{
    (void)state;
    struct tempdir dir;
    char file[DAMAGE_NAME_SIZE];
    tempdir_make(&dir);
    struct damage *d = damage_new(dir.path);
    assert_false(damage_is_found(d, file) || damage_take_earlier(d, file));
    damage_note(d, rows[0].text);
    damage_note(d, rows[2].text);
    assert_true(damage_is_found(d, file));
    assert_string_equal(file, rows[0].file);
    damage_free(d);

    d = damage_new(dir.path);
    assert_true(damage_take_earlier(d, file));
    assert_string_equal(file, rows[0].file);
    assert_false(damage_take_earlier(d, file));
    damage_free(d);
    tempdir_remove(&dir);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(reads_error_texts),
                                       cmocka_unit_test(the_first_file_outlasts_the_process)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
