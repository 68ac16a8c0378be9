/* SPDX-License-Identifier: Apache-2.0 */
/* utc_time: each layout, the ends of the range, and agreement with strftime(). */
#include "tests/support/unit.h"

#include "base/util/utc_time.h"

#define SAMPLE_US UINT64_C(1801404309012345)

static const struct layout_case {
    const char *name;
    uint64_t us;
    enum utc_time_layout layout;
    const char *want;
} layout_cases[] = {
    {"RFC 3339", SAMPLE_US, UTC_TIME_RFC3339, "2027-01-31T14:05:09Z"},
    {"milliseconds", SAMPLE_US, UTC_TIME_RFC3339_MS, "2027-01-31T14:05:09.012Z"},
    {"microseconds", SAMPLE_US, UTC_TIME_RFC3339_US, "2027-01-31T14:05:09.012345Z"},
    {"no zone", SAMPLE_US, UTC_TIME_NO_ZONE, "2027-01-31T14:05:09"},
    {"basic", SAMPLE_US, UTC_TIME_BASIC, "20270131T140509Z"},
    {"SQL", SAMPLE_US, UTC_TIME_SQL, "2027-01-31 14:05:09"},
    {"SQL with microseconds", SAMPLE_US, UTC_TIME_SQL_US, "2027-01-31 14:05:09.012345"},
    {"name", SAMPLE_US, UTC_TIME_NAME, "20270131-140509"},
    {"RFC 5322", SAMPLE_US, UTC_TIME_RFC5322, "Sun, 31 Jan 2027 14:05:09"},
    {"RFC 1123", SAMPLE_US, UTC_TIME_RFC1123, "Sun, 31 Jan 2027 14:05:09 GMT"},
    {"zero", 0, UTC_TIME_RFC3339_US, "1970-01-01T00:00:00.000000Z"},
    {"a fraction is cut", 999999, UTC_TIME_RFC3339_MS, "1970-01-01T00:00:00.999Z"},
    {"the largest time", UINT64_MAX, UTC_TIME_RFC3339_US, "586524-01-19T08:01:49.551615Z"},
};

static void layout_case_holds(void **state)
{
    const struct layout_case *t = *state;
    char text[UTC_TIME_SIZE];

    assert_string_equal(utc_time_format(t->us, t->layout, text), t->want);
}

/* From before the year 0 to after the year 9999. */
static void seconds_agree_with_strftime(void **state)
{
    (void)state;
    for (int64_t s = -70000000000; s < 260000000000; s += 9999991) {
        const struct tm fields = utc_time_fields(s);
        char want[64];
        char text[UTC_TIME_SIZE];

        assert_true(strftime(want, sizeof(want), "%a, %d %b %Y %H:%M:%S GMT", &fields) > 0);
        assert_string_equal(utc_time_format_s(s, UTC_TIME_RFC1123, text), want);
        assert_true(strftime(want, sizeof(want), "%Y-%m-%d %H:%M:%S", &fields) > 0);
        assert_string_equal(utc_time_format_s(s, UTC_TIME_SQL, text), want);
    }
}

static void the_longest_text_fits(void **state)
{
    char text[UTC_TIME_SIZE];

    (void)state;
    assert_string_equal(utc_time_format_s(-67768040609740800, UTC_TIME_RFC1123, text),
                        "Thu, 01 Jan -2147481748 00:00:00 GMT");
}

static void a_year_beyond_int_gives_no_text(void **state)
{
    char text[UTC_TIME_SIZE];

    (void)state;
    assert_string_equal(utc_time_format_s(INT64_MAX, UTC_TIME_SQL, text), "");
    assert_string_equal(utc_time_format_s(INT64_MIN, UTC_TIME_SQL, text), "");
    assert_int_equal(utc_time_fields(INT64_MAX).tm_year, 0);
}

int main(void)
{
    struct CMUnitTest tests[3 + COUNT_OF(layout_cases)] = {
        cmocka_unit_test(seconds_agree_with_strftime),
        cmocka_unit_test(the_longest_text_fits),
        cmocka_unit_test(a_year_beyond_int_gives_no_text),
    };

    for (size_t i = 0; i < COUNT_OF(layout_cases); i++)
        tests[3 + i] = (struct CMUnitTest){.name = layout_cases[i].name,
                                           .test_func = layout_case_holds,
                                           .initial_state = (void *)&layout_cases[i]};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
