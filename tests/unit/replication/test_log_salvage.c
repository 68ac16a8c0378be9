/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <glob.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/sys/dir_tree.h"
#include "base/util/cleanup.h"
#include "replication/log/log_mark.h"
#include "replication/log/raftdb.h"
#include "replication/log_salvage.h"
#include "replication/raft/consensus.h"
#include "replication/state/statedb.h"
#include "replication/state/statedb_flush.h"

/* The state has entry 1, and the log entries 1 to 3, each from a write of its own. */
static void write_store(struct raftdb_config log, struct strbuf *why)
{
    struct statedb *state = NULL;
    struct raftdb *db = NULL;
    assert_int_equal(statedb_open("statedb", true, &state, why), 0);
    assert_int_equal(statedb_batch_commit(statedb_batch_begin(state), 1, 1), 0);
    assert_int_equal(statedb_flush_all(state), 0);
    statedb_close(state);
    log.may_create = true;
    assert_int_equal(raftdb_open(&log, &db, why), 0);
    assert_int_equal(raftdb_found(db, 1, SPAN("members")), 0);
    for (uint64_t index = 2; index <= 3; index++) {
        raftdb_batch_put(db, index,
                         &(struct log_record){
                             .term = 1, .type = CONSENSUS_COMMAND, .payload = SPAN("entry")});
        assert_int_equal(raftdb_batch_commit(db), 0);
    }
    assert_int_equal(log_mark_reset(db, false), 0);
    raftdb_close(db);
}

static void a_truncated_log_is_noticed_and_its_rest_is_kept(void **state)
{
    (void)state;
    CLEANUP(strbuf_done) struct strbuf why = {0};
    const struct raftdb_config log = {.path = "raftdb", .node_id = 1, .node_name = "n1"};
    const struct raftdb_config draft = {.path = "draft", .node_id = 1, .node_name = "n1"};
    char dir[] = "/tmp/presenced-salvage-XXXXXX";
    struct stat file;
    glob_t found;
    assert_non_null(mkdtemp(dir));
    assert_int_equal(chdir(dir), 0);
    write_store(log, &why);
    assert_int_equal(glob("raftdb/*.log", 0, NULL, &found), 0);
    assert_int_equal(stat(found.gl_pathv[0], &file), 0);
    assert_int_equal(truncate(found.gl_pathv[0], file.st_size - 1), 0);
    globfree(&found);
    assert_true(log_salvage_is_needed(&log, "."));

    for (int has_members = 0; has_members <= 1; has_members++) {
        struct log_salvage_report report = {.has_members = has_members};
        assert_int_equal(log_salvage_write(&log, ".", draft.path, &report, &why), 0);
        assert_int_equal(report.last_index, 2);
        assert_int_equal(log_salvage_is_needed(&draft, "."), has_members);
    }
    assert_int_equal(dir_tree_remove(dir), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_truncated_log_is_noticed_and_its_rest_is_kept),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
