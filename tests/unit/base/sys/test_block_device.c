/* SPDX-License-Identifier: Apache-2.0 */
/* Whether a device is encrypted, by a tree in the form of sysfs. */
#include "tests/support/unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "base/sys/block_device.h"
#include "base/util/cleanup.h"
#include "base/util/strbuf.h"
#include "tests/support/tempdir.h"

static void add_file(const char *root, const char *name, const char *text)
{
    CLEANUP(strbuf_done) struct strbuf path = {0};

    strbuf_printf(&path, "%s/dev/block/%s", root, name);
    for (char *slash = path.data; (slash = strchr(slash + 1, '/'));) {
        *slash = '\0';
        (void)mkdir(path.data, 0700);
        *slash = '/';
    }
    FILE *file = fopen(path.data, "we");
    assert_non_null(file);
    assert_true(fputs(text, file) >= 0 && fclose(file) == 0);
}

static void every_part_must_be_encrypted(void **state)
{
    static const enum block_device_encryption expected[] = {
        BLOCK_DEVICE_UNKNOWN,   BLOCK_DEVICE_PLAIN, BLOCK_DEVICE_ENCRYPTED,
        BLOCK_DEVICE_ENCRYPTED, BLOCK_DEVICE_PLAIN, BLOCK_DEVICE_PLAIN};
    CLEANUP(tempdir_remove) struct tempdir folder;
    const char *root = folder.path;
    (void)state;

    tempdir_make(&folder);
    add_file(root, "8:1/size", "100");
    add_file(root, "8:2/dm/uuid", "CRYPT-LUKS2-1234-data\n");
    add_file(root, "8:3/dm/uuid", "LVM-1234\n");
    add_file(root, "8:3/slaves/dm-0/dm/uuid", "CRYPT-PLAIN-data\n");
    add_file(root, "8:4/slaves/dm-0/dm/uuid", "CRYPT-LUKS2-1234-data\n");
    add_file(root, "8:4/slaves/sdb/size", "100");
    add_file(root, "8:5/dm/uuid", "CRYPT-VERITY-1234-data\n");
    for (unsigned i = 0; i < COUNT_OF(expected); i++)
        assert_int_equal(block_device_encryption(root, makedev(8, i)), expected[i]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(every_part_must_be_encrypted)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
