/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <unistd.h>

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "replication/snapshot/backup_copy.h"
#include "replication/snapshot/checkpoint_receive.h"
#include "tests/support/checkpointworld.h"

static void a_copy_opens_and_leaves_nothing(void **state)
{
    CLEANUP(strbuf_done) struct strbuf bytes = {0}, path = {0};
    struct checkpointworld w;
    struct backup_copy copy = {0};
    uint32_t file = 0, crc = 0;
    uint64_t offset = 0;
    (void)state;

    checkpointworld_open(&w, 5, "x", false);
    assert_int_equal(backup_copy_open(&copy, w.dir.path, strbuf_span(&w.manifest), 1), 0);
    while (!copy.db && checkpoint_receive_next(copy.arrival, &file, &offset)) {
        assert_int_equal(checkpointworld_read(&w, file, offset, &bytes, &crc), 0);
        assert_int_equal(backup_copy_add(&copy, strbuf_span(&bytes)), 0);
    }
    assert_int_equal(statedb_index(copy.db), 5);
    assert_int_equal(backup_copy_add(&copy, SPAN("more")), ERR_PROTOCOL);
    strbuf_add_text(&path, copy.path.data);
    backup_copy_close(&copy);
    assert_int_not_equal(access(path.data, F_OK), 0);
    checkpointworld_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_copy_opens_and_leaves_nothing)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
