/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "base/util/strbuf.h"
#include "tests/sim/sim_net.h"

enum { NODES = 5, MESSAGES = 2000 };

/* A fixed delay, and no faults. */
static const struct sim_net_weather calm = {.delay_min_us = 100, .delay_max_us = 100};

struct world {
    struct sim_clock clock;
    struct sim_net net;
    struct strbuf trace; /* one line for each message that arrived */
    uint32_t last[NODES][NODES][SIM_NET_CONNECTIONS];
    size_t arrived_count, doubled_count, late_count; /* late: overtaken by another connection */
    uint32_t newest;
};

static void message_arrived(size_t from, size_t to, enum sim_net_connection connection,
                            struct span message, void *arg)
{
    struct world *w = arg;
    uint32_t number = 0;
    assert_int_equal(message.size, sizeof(number));
    memcpy(&number, message.ptr, sizeof(number));
    uint32_t *last = &w->last[from][to][connection];
    assert_true(number >= *last); /* never out of order within a connection */
    w->doubled_count += number == *last;
    *last = number;
    w->late_count += number < w->newest;
    w->newest = MAX(number, w->newest);
    w->arrived_count++;
    strbuf_printf(&w->trace, "%llu %zu>%zu.%d %u\n", (unsigned long long)w->clock.now_us, from,
                  to, (int)connection, number);
}

static void world_init(struct world *w, uint64_t seed, const struct sim_net_weather *weather)
{
    *w = (struct world){0};
    sim_net_init(&w->net, &w->clock, seed, NODES, weather, message_arrived, w);
}

static void world_done(struct world *w)
{
    sim_net_done(&w->net);
    sim_clock_done(&w->clock);
    strbuf_done(&w->trace);
}

static void send_number(struct world *w, size_t from, size_t to, uint32_t number)
{
    sim_net_send(&w->net, from, to, (enum sim_net_connection)(number % SIM_NET_CONNECTIONS),
                 span_of(&number, sizeof(number)));
}

/* A message every 50 microseconds, between nodes in turn. */
static void send_traffic(struct world *w)
{
    for (uint32_t i = 1; i <= MESSAGES; i++) {
        send_number(w, i % NODES, (i + 1 + i / NODES % (NODES - 1)) % NODES, i);
        sim_clock_run(&w->clock, w->clock.now_us + 50);
    }
    sim_clock_run(&w->clock, w->clock.now_us + 1000 * (uint64_t)SIM_CLOCK_MS);
}

static void a_healthy_network_delivers_everything(void **state)
{
    (void)state;
    struct world w;
    world_init(&w, 1, &calm);
    send_traffic(&w);
    assert_int_equal(w.arrived_count, MESSAGES);
    assert_int_equal(w.doubled_count + w.late_count, 0);
    world_done(&w);
}

static const struct sim_net_weather storm = {.epoch_min_us = 1000,
                                             .epoch_max_us = 20000,
                                             .delay_min_us = 50,
                                             .delay_max_us = 5000,
                                             .loss_max = 100,
                                             .doubling_max = 100,
                                             .cut_chance = 50,
                                             .split_chance = 200};

static void a_faulty_network_loses_duplicates_and_reorders(void **state)
{
    (void)state;
    struct world w;
    world_init(&w, 1, &storm);
    send_traffic(&w);
    assert_in_range(w.arrived_count, MESSAGES / 2, MESSAGES - 1);
    assert_in_range(w.doubled_count, MESSAGES / 100, MESSAGES / 10);
    assert_true(w.late_count > MESSAGES / 10);

    sim_net_heal(&w.net, true);
    const size_t before = w.arrived_count;
    w.newest = 0;
    memset(w.last, 0, sizeof(w.last));
    send_traffic(&w);
    assert_int_equal(w.arrived_count - before, MESSAGES);
    world_done(&w);
}

static void the_same_seed_gives_the_same_trace(void **state)
{
    (void)state;
    struct world worlds[3];
    for (size_t i = 0; i < COUNT_OF(worlds); i++) {
        world_init(&worlds[i], i == 2 ? 8 : 7, &storm);
        send_traffic(&worlds[i]);
    }
    assert_true(span_equal(strbuf_span(&worlds[0].trace), strbuf_span(&worlds[1].trace)));
    assert_false(span_equal(strbuf_span(&worlds[0].trace), strbuf_span(&worlds[2].trace)));
    for (size_t i = 0; i < COUNT_OF(worlds); i++)
        world_done(&worlds[i]);
}

/* Every node sends to every other. Returns how many messages arrived. */
static size_t count_reachable_pairs(struct world *w)
{
    static uint32_t number;
    const size_t before = w->arrived_count;
    number++;
    for (size_t from = 0; from < NODES; from++)
        for (size_t to = 0; to < NODES; to++)
            if (from != to)
                send_number(w, from, to, number);
    sim_clock_run(&w->clock, w->clock.now_us + 100);
    return w->arrived_count - before;
}

static void cuts_have_a_direction(void **state)
{
    (void)state;
    struct world w;
    world_init(&w, 1, &calm);
    assert_int_equal(count_reachable_pairs(&w), 20);
    sim_net_cut(&w.net, 0, 1, true);
    assert_int_equal(count_reachable_pairs(&w), 19);
    sim_net_split(&w.net, 0x3); /* 0 and 1 | 2, 3 and 4 */
    assert_int_equal(count_reachable_pairs(&w), 1 + 6);
    sim_net_cut(&w.net, 0, 1, false);
    assert_int_equal(count_reachable_pairs(&w), 2 + 6);
    sim_net_heal(&w.net, false);
    assert_int_equal(count_reachable_pairs(&w), 20);
    world_done(&w);
}

static void cuts_and_crashes_drop_messages_in_flight(void **state)
{
    (void)state;
    struct world w;
    world_init(&w, 1, &calm);
    for (size_t to = 1; to < 4; to++)
        send_number(&w, 0, to, 1);
    sim_clock_run(&w.clock, 50);
    sim_net_cut(&w.net, 0, 1, true);
    sim_net_forget_node(&w.net, 2);
    sim_clock_run(&w.clock, 200);
    assert_string_equal(w.trace.data, "100 0>3.1 1\n");
    send_number(&w, 2, 0, 2); /* from its next incarnation */
    sim_clock_run(&w.clock, 300);
    assert_int_equal(w.arrived_count, 2);
    send_number(&w, 0, 4, 3);
    world_done(&w); /* with one message still in flight */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_healthy_network_delivers_everything),
        cmocka_unit_test(a_faulty_network_loses_duplicates_and_reorders),
        cmocka_unit_test(the_same_seed_gives_the_same_trace),
        cmocka_unit_test(cuts_have_a_direction),
        cmocka_unit_test(cuts_and_crashes_drop_messages_in_flight),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
