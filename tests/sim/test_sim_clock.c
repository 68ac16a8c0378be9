/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/sys/prng.h"
#include "tests/sim/sim_clock.h"

enum { EVENTS = 200 };

struct world {
    struct sim_clock clock;
    struct sim_clock_event events[EVENTS];
    size_t happened[EVENTS]; /* event indexes, in the order they ran */
    size_t count;
    uint64_t again_us; /* each event sets itself again after this; 0: never */
};

static void event_happens(struct sim_clock_event *event, void *arg)
{
    struct world *w = arg;
    assert_true(w->count < EVENTS);
    assert_int_equal(event->due_us, w->clock.now_us);
    w->happened[w->count++] = (size_t)(event - w->events);
    if (w->again_us)
        sim_clock_set(&w->clock, event, w->clock.now_us + w->again_us);
}

static void world_init(struct world *w)
{
    *w = (struct world){0};
    for (size_t i = 0; i < EVENTS; i++)
        w->events[i] = (struct sim_clock_event){.happens = event_happens, .arg = w};
}

static void events_run_by_time_then_by_order_set(void **state)
{
    (void)state;
    struct world w;
    world_init(&w);
    sim_clock_set(&w.clock, &w.events[0], 30);
    sim_clock_set(&w.clock, &w.events[1], 10);
    sim_clock_set(&w.clock, &w.events[2], 30);
    sim_clock_set(&w.clock, &w.events[3], 10);
    sim_clock_set(&w.clock, &w.events[0], 30); /* moved: now after 2 */
    sim_clock_run(&w.clock, 20);
    assert_int_equal(w.clock.now_us, 20);
    sim_clock_set(&w.clock, &w.events[4], 5); /* in the past: runs now */
    while (sim_clock_step(&w.clock))
        continue;
    static const size_t expected[] = {1, 3, 4, 2, 0};
    assert_int_equal(w.count, COUNT_OF(expected));
    assert_memory_equal(w.happened, expected, sizeof(expected));
    assert_int_equal(w.clock.now_us, 30);
    sim_clock_done(&w.clock);
}

static void an_event_may_set_itself(void **state)
{
    (void)state;
    struct world w;
    world_init(&w);
    w.again_us = 10;
    sim_clock_set(&w.clock, &w.events[0], 10);
    sim_clock_run(&w.clock, 100);
    assert_int_equal(w.count, 10);
    sim_clock_done(&w.clock);
}

/* Sets, moves and cancels events at random. All remaining events must run, in order. */
static void the_queue_stays_in_order(void **state)
{
    (void)state;
    struct prng prng;
    prng_seed(&prng, 3);
    for (int round = 0; round < 100; round++) {
        struct world w;
        world_init(&w);
        for (int i = 0; i < 4 * EVENTS; i++) {
            struct sim_clock_event *event = &w.events[prng_below(&prng, EVENTS)];
            if (prng_below(&prng, 3) == 0)
                sim_clock_cancel(&w.clock, event);
            else
                sim_clock_set(&w.clock, event, prng_below(&prng, 50));
        }
        size_t set_count = 0;
        for (size_t i = 0; i < EVENTS; i++)
            set_count += w.events[i].place != 0;
        while (sim_clock_step(&w.clock))
            continue;
        assert_int_equal(w.count, set_count);
        for (size_t i = 1; i < w.count; i++) {
            const struct sim_clock_event *a = &w.events[w.happened[i - 1]];
            const struct sim_clock_event *b = &w.events[w.happened[i]];
            assert_true(a->due_us < b->due_us ||
                        (a->due_us == b->due_us && a->sequence < b->sequence));
        }
        sim_clock_done(&w.clock);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(events_run_by_time_then_by_order_set),
        cmocka_unit_test(an_event_may_set_itself),
        cmocka_unit_test(the_queue_stays_in_order),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
