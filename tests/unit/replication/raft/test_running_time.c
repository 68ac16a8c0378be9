/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "replication/raft/running_time.h"

#define MINUTE (60 * TRUSTED_TIME_SECOND_US)
#define DAY    (1440 * MINUTE)
#define NOW    (20000 * DAY) /* the time when the running time and the monotonic clock are 0 */

static void apply_record(struct running_time *t, int64_t running_us, int64_t steady_us)
{
    running_time_read(t, &(struct running_time_record){running_us, NOW + running_us, 0},
                      steady_us, false);
}

static void a_suspension_counts_once(void **state)
{
    (void)state;
    struct running_time t = {0};
    apply_record(&t, 0, 0);
    apply_record(&t, DAY + MINUTE, MINUTE); /* the leader woke first */
    assert_int_equal(running_time_now_us(&t, DAY + MINUTE), DAY + MINUTE);
}

static void a_follower_adjusts_to_the_leader(void **state)
{
    (void)state;
    struct running_time t = {0};
    apply_record(&t, 0, 0);
    apply_record(&t, MINUTE, DAY);
    apply_record(&t, 2 * MINUTE, DAY + MINUTE);
    assert_int_equal(running_time_now_us(&t, DAY + MINUTE), 2 * MINUTE);
}

static void a_jump_is_disregarded_before_the_log_has_it(void **state)
{
    (void)state;
    struct running_time t = {0};
    apply_record(&t, 0, 0);
    assert_int_equal(running_time_earliest(&t, 0, NOW + MINUTE), NOW + MINUTE);
    assert_int_equal(running_time_earliest(&t, 0, NOW - DAY), NOW - DAY);
    running_time_confirm(&t);
    assert_int_equal(running_time_earliest(&t, 2 * DAY, NOW + DAY), NOW);
}

static void without_a_record_a_jump_counts_after_a_day(void **state)
{
    (void)state;
    struct running_time t = {0};
    assert_int_equal(running_time_earliest(&t, 0, NOW), NOW);
    assert_int_equal(running_time_earliest(&t, DAY - 1, NOW + DAY), NOW);
    assert_int_equal(running_time_earliest(&t, DAY, NOW + DAY), NOW + DAY);
    running_time_confirm(&t);
    assert_int_equal(running_time_earliest(&t, DAY, NOW + 9 * DAY), NOW + 9 * DAY);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_suspension_counts_once),
        cmocka_unit_test(a_follower_adjusts_to_the_leader),
        cmocka_unit_test(a_jump_is_disregarded_before_the_log_has_it),
        cmocka_unit_test(without_a_record_a_jump_counts_after_a_day),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
