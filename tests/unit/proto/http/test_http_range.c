/* SPDX-License-Identifier: Apache-2.0 */
/* http_range: parts of ten bytes. */
#include "tests/support/unit.h"

#include "proto/http/http_range.h"

static const struct range_case {
    const char *field;
    enum http_range_outcome want;
    uint64_t from, size;
} cases[] = {
    {NULL, HTTP_RANGE_ALL, 0, 10},
    {"bytes=0-0", HTTP_RANGE_PART, 0, 1},
    {"bytes=2-4", HTTP_RANGE_PART, 2, 3},
    {"bytes=9-", HTTP_RANGE_PART, 9, 1},
    {"bytes=3-99999999999999999999999", HTTP_RANGE_PART, 3, 7},
    {"bytes=-3", HTTP_RANGE_PART, 7, 3},
    {"bytes=-11", HTTP_RANGE_PART, 0, 10},
    {"bytes=10-", HTTP_RANGE_NONE, 0, 10},
    {"bytes=-0", HTTP_RANGE_NONE, 0, 10},
    {"bytes=4-2", HTTP_RANGE_ALL, 0, 10},
    {"bytes=-", HTTP_RANGE_ALL, 0, 10},
    {"bytes=1-2,4-5", HTTP_RANGE_ALL, 0, 10},
    {"bytes=", HTTP_RANGE_ALL, 0, 10},
    {"lines=1-2", HTTP_RANGE_ALL, 0, 10},
};

static void range_case_holds(void **state)
{
    const struct range_case *t = *state;
    uint64_t from = 99, size = 99;
    assert_int_equal(http_range_parse(span_text(t->field), 10, &from, &size), t->want);
    assert_int_equal(from, t->from);
    assert_int_equal(size, t->size);
}

int main(void)
{
    struct CMUnitTest tests[COUNT_OF(cases)];
    for (size_t i = 0; i < COUNT_OF(cases); i++)
        tests[i] = (struct CMUnitTest){.name = cases[i].field ? cases[i].field : "no Range",
                                       .test_func = range_case_holds,
                                       .initial_state = (void *)&cases[i]};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
