/* SPDX-License-Identifier: Apache-2.0 */
/* What the admin loop proposes after a failed read, on a real replica. */
#include "tests/support/unit.h"

#include "base/event/loop.h"
#include "base/sys/failed_read.h"
#include "base/util/err.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/jobs/job_run.h"
#include "cluster/services/object/object_store.h"
#include "replication/raft/command.h"
#include "replication/read/read.h"
#include "replication/replica.h"
#include "tests/support/failing_reads.h"
#include "tests/support/tempdir.h"

static struct tempdir dir;
static struct services_context services;
static struct arena arena;
static bool does_read_fail;

static void store_failed(int rc, const char *why, void *arg)
{
    (void)arg;
    fail_msg("%s: %s", err_name(rc), why);
}

static void await_answers(void)
{
    while (services.hold_count > 0)
        (void)uv_run(loop_uv(services.loop), UV_RUN_NOWAIT);
}

static void answered(int rc, const Store__Result *result, void *arg)
{
    *(int *)arg = rc < 0 ? rc : (int)result->outcome;
}

static int propose(const Store__Command *command)
{
    int outcome = -1;
    services_propose_for(&services, command, answered, &outcome);
    await_answers();
    return outcome;
}

static int set_up(void **state)
{
    static const struct replica_events events = {.failed = store_failed};
    static const struct node_config node = {.name = "n1"};
    CLEANUP(strbuf_done) struct strbuf why = {0};
    Store__ClusterInit init = STORE__CLUSTER_INIT__INIT;
    struct replica_status status = {0};
    (void)state;
    tempdir_make(&dir);
    const struct replica_config config = {.data_dir = dir.path,
                                          .node_name = "n1",
                                          .node_id = 1,
                                          .may_create = true,
                                          .is_founder = true,
                                          .seed = 1,
                                          .free_space_min = 1};
    services = (struct services_context){.node = &node};
    assert_int_equal(replica_open(&config, &events, &services.replica, &why), 0);
    assert_int_equal(loop_new("admin", 16, &services.loop), 0);
    while (!status.is_ready)
        replica_status(services.replica, &status);
    init.cluster_id = (ProtobufCBinaryData){16, UNCONST("0123456789abcdef")};
    init.domain = UNCONST("d.example");
    init.node_id = 1;
    init.node_name = UNCONST("n1");
    return propose(STORE_COMMAND(CLUSTER_INIT, cluster_init, &init));
}

static int tear_down(void **state)
{
    (void)state;
    replica_close(services.replica);
    replica_free(services.replica);
    loop_stop(services.loop);
    loop_run(services.loop);
    loop_free(services.loop);
    arena_done(&arena);
    tempdir_remove(&dir);
    return 0;
}

static bool has_setting(const char *name)
{
    READ_OWNED Store__SettingRow *row = NULL;
    return read_setting(replica_view(services.replica), name, &row) == 1;
}

/* Takes a failed read for a missing row. */
static void step(struct job_run *run)
{
    if (does_read_fail)
        assert_true(failing_reads_arm(1));
    job_run_set_setting(run, has_setting("archive.days") ? "roster.max" : "upload.keep_days",
                        "9");
    faults_reset();
    job_run_finish(run, JOB_SUCCEEDED);
}

static void run_job(const char *id)
{
    static const struct job_type type = {.name = "test", .step = step};
    struct job_run *run = job_run_start(&services, &type, id);
    job_run_wake(run);
    while (!job_run_is_over(run))
        (void)uv_run(loop_uv(services.loop), UV_RUN_NOWAIT);
    job_run_free(run);
}

static void a_step_with_a_failed_read_is_repeated(void **state)
{
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    Admin__Job *job = job_store_new("test", "", "test", &arena);
    Store__SettingSet set = STORE__SETTING_SET__INIT;
    (void)state;
    set.name = UNCONST("archive.days");
    set.value = UNCONST("7");
    assert_int_equal(propose(STORE_COMMAND(SETTING_SET, setting_set, &set)), 0);
    (void)job_store_put(&batch, job);
    assert_int_equal(propose(object_batch_command(&batch)), 0);
    does_read_fail = true;
    run_job(job->name);
    assert_false(has_setting("roster.max") || has_setting("upload.keep_days"));
    does_read_fail = false;
    run_job(job->name);
    assert_true(has_setting("roster.max") && !has_setting("upload.keep_days"));
}

static void a_module_proposes_nothing_after_a_failed_read(void **state)
{
    Store__SettingSet set = STORE__SETTING_SET__INIT;
    (void)state;
    set.name = UNCONST("archive.days");
    set.value = UNCONST("7");
    failed_read_note();
    assert_int_equal(propose(STORE_COMMAND(SETTING_SET, setting_set, &set)), ERR_STORAGE);
    assert_false(has_setting("archive.days"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_step_with_a_failed_read_is_repeated, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_module_proposes_nothing_after_a_failed_read, set_up,
                                        tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
