/* SPDX-License-Identifier: Apache-2.0 */
/* backoff: the first delay, doubling, the limit, and values that would overflow. */
#include "tests/support/unit.h"

#include "base/util/backoff.h"

static const struct delay_case {
    const char *name;
    unsigned doublings;
    uint64_t first, max, want;
} delay_cases[] = {
    {"the first delay", 0, 500, 8000, 500},
    {"three doublings", 3, 500, 8000, 4000},
    {"exactly the limit", 4, 500, 8000, 8000},
    {"just below an odd limit", 4, 500, 8001, 8000},
    {"just above the limit", 4, 500, 7999, 7999},
    {"a first delay above the limit", 0, 9000, 8000, 8000},
    {"no limit", 20, 500, BACKOFF_NO_MAX, 524288000},
    {"a product beyond 64 bits", 63, 500, BACKOFF_NO_MAX, BACKOFF_NO_MAX},
    {"more doublings than bits", 64, 1, 8000, 8000},
};

static void delay_case_holds(void **state)
{
    const struct delay_case *t = *state;

    assert_int_equal(backoff_delay(t->doublings, t->first, t->max), t->want);
}

static void next_doubles_up_to_the_limit(void **state)
{
    static const uint64_t want[] = {100, 200, 400, 800, 1000, 1000};
    uint64_t delay = 0;

    (void)state;
    for (size_t i = 0; i < COUNT_OF(want); i++) {
        delay = backoff_next(delay, 100, 1000);
        assert_int_equal(delay, want[i]);
    }
    assert_int_equal(backoff_next(UINT64_MAX / 2 + 1, 100, 1000), 1000);
}

int main(void)
{
    struct CMUnitTest tests[1 + COUNT_OF(delay_cases)] = {
        cmocka_unit_test(next_doubles_up_to_the_limit),
    };

    for (size_t i = 0; i < COUNT_OF(delay_cases); i++)
        tests[1 + i] = (struct CMUnitTest){.name = delay_cases[i].name,
                                           .test_func = delay_case_holds,
                                           .initial_state = (void *)&delay_cases[i]};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
