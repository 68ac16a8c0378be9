/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/utc_time.h"
#include "proto/calendar/busy_time.h"

static void test_periods_are_clipped_ordered_and_merged(void **state)
{
    static const struct busy_time_period added[] = {{50, 60},  {0, 20},  {30, 40}, {40, 50},
                                                    {90, 200}, {70, 70}, {80, 75}, {100, 110}};
    static const struct busy_time_period wanted[] = {{10, 20}, {30, 60}, {90, 100}};
    struct busy_time busy = {.window = {10, 100}};
    (void)state;
    for (size_t i = 0; i < COUNT_OF(added); i++)
        busy_time_add(&busy, added[i].start_s, added[i].end_s);
    assert_int_equal(busy.count, COUNT_OF(wanted));
    assert_memory_equal(busy.periods, wanted, sizeof(wanted));
}

static void test_the_earliest_periods_are_kept(void **state)
{
    struct busy_time busy = {.window = {0, 1000}};
    (void)state;
    for (int64_t i = 100; i-- > 0;)
        busy_time_add(&busy, 2 * i, 2 * i + 1);
    busy_time_add(&busy, 900, 901);
    assert_int_equal(busy.count, BUSY_TIME_PERIODS_MAX);
    assert_int_equal(busy.periods[0].start_s, 0);
    assert_int_equal(busy.periods[busy.count - 1].end_s, 2 * BUSY_TIME_PERIODS_MAX - 1);
}

static void test_times_are_utc_without_an_offset(void **state)
{
    static const char *const same[] = {"1970-01-02T00:00:00", "1970-01-02T00:00:00.0000000",
                                       "1970-01-02T00:00:00Z", "1970-01-02T09:00:00+09:00"};
    char text[UTC_TIME_SIZE];
    int64_t time_s = 0;
    (void)state;
    for (size_t i = 0; i < COUNT_OF(same); i++) {
        assert_true(busy_time_parse(span_text(same[i]), &time_s));
        assert_int_equal(time_s, BUSY_TIME_DAY_S);
    }
    assert_false(busy_time_parse(SPAN(""), &time_s));
    assert_string_equal(utc_time_format_s(time_s, UTC_TIME_NO_ZONE, text), same[0]);
    assert_string_equal(utc_time_format_s(time_s, UTC_TIME_BASIC, text), "19700102T000000Z");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_periods_are_clipped_ordered_and_merged),
        cmocka_unit_test(test_the_earliest_periods_are_kept),
        cmocka_unit_test(test_times_are_utc_without_an_offset),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
