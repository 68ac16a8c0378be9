/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <stdatomic.h>
#include <uv.h>

#include "base/event/lone_job.h"

static atomic_int lone_is_released, lone_discard_count;

static void lone_hang(void *arg)
{
    (void)arg;
    while (!atomic_load(&lone_is_released))
        uv_sleep(5);
}

static void lone_discard(void *arg)
{
    (void)arg;
    atomic_fetch_add(&lone_discard_count, 1);
}

static void abandoned_jobs_are_limited_and_discarded_once(void **state)
{
    (void)state;
    for (int i = 0; i < LONE_JOB_ABANDONED_MAX; i++) {
        struct lone_job *job = lone_job_start(lone_hang, NULL);
        assert_non_null(job);
        assert_false(lone_job_is_done(job));
        lone_job_abandon(job, lone_discard);
    }
    assert_null(lone_job_start(lone_hang, NULL));
    assert_int_equal(atomic_load(&lone_discard_count), 0);
    atomic_store(&lone_is_released, 1);
    while (atomic_load(&lone_discard_count) < LONE_JOB_ABANDONED_MAX)
        uv_sleep(1);

    struct lone_job *ended = lone_job_start(lone_hang, NULL);
    assert_non_null(ended);
    while (!lone_job_is_done(ended))
        uv_sleep(1);
    lone_job_abandon(ended, lone_discard);
    assert_int_equal(atomic_load(&lone_discard_count), LONE_JOB_ABANDONED_MAX + 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(abandoned_jobs_are_limited_and_discarded_once)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
