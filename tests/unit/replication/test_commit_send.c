/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/event/loop.h"
#include "base/sys/failed_read.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "replication/commit_send.h"
#include "replication/raft/command.h"
#include "replication/raft/level_past.h"
#include "replication/read/read_node.h"
#include "replication/replica.h"
#include "tests/support/failing_reads.h"
#include "tests/support/tempdir.h"

static struct tempdir dir;
static struct replica *replica;
static struct loop *home;

struct answer {
    unsigned count;
    int rc;
    bool has_result;
};

static void store_failed(int rc, const char *why, void *arg)
{
    (void)arg;
    fail_msg("%s: %s", err_name(rc), why);
}

static void answered(int rc, const Store__Result *result, void *arg)
{
    struct answer *a = arg;
    *a = (struct answer){a->count + 1, rc, result != NULL};
    loop_stop(home);
}

/* Sends a command, and runs a new loop until it has stopped. */
static struct answer send_command(bool is_loop_stopped)
{
    struct answer a = {0};
    Store__Progress progress = STORE__PROGRESS__INIT;
    assert_int_equal(loop_new("test", 16, &home), 0);
    if (is_loop_stopped)
        loop_stop(home);
    commit_send(replica, home, STORE_COMMAND(PROGRESS, progress, &progress), answered, &a);
    assert_int_equal(a.count, 0);
    loop_run(home);
    return a;
}

static int set_up(void **state)
{
    static const struct replica_events events = {.failed = store_failed};
    CLEANUP(strbuf_done) struct strbuf why = {0};
    tempdir_make(&dir);
    const struct replica_config config = {
        .data_dir = dir.path, .node_name = "n1", .node_id = 1, .may_create = true, .seed = 1};
    assert_int_equal(replica_open(&config, &events, &replica, &why), 0);
    if (!*state)
        replica_found(replica);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    replica_free(replica);
    loop_free(STEAL(home));
    tempdir_remove(&dir);
    return 0;
}

static void a_committed_command_has_a_result(void **state)
{
    (void)state;
    const struct answer a = send_command(false);
    assert_true(a.count == 1 && a.rc == 0 && a.has_result);
}

static void a_refusal_is_reported_after_the_call(void **state)
{
    (void)state;
    replica_close(replica);
    const struct answer a = send_command(false);
    assert_true(a.count == 1 && a.rc == ERR_CLOSED && !a.has_result);
}

/* The sanitizer also checks that the proposal is freed. */
static void a_stopped_loop_gets_no_answer(void **state)
{
    (void)state;
    replica_close(replica);
    assert_int_equal(send_command(true).count, 0);
}

/* Without a leader, the replica itself refuses only after seconds. */
static void a_time_limit_gives_one_answer(void **state)
{
    Store__Progress progress = STORE__PROGRESS__INIT;
    struct answer a = {0};
    const bool has_leader = *state == NULL;
    assert_int_equal(loop_new("test", 16, &home), 0);
    commit_send_within(replica, home, STORE_COMMAND(PROGRESS, progress, &progress),
                       has_leader ? 600000 : 1, answered, &a);
    loop_run(home);
    assert_int_equal(a.count, 1);
    assert_int_equal(a.rc, has_leader ? 0 : ERR_UNKNOWN);
}

static void nothing_is_proposed_after_a_failed_read(void **state)
{
    (void)state;
    FAILING_READS_EACH (nth) {
        const uint64_t mark = failed_read_mark();
        (void)read_node_has_level(replica_view(replica), LEVEL_OBJECTS);
        const int want = failed_read_since(mark) ? ERR_STORAGE : 0;
        loop_free(STEAL(home));
        const struct answer a = send_command(false);
        assert_true(a.count == 1 && a.rc == want && a.has_result == (want == 0));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_committed_command_has_a_result, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_refusal_is_reported_after_the_call, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(nothing_is_proposed_after_a_failed_read, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_stopped_loop_gets_no_answer, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_time_limit_gives_one_answer, set_up, tear_down),
        cmocka_unit_test_prestate_setup_teardown(a_time_limit_gives_one_answer, set_up,
                                                 tear_down, UNCONST("without a leader")),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
