/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <uv.h>

#include "base/util/macros.h"

static int next_number(int *calls)
{
    return ++*calls;
}

/* With the macros of <sys/param.h>, which <uv.h> includes, there would be three calls each. */
static void arguments_are_evaluated_once(void **state)
{
    (void)state;
    int calls = 0;
    const int smaller = MIN(next_number(&calls), 10);
    const int larger = MAX(0, next_number(&calls));
    assert_int_equal(smaller, 1);
    assert_int_equal(larger, 2);
    assert_int_equal(calls, 2);
}

static void min_and_max_use_the_common_type(void **state)
{
    (void)state;
    const uint8_t small = 200;
    assert_true(MIN(UINT64_MAX, small) == 200);
    assert_true(MAX(UINT64_MAX, small) == UINT64_MAX);
    assert_true(MIN(INT64_MIN, -1) == INT64_MIN);
    assert_true(MAX(-3, small) == 200);
    assert_true(MIN(0.5, 1) == 0.5);
    assert_true(MAX(MIN(7U, 5U), 6U) == 6);
}

static void unconst_keeps_the_address(void **state)
{
    (void)state;
    static const int numbers[] = {1, 2, 3};
    int *same = UNCONST(numbers);
    assert_ptr_equal(same, numbers);
    assert_int_equal(same[COUNT_OF(numbers) - 1], 3);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(arguments_are_evaluated_once),
        cmocka_unit_test(min_and_max_use_the_common_type),
        cmocka_unit_test(unconst_keeps_the_address),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
