/* SPDX-License-Identifier: Apache-2.0 */
/* Logs of a few records, written by hand, with damage where a crash leaves it and where only a
 * disk can. */
#include "tests/support/unit.h"

#include <endian.h>
#include <stdio.h>
#include <string.h>

#include "base/util/err.h"
#include "replication/log/crc32c.h"
#include "replication/log/walcheck.h"
#include "tests/support/tempdir.h"

/* A letter a record: f(ull), b(egin), m(iddle), e(nd); in capitals: damaged. '0': zeros, '-': a
 * write of nothing, '|': the next file. */
struct wal_case {
    const char *name, *records;
    bool is_refused;
};

static const struct wal_case cases[] = {
    {"nothing there", "", false},
    {"whole", "ffbmef", false},
    {"last write torn", "ffF", false},
    {"last write torn at its begin", "ffBme", false},
    {"last write torn in the middle", "ffbMe", false},
    {"zeros behind the end", "ff00", false},
    {"a write behind a damaged one", "fFf", true},
    {"a long write behind a damaged one", "fFbe", true},
    {"a write behind a damaged long one", "fbMef", true},
    {"a write behind zeros", "f0f", true},
    {"a write in the next file", "fF|f", true},
    {"two whole files", "fbe|ff", false},
    {"a start after a torn write", "ffF|-ff", false},
    {"a start after a torn write, itself torn", "ffF|-fF", false},
    {"a damaged write after that start", "ffF|-fFf", true},
    {"a write of nothing that begins no file", "ffF-f", true},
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
    assert_int_equal(walcheck_directory(dir.path, &why), c->is_refused ? ERR_CORRUPT : 0);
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
                                       .initial_state = (void *)(uintptr_t)&cases[i]};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
