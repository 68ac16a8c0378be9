/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <sys/wait.h>
#include <unistd.h>

#include "base/util/err.h"
#include "replication/log/raftdb_error.h"
#include "tests/support/tempdir.h"

#define UNREADABLE(file) "IO error: While pread offset 0 len 9: /d/" file ": Input/output error"

/* A new process meets the error twice. */
static void assert_result(char *directory, const char *text, int rc)
{
    int status = 0;
    const pid_t child = fork();
    if (child == 0) {
        const struct rocks r = {.path = directory, .damage = damage_new(directory)};
        const int first = raftdb_error(&r, strdup(text), NULL);
        _exit(first != rc || raftdb_error(&r, strdup(text), NULL) != rc);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
}

static void a_read_error_is_damage_when_the_next_start_meets_it_too(void **state)
{
    struct tempdir dir;
    (void)state;
    tempdir_make(&dir);
    assert_result(dir.path, UNREADABLE("000003.sst"), ERR_STORAGE);
    assert_result(dir.path, UNREADABLE("000004.sst"), ERR_STORAGE);
    assert_result(dir.path, UNREADABLE("000004.sst"), ERR_CORRUPT);
    assert_result(dir.path, "Corruption: block checksum mismatch in /d/000005.sst",
                  ERR_CORRUPT);
    tempdir_remove(&dir);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_read_error_is_damage_when_the_next_start_meets_it_too)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
