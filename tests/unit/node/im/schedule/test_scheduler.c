/* SPDX-License-Identifier: Apache-2.0 */
/* The scheduler, its probes and the batching of output, on three nodes. */
#include "node/im/schedule/scheduler.h"

#include "node/im/core/im_worker.h"
#include "tests/support/imcluster.h"
#include "tests/support/turnedclock.h"

/* Its own time is small beside this cost, even after a preemption. */
enum { STEP_COST = WORK_WINDOW_MAX };

struct job {
    struct scheduler_task task;
    struct im_worker *worker;
    unsigned step_count, steps_max;
};

static void costly_step(struct scheduler_task *task)
{
    struct job *job = CONTAINER_OF(task, struct job, task);
    scheduler_charge(job->worker, STEP_COST);
    if (++job->step_count < job->steps_max)
        scheduler_queue(job->worker, task, task->class);
}

static void job_start(struct test *t, struct job *job, enum scheduler_class class,
                      unsigned steps_max)
{
    *job = (struct job){{.run = costly_step}, im_worker_at(t->c.nodes[N1].im, 0), 0, steps_max};
    scheduler_submit(job->worker, &job->task, class);
}

static void a_quiet_worker_needs_no_probe(void **state)
{
    struct test *t = *state;
    struct job first, second;
    job_start(t, &first, SCHEDULER_LOGIN, 1);
    assert_int_equal(first.step_count, 1);
    assert_int_equal(first.worker->probe.ticket, 0);
    job_start(t, &second, SCHEDULER_CHAT, 1);
    assert_int_equal(second.step_count, 0);
    IMWORLD_UNTIL(&t->c.nodes[N1], second.step_count == 1);
}

static void classes_share_by_weight_and_none_starves(void **state)
{
    struct test *t = *state;
    struct job logins, statuses;
    job_start(t, &logins, SCHEDULER_LOGIN, 3);
    job_start(t, &statuses, SCHEDULER_PRESENCE, 100);
    IMWORLD_UNTIL(&t->c.nodes[N1], logins.step_count == 3);
    assert_in_range(statuses.step_count, 14, 20);
    scheduler_cancel(statuses.worker, &statuses.task);
}

static void a_task_that_inherits_a_priority_overtakes(void **state)
{
    struct test *t = *state;
    struct job jobs[20];
    for (size_t i = 0; i < COUNT_OF(jobs); i++)
        job_start(t, &jobs[i], SCHEDULER_PRESENCE, 1);
    scheduler_queue(jobs[19].worker, &jobs[19].task, SCHEDULER_CHAT);
    IMWORLD_UNTIL(&t->c.nodes[N1], jobs[19].step_count == 1);
    assert_int_equal(jobs[3].step_count, 0);
    IMWORLD_UNTIL(&t->c.nodes[N1], jobs[18].step_count == 1);
}

static void admit_items(struct scheduler_task *task)
{
    struct job *job = CONTAINER_OF(task, struct job, task);
    while (job->step_count < job->steps_max &&
           scheduler_admits(job->worker, task, SCHEDULER_SERVER, STEP_COST))
        job->step_count++;
}

static void a_queue_of_another_server_is_admitted_in_steps(void **state)
{
    struct test *t = *state;
    struct job chat, items = {{.run = admit_items}, im_worker_at(t->c.nodes[N1].im, 0), 0, 20};
    admit_items(&items.task);
    assert_int_equal(items.step_count, 1);
    job_start(t, &chat, SCHEDULER_CHAT, 1);
    IMWORLD_UNTIL(&t->c.nodes[N1], chat.step_count == 1);
    assert_in_range(items.step_count, 1, 4);
    IMWORLD_UNTIL(&t->c.nodes[N1], items.step_count == 20);
    assert_false(items.task.is_waiting);
}

static bool is_any_late(const struct im_worker *w)
{
    return w->live_receive.peers[0].probe.is_late || w->live_receive.peers[1].probe.is_late;
}

static void a_silent_node_is_awaited_only_once(void **state)
{
    struct test *t = *state;
    struct job job;
    imcluster_sign_in(&t->c, &t->a, N1, "alice", "x");
    t->c.is_deaf[N3][N1] = true;
    job_start(t, &job, SCHEDULER_PRESENCE, UINT32_MAX);
    IMWORLD_UNTIL(t->a.w, is_any_late(job.worker));
    IMWORLD_UNTIL(t->a.w, job.step_count >= 100);
    t->c.is_deaf[N3][N1] = false;
    IMWORLD_UNTIL(t->a.w, !is_any_late(job.worker));
    IMWORLD_UNTIL(t->a.w, im_worker_at(t->c.nodes[N3].im, 1)->probe.busy_until_ms > 0);
    scheduler_cancel(job.worker, &job.task);
}

/* Both are on one node, so that a status needs no link. */
static void make_alice_busy(struct test *t)
{
    imcluster_sign_in(&t->c, &t->b, N1, "bob", "y");
    imcluster_sign_in(&t->c, &t->a, N1, "alice", "x");
    imclient_await(&t->a, "P " BOB "/y available 0");
    t->a.session->worker->probe.busy_until_ms = UINT64_MAX;
    t->a.session->batch.written_ms = 0;
    for (int priority = 1; priority <= 3; priority++)
        imclient_show(&t->b, PRESENCE_AVAILABLE, priority, NULL);
}

static void a_message_takes_only_the_newest_status_along(void **state)
{
    struct test *t = *state;
    make_alice_busy(t);
    imclient_say(&t->b, ALICE, "hello");
    imclient_expect(&t->a, "P " BOB "/y available 3");
    imclient_expect(&t->a, "M " BOB "/y hello");
}

static void a_status_waits_only_so_long(void **state)
{
    struct test *t = *state;
    make_alice_busy(t);
    IMWORLD_UNTIL(t->a.w, t->a.session->batch.list != NULL);
    turnedclock_add(OUTPUT_BATCH_WAIT_MS);
    imclient_expect(&t->a, "P " BOB "/y available 3");
}

static void an_acknowledgement_does_not_end_the_batch(void **state)
{
    struct test *t = *state;
    make_alice_busy(t);
    struct session *s = t->a.session;
    IMWORLD_UNTIL(t->a.w, s->batch.list != NULL);
    const uint64_t sent = session_sent(s);
    assert_int_equal(session_acked(s, (uint32_t)sent), 0);
    assert_int_equal(session_sent(s), sent);
}

static void a_status_waits_longer_only_in_a_long_burst_of_many_sessions(void **state)
{
    (void)state;
    assert_int_equal(output_batch_status_wait_ms(100, 60000), 1000);
    assert_int_equal(output_batch_status_wait_ms(12000, 0), 1000);
    assert_int_equal(output_batch_status_wait_ms(12000, 3000), 3000);
    assert_int_equal(output_batch_status_wait_ms(2000, 60000), 5000);
    assert_int_equal(output_batch_status_wait_ms(12000, 60000), 10000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_status_waits_longer_only_in_a_long_burst_of_many_sessions),
        cmocka_unit_test_setup_teardown(an_acknowledgement_does_not_end_the_batch,
                                        imcluster_setup, imcluster_teardown),
        cmocka_unit_test_setup_teardown(a_quiet_worker_needs_no_probe, imcluster_setup,
                                        imcluster_teardown),
        cmocka_unit_test_setup_teardown(classes_share_by_weight_and_none_starves,
                                        imcluster_setup, imcluster_teardown),
        cmocka_unit_test_setup_teardown(a_queue_of_another_server_is_admitted_in_steps,
                                        imcluster_setup, imcluster_teardown),
        cmocka_unit_test_setup_teardown(a_task_that_inherits_a_priority_overtakes,
                                        imcluster_setup, imcluster_teardown),
        cmocka_unit_test_setup_teardown(a_silent_node_is_awaited_only_once, imcluster_setup,
                                        imcluster_teardown),
        cmocka_unit_test_setup_teardown(a_message_takes_only_the_newest_status_along,
                                        imcluster_setup, imcluster_teardown),
        cmocka_unit_test_setup_teardown(a_status_waits_only_so_long, imcluster_setup,
                                        imcluster_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
