/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <pthread.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/event/thread_nice.h"

static int nice_of(id_t thread)
{
    return getpriority(PRIO_PROCESS, thread);
}

static void *tell_nice(void *arg)
{
    *(int *)arg = nice_of((id_t)gettid());
    return NULL;
}

/* What a library would do: its thread is made here, and outlives the call. */
static void make_thread(void *arg)
{
    pthread_t thread;
    assert_int_equal(pthread_create(&thread, NULL, tell_nice, arg), 0);
    assert_int_equal(pthread_join(thread, NULL), 0);
}

static void *give_way_twice(void *arg)
{
    thread_nice_thread(3);
    thread_nice_thread(3); /* counts from the server's, not from its own */
    return tell_nice(arg);
}

static void it_counts_from_the_server(void **state)
{
    (void)state;
    const int own = nice_of((id_t)getpid());
    for (int more = 0; more < 3; more += 2) {
        int found = 0, again = -1;
        bool is_started = false;
        pthread_t thread;
        assert_int_equal(setpriority(PRIO_PROCESS, (id_t)getpid(), own + more), 0);
        thread_nice_start(&is_started, 5, make_thread, &found);
        assert_int_equal(found, own + more + 5);
        thread_nice_start(&is_started, 5, make_thread, &again);
        assert_int_equal(again, -1);
        assert_int_equal(pthread_create(&thread, NULL, give_way_twice, &found), 0);
        assert_int_equal(pthread_join(thread, NULL), 0);
        assert_int_equal(found, own + more + 3);
        assert_int_equal(nice_of((id_t)getpid()), own + more);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(it_counts_from_the_server)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
