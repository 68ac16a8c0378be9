/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <pthread.h>
#include <sched.h>
#include <stdatomic.h>
#include <unistd.h>

#include "base/sys/monoclock.h"
#include "base/sys/run_queue.h"

enum { WANTED_US = 5000, TIMEOUT_MS = 60000 };

static void *spin(void *is_over)
{
    while (!atomic_load((atomic_bool *)is_over))
        continue;
    return NULL;
}

static void a_thread_that_shares_its_core_waits(void **state)
{
    struct run_queue q = {0};
    atomic_bool is_over = false;
    pthread_t other;
    cpu_set_t one;
    uint64_t waited_us = 0;
    (void)state;
    if (access("/proc/thread-self/schedstat", R_OK) != 0)
        skip();
    CPU_ZERO(&one);
    CPU_SET((size_t)sched_getcpu(), &one);
    assert_int_equal(sched_setaffinity(0, sizeof(one), &one), 0);
    assert_int_equal(pthread_create(&other, NULL, spin, &is_over), 0);
    const uint64_t begun_ms = monoclock_ms();
    assert_int_equal(run_queue_waited_us(&q), 0);
    while (waited_us < WANTED_US && monoclock_ms() - begun_ms < TIMEOUT_MS)
        waited_us += run_queue_waited_us(&q);
    const uint64_t passed_ms = monoclock_ms() - begun_ms;
    atomic_store(&is_over, true);
    assert_int_equal(pthread_join(other, NULL), 0);
    assert_in_range(waited_us, WANTED_US, (passed_ms + 2) * 1000);
    run_queue_done(&q);
    assert_int_equal(run_queue_waited_us(&q), 0);
    run_queue_done(&q);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_thread_that_shares_its_core_waits)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
