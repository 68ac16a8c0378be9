/* SPDX-License-Identifier: Apache-2.0 */
/* Small synthetic write-ahead logs, with damage that a crash can cause (accepted) and damage
 * that only a disk fault can cause (refused). */
#include "tests/support/unit.h"

#include <endian.h>
#include <stdio.h>
#include <string.h>

#include "base/util/err.h"
#include "replication/log/crc32c.h"
#include "replication/log/wal_check.h"
#include "tests/support/tempdir.h"

/* One letter per record: f(ull), b(egin), m(iddle), e(nd); upper case: damaged. '0': zeros,
 * '-': an empty write, '|': the next file. */
struct wal_case {
    const char *name, *records;
    bool is_refused;
};

static const struct wal_case cases[] = {
    {"no files", "", false},
    {"intact", "ffbmef", false},
    {"last write torn", "ffF", false},
    {"last write torn at its start", "ffBme", false},
    {"last write torn in the middle", "ffbMe", false},
    {"zeros after the end", "ff00", false},
    {"a write after a damaged one", "fFf", true},
    {"a long write after a damaged one", "fFbe", true},
    {"a write after a damaged long one", "fbMef", true},
    {"a write after zeros", "f0f", true},
    {"a write in the next file", "fF|f", true},
    {"two intact files", "fbe|ff", false},
    {"a restart after a torn write", "ffF|-ff", false},
    {"a restart after a torn write, torn again", "ffF|-fF", false},
    {"a damaged write after that restart", "ffF|-fFf", true},
    {"an empty write inside a file", "ffF-f", true},
};

static void wal_add(FILE *file, char letter)
{
    static const char letters[] = " fbme";
    char record[7 + 100] = "";
    const size_t size = letter == '-' ? 12 : 100;
    if (letter != '0') {
        const char *at = letter == '-' ? letters + 1 : strchr(letters, letter | 0x20);
        record[4] = (char)size;
        record[6] = (char)(at - letters);
        memset(record + 7, letter, letter == '-' ? 8 : size);
        const uint32_t crc = crc32c_add(0, span_of(record + 6, 1 + size));
        const uint32_t masked = htole32((crc >> 15 | crc << 17) + 0xa282ead8U);
        memcpy(record, &masked, sizeof(masked));
    }
    if (letter > '0' && letter < 'a')
        record[50] ^= 1;
    assert_int_equal(fwrite(record, 1, 7 + size, file), 7 + size);
}

static void wal_case_holds(void **state)
{
    const struct wal_case *c = *state;
    struct strbuf why = {0};
    struct tempdir dir;
    tempdir_make(&dir);
    FILE *file = NULL;
    for (const char *letter = c->records; *letter; letter++) {
        char path[96];
        (void)snprintf(path, sizeof(path), "%s/%06d.log", dir.path,
                       letter == c->records ? 9 : 10);
        if (!file || *letter == '|') {
            if (file)
                (void)fclose(file);
            file = fopen(path, "we");
            assert_non_null(file);
        }
        if (*letter != '|')
            wal_add(file, *letter);
    }
    if (file)
        (void)fclose(file);
    assert_int_equal(wal_check_directory(dir.path, &why), c->is_refused ? ERR_CORRUPT : 0);
    assert_int_equal(why.size > 0, c->is_refused);
    strbuf_done(&why);
    tempdir_remove(&dir);
}

int main(void)
{
    struct CMUnitTest tests[COUNT_OF(cases)];
    for (size_t i = 0; i < COUNT_OF(cases); i++)
        tests[i] = (struct CMUnitTest){.name = cases[i].name,
                                       .test_func = wal_case_holds,
                                       .initial_state = UNCONST(&cases[i])};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
