/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/event/work_window.h"

static struct work_window started(void)
{
    struct work_window w = {0};
    work_window_advance(&w, 100000, 0);
    return w;
}

/* The queues work off the window at this percentage of its cost a microsecond. */
static uint64_t settled_delay_us(uint64_t speed, uint64_t round_trip_ms)
{
    struct work_window w = started();
    for (int i = 0; i < 500; i++) {
        const uint64_t took_us = w.size * 100 / speed + round_trip_ms * 1000;
        work_window_advance(&w, w.now_ms + took_us / 1000 + 1, round_trip_ms);
        work_window_probed(&w, w.size, took_us);
    }
    return w.size * 100 / speed;
}

static void the_delay_does_not_depend_on_the_machine(void **state)
{
    (void)state;
    for (uint64_t speed = 15; speed <= 240; speed *= 2)
        assert_in_range(settled_delay_us(speed, 0), WORK_WINDOW_DELAY_US * 7 / 10,
                        WORK_WINDOW_DELAY_US * 13 / 10);
    assert_in_range(settled_delay_us(100, 80), WORK_WINDOW_DELAY_US, 52000);
}

static void a_probe_releases_begun_work_but_not_held_work(void **state)
{
    struct work_window w = started();
    (void)state;
    work_window_hold(&w, WORK_WINDOW_INITIAL);
    work_window_probed(&w, WORK_WINDOW_INITIAL, WORK_WINDOW_DELAY_US + 1);
    assert_false(work_window_is_open(&w, false));
    work_window_committed(&w, WORK_WINDOW_INITIAL);
    assert_false(work_window_is_open(&w, false));
    work_window_probed(&w, WORK_WINDOW_INITIAL, 0);
    assert_true(work_window_is_open(&w, false));
}

static void a_stalled_log_stops_only_work_that_needs_it(void **state)
{
    struct work_window w = started();
    (void)state;
    work_window_hold(&w, WORK_WINDOW_MAX);
    work_window_advance(&w, w.now_ms + WORK_WINDOW_STALL_MS + 1, 0);
    assert_true(work_window_is_open(&w, false));
    assert_false(work_window_is_open(&w, true));
}

static void without_probes_it_opens_again_at_its_initial_size(void **state)
{
    struct work_window w = started();
    (void)state;
    work_window_probed(&w, 0, 0);
    w.begun = w.size = WORK_WINDOW_MAX;
    work_window_advance(&w, w.now_ms + WORK_WINDOW_IDLE_MS + 1, 0);
    assert_true(work_window_is_open(&w, false));
    assert_int_equal(w.size, WORK_WINDOW_INITIAL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_delay_does_not_depend_on_the_machine),
        cmocka_unit_test(a_probe_releases_begun_work_but_not_held_work),
        cmocka_unit_test(a_stalled_log_stops_only_work_that_needs_it),
        cmocka_unit_test(without_probes_it_opens_again_at_its_initial_size),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
