/* SPDX-License-Identifier: Apache-2.0 */
/* A config_watch on a real replica: what fires a waiting timer, and what does not. */
#include "tests/support/unit.h"

#include <poll.h>

#include "base/event/loop.h"
#include "base/sys/failed_read.h"
#include "base/sys/monoclock.h"
#include "replication/commit_send.h"
#include "replication/config_watch.h"
#include "replication/raft/command.h"
#include "replication/replica.h"
#include "replication/state/statedb_memo.h"
#include "tests/support/tempdir.h"

static struct tempdir dir;
static struct replica *replica;
static struct loop *loop;
static struct config_watch *watch;

struct work {
    struct wheel_timer timer;
    unsigned count;
};

static void work_fired(struct wheel_timer *timer, void *arg)
{
    (void)timer;
    ((struct work *)arg)->count++;
}

static void work_await(struct work *w, uint64_t within_ms)
{
    *w = (struct work){.timer = {.expired = work_fired, .arg = w}};
    config_watch_await(watch, &w->timer, within_ms);
}

#define UNTIL(condition)                                                                       \
    for (const uint64_t end_ms = monoclock_ms() + 20000; !(condition); turn())                 \
    assert_true(monoclock_ms() < end_ms)

static void turn(void)
{
    (void)poll(NULL, 0, 1);
    (void)uv_run(loop_uv(loop), UV_RUN_NOWAIT);
}

static void committed(int rc, const Store__Result *result, void *arg)
{
    assert_int_equal(rc, 0);
    assert_int_equal(result->outcome, STORE__RESULT__OUTCOME__DONE);
    *(bool *)arg = true;
}

static void commit(const Store__Command *command)
{
    static bool is_done;

    is_done = false;
    commit_send(replica, loop, command, committed, &is_done);
    UNTIL(is_done);
}

static void store_failed(int rc, const char *why, void *arg)
{
    (void)arg;
    fail_msg("%d: %s", rc, why);
}

static bool is_ready(void)
{
    struct replica_status status;
    replica_status(replica, &status);
    return status.is_ready;
}

static int open_world(void **state)
{
    static const struct replica_events events = {.failed = store_failed};
    const struct replica_config config = {.data_dir = dir.path,
                                          .node_name = "n1",
                                          .node_id = 1,
                                          .may_create = true,
                                          .is_founder = true,
                                          .seed = 7,
                                          .free_space_min = 1 << 20};
    Store__ClusterInit init = STORE__CLUSTER_INIT__INIT;
    Store__UserPut put = STORE__USER_PUT__INIT;
    struct strbuf why = {0};
    (void)state;

    tempdir_make(&dir);
    assert_int_equal(loop_new("test", 16, &loop), 0);
    assert_int_equal(replica_open(&config, &events, &replica, &why), 0);
    UNTIL(is_ready());
    init.cluster_id = (ProtobufCBinaryData){16, (uint8_t *)"0123456789abcdef"};
    init.domain = (char *)"d.example";
    init.node_id = 1;
    init.node_name = (char *)"n1";
    commit(STORE_COMMAND(CLUSTER_INIT, cluster_init, &init));
    put.user = (char *)"bob@d.example";
    commit(STORE_COMMAND(USER_PUT, user_put, &put));
    watch = config_watch_open(replica, loop, CONFIG_WATCH_CLUSTER);
    return 0;
}

static int close_world(void **state)
{
    (void)state;
    config_watch_close(watch);
    replica_free(replica);
    loop_stop(loop);
    loop_run(loop);
    loop_free(loop);
    tempdir_remove(&dir);
    return 0;
}

static void each_setting_fires_all_but_a_cancelled_timer(void **state)
{
    static struct work waiting, cancelled;
    (void)state;
    for (int round = 0; round < 3; round++) { /* the later ones fall into the pause */
        work_await(&cancelled, CONFIG_WATCH_FOREVER);
        work_await(&waiting, CONFIG_WATCH_FOREVER);
        wheel_cancel(loop_wheel(loop), &cancelled.timer);
        Store__SettingSet set = STORE__SETTING_SET__INIT;
        set.name = (char *)"archive.days";
        set.value = (char *)(round % 2 ? "30" : "60");
        commit(STORE_COMMAND(SETTING_SET, setting_set, &set));
        UNTIL(waiting.count == 1);
        assert_int_equal(cancelled.count, 0);
        assert_false(wheel_is_set(&cancelled.timer));
    }
}

static void a_change_of_health_fires(void **state)
{
    static struct work w;
    (void)state;
    work_await(&w, CONFIG_WATCH_FOREVER);
    replica_status_set_health(replica, &(struct impairment_verdict){.is_stalled = true});
    UNTIL(w.count == 1);
}

static void a_due_time_or_a_failed_read_fires_without_a_change(void **state)
{
    static struct work due, failed;
    (void)state;
    work_await(&due, config_watch_until_ms(monoclock_wall_us() + 20000));
    failed_read_note();
    work_await(&failed, CONFIG_WATCH_FOREVER);
    failed_read_clear();
    UNTIL(due.count == 1 && failed.count == 1);
    assert_int_equal(config_watch_until_ms(monoclock_wall_us() - 1), 0);
}

static void chat_is_no_change(void **state)
{
    Store__MessagePut put = STORE__MESSAGE_PUT__INIT;
    (void)state;
    put.from = (char *)"bob@d.example/a";
    put.to = (char *)"bob@d.example/b";
    put.class_ = STORE__MESSAGE_CLASS__KEEP;
    put.body = (ProtobufCBinaryData){15, (uint8_t *)"<body>hi</body>"};
    const uint64_t version = statedb_memo_config_version(replica_view(replica));
    commit(STORE_COMMAND(MESSAGE_PUT, message_put, &put));
    assert_int_equal(statedb_memo_config_version(replica_view(replica)), version);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(each_setting_fires_all_but_a_cancelled_timer,
                                        open_world, close_world),
        cmocka_unit_test_setup_teardown(a_change_of_health_fires, open_world, close_world),
        cmocka_unit_test_setup_teardown(a_due_time_or_a_failed_read_fires_without_a_change,
                                        open_world, close_world),
        cmocka_unit_test_setup_teardown(chat_is_no_change, open_world, close_world),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
