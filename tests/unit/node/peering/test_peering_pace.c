/* SPDX-License-Identifier: Apache-2.0 */
/* A sender that always has bulk data, on a simulated link. */
#include "tests/support/unit.h"

#include "node/peering/peering_context.h"
#include "node/peering/peering_pace.h"

enum { TICK_US = 100, SECOND_US = 1000000, ITEM_SIZE = 400 };

struct path {
    const char *name;
    uint64_t rate, round_trip_us; /* bytes per second */
    uint64_t commit_us, noise_us; /* in each cluster; a commit may take that much longer */
    uint64_t wait_us;             /* that 99% of the chat stays below */
    unsigned percent_min;         /* of the rate that bulk data uses */
};

static struct peering_pace pace;
static uint64_t ack_us[PEERING_PACE_FRAMES_MAX], now_us, free_us, step_us, noise;
static uint32_t step_size;

static uint64_t commit_us(const struct path *path)
{
    noise = noise * 6364136223846793005ULL + 1442695040888963407ULL;
    return path->commit_us + (noise >> 33) % (path->noise_us + 1);
}

static void send_step(const struct path *path)
{
    free_us = MAX(free_us, now_us) + (uint64_t)step_size * SECOND_US / path->rate;
    peering_pace_sent(&pace, (struct peering_pace_frame){.items = step_size / ITEM_SIZE + 1,
                                                         .size = step_size,
                                                         .bulk_size = step_size,
                                                         .sent_us = now_us,
                                                         .has_chat = true});
    ack_us[pace.sent % PEERING_PACE_FRAMES_MAX] =
        free_us + path->round_trip_us + commit_us(path);
}

static void transfer(const struct path *path, uint64_t for_s, bool is_checked)
{
    uint64_t bytes = 0, late_us = 0;

    for (const uint64_t end_us = now_us + for_s * SECOND_US; now_us < end_us;
         now_us += TICK_US) {
        late_us += free_us > now_us + path->wait_us ? TICK_US : 0;
        while (pace.acked < pace.sent &&
               ack_us[(pace.acked + 1) % PEERING_PACE_FRAMES_MAX] <= now_us)
            peering_pace_acked(&pace, pace.acked + 1, now_us);
        if (now_us < step_us)
            continue;
        if (step_size > 0)
            send_step(path);
        bytes += step_size;
        step_size = peering_pace_budget(&pace, now_us);
        pace.commit_us = step_size > 0 ? commit_us(path) : pace.commit_us;
        step_us = now_us + (step_size > 0 ? pace.commit_us : 0);
    }
    const uint64_t percent = bytes * 100 / for_s / path->rate;
    if (is_checked && (late_us * 100 > for_s * SECOND_US || percent < path->percent_min))
        fail_msg("%s: chat is late for %llu ms, and bulk data uses %llu%%", path->name,
                 (unsigned long long)late_us / 1000, (unsigned long long)percent);
}

static int set_up(void **state)
{
    (void)state;
    memset(&pace, 0, sizeof(pace));
    now_us = free_us = step_us = 100ULL * SECOND_US;
    step_size = 0;
    return 0;
}

static const struct path paths[] = {
    {"256 kbit/s", 32000, 20000, 1000, 0, 30000, 70},
    {"1 Mbit/s", 125000, 20000, 1000, 0, 20000, 80},
    {"1 Mbit/s, near", 125000, 200, 1000, 0, 10000, 60},
    {"100 Mbit/s, near", 12500000, 200, 1000, 0, 10000, 60},
    {"100 Mbit/s, far", 12500000, 150000, 1000, 0, 75000, 70},
    {"100 Mbit/s, slow disks", 12500000, 200, 10000, 0, 20000, 25},
    {"100 Mbit/s, busy nodes", 12500000, 200, 1000, 20000, 30000, 40},
};

static void bulk_data_fills_the_link_but_not_its_queue(void **state)
{
    for (size_t i = 0; i < COUNT_OF(paths); i++) {
        (void)set_up(state);
        transfer(&paths[i], 4, false);
        transfer(&paths[i], 60, true);
    }
}

static void a_transfer_after_a_pause_begins_slowly(void **state)
{
    (void)state;
    transfer(&paths[4], 5, false);
    peering_pace_acked(&pace, pace.sent, now_us += SECOND_US);
    now_us += 2ULL * SECOND_US;
    step_size = 0;
    transfer(&paths[0], 10, true);
}

static void the_window_follows_a_link_that_becomes_slow(void **state)
{
    (void)state;
    transfer(&paths[3], 5, false);
    transfer(&paths[2], 5, false);
    transfer(&paths[2], 20, true);
}

static void heartbeats_do_not_lower_the_idle_delay(void **state)
{
    (void)state;
    transfer(&paths[1], 1, false);
    peering_pace_acked(&pace, pace.sent, now_us + SECOND_US);
    const uint64_t before_us = pace.idle_delay_us;
    peering_pace_sent(&pace, (struct peering_pace_frame){.size = 10, .sent_us = now_us});
    peering_pace_acked(&pace, pace.sent, now_us + 1);
    assert_int_equal(pace.idle_delay_us, before_us);
}

static void a_large_frame_closes_the_window_and_may_take_long(void **state)
{
    (void)state;
    assert_true(peering_pace_has_window(&pace));
    peering_pace_sent(&pace, (struct peering_pace_frame){.items = 1, .size = 160000});
    peering_pace_sent(&pace, (struct peering_pace_frame){.size = PEERING_CONTEXT_WINDOW_SIZE});
    assert_false(peering_pace_has_window(&pace));
    assert_int_equal(peering_pace_transfer_ms(&pace), 10000);
    peering_pace_acked(&pace, 2, now_us);
    assert_true(peering_pace_has_window(&pace));
    assert_int_equal(peering_pace_transfer_ms(&pace), 0);
}

#define TEST(name) cmocka_unit_test_setup(name, set_up)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(bulk_data_fills_the_link_but_not_its_queue),
        TEST(a_transfer_after_a_pause_begins_slowly),
        TEST(the_window_follows_a_link_that_becomes_slow),
        TEST(heartbeats_do_not_lower_the_idle_delay),
        TEST(a_large_frame_closes_the_window_and_may_take_long),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
