/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/replicatorworld.h"

#define TEST_YEAR_US (INT64_C(366) * 86400 * 1000000)

static void time_restart(struct world *w, uint64_t id)
{
    node_kill(&w->nodes[id - 1]);
    node_start(w, id, false, w->now_ms + id);
}

static struct world *time_world_new(uint64_t count)
{
    struct world *w = world_new(count);
    w->checks_clocks = true;
    for (uint64_t id = 1; id <= count; id++)
        time_restart(w, id);
    world_pass(w, 4000);
    return w;
}

/* Commits an entry, and returns how far its timestamp is ahead, in whole minutes. */
static int64_t time_error_of_entry(struct world *w)
{
    struct call call = {.order = 0};
    propose(leader_of(w), &call);
    world_pass(w, 200);
    assert_int_equal(call.proposal.rc, 0);
    const int64_t error_us = (int64_t)(call.proposal.result->stamp_us - w->now_ms * 1000);
    release(&call, 1);
    return (error_us + 30000000) / 60000000;
}

static void a_leader_hands_over_only_to_a_majority(void **state)
{
    (void)state;
    for (uint64_t count = 1; count <= 3; count++) {
        struct world *w = time_world_new(count);
        const struct node *wrong = leader_of(w);
        w->clocks_ahead_us[wrong->id - 1] = TEST_YEAR_US;
        assert_int_equal(time_error_of_entry(w), 0);
        world_pass(w, 2000);
        assert_int_equal(leader_of(w) != wrong, count == 3);
        assert_int_equal(time_error_of_entry(w), 0);
        world_free(w);
    }
}

static void a_leader_that_starts_ahead_waits_for_the_other_clock(void **state)
{
    (void)state;
    for (uint64_t wrong = 0; wrong < 2; wrong++) {
        struct world *w = time_world_new(2);
        w->clocks_ahead_us[wrong] = TEST_YEAR_US;
        w->lost_kind = RAFT_RPC_CLOCK;
        w->lost_count = 30;
        time_restart(w, 1);
        time_restart(w, 2);
        world_pass(w, 8000);
        assert_int_equal(w->lost_count, 0);
        assert_int_equal(time_error_of_entry(w), 0);
        world_free(w);
    }
}

static void the_log_follows_a_majority_forth_and_back(void **state)
{
    (void)state;
    struct world *w = time_world_new(3);
    for (int64_t years = 1; years >= 0; years--) {
        w->clocks_ahead_us[0] = w->clocks_ahead_us[1] = years * TEST_YEAR_US;
        world_pass(w, 22000);
        assert_int_equal(time_error_of_entry(w), years * TEST_YEAR_US / 60000000);
    }
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_leader_hands_over_only_to_a_majority),
        cmocka_unit_test(a_leader_that_starts_ahead_waits_for_the_other_clock),
        cmocka_unit_test(the_log_follows_a_majority_forth_and_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
