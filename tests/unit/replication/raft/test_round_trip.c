/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "replication/raft/round_trip.h"

static struct membership members_from(uint64_t first, uint64_t last)
{
    struct membership all = {.count = 0};
    for (uint64_t id = first; id <= last; id++)
        (void)membership_set(&all, id, MEMBERSHIP_VOTER);
    return all;
}

static void distance_counts_and_a_busy_moment_does_not(void **state)
{
    static const struct {
        uint64_t sample_ms;
        uint32_t longest_ms;
    } steps[] = {{900, 0},  {4, 0},    {300, 0},  {80, 0},    {85, 0}, {90, 80},
                 {900, 80}, {900, 85}, {900, 90}, {900, 500}, {1, 0}};
    const struct membership all = members_from(1, 2);
    struct round_trip t = {0};
    (void)state;
    for (size_t i = 0; i < COUNT_OF(steps); i++) {
        round_trip_add(&t, &all, 2, false, steps[i].sample_ms);
        assert_int_equal(round_trip_longest_ms(&t, &all, true), steps[i].longest_ms);
    }
}

static void witnesses_and_former_members_count_separately(void **state)
{
    struct round_trip t = {0};
    (void)state;
    for (uint64_t first = 1; first < 3 * (uint64_t)MEMBERSHIP_MAX; first += 2) {
        const struct membership all = members_from(first, first + 1);
        assert_int_equal(round_trip_longest_ms(&t, &all, true), 0);
        for (int i = 0; i < 2; i++) {
            round_trip_add(&t, &all, first, false, 20);
            round_trip_add(&t, &all, first + 1, true, 150);
            round_trip_add(&t, &all, first + 2, false, 400);
        }
        assert_int_equal(round_trip_longest_ms(&t, &all, true), 150);
        assert_int_equal(round_trip_longest_ms(&t, &all, false), 20);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(distance_counts_and_a_busy_moment_does_not),
        cmocka_unit_test(witnesses_and_former_members_count_separately),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
