/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <stdlib.h>

#include "base/util/mem_budget.h"

static void allocations_stop_at_the_budget(void **state)
{
    (void)state;
    assert_true(mem_budget_set(100) == SIZE_MAX);
    void *block = mem_budget_malloc(40);
    assert_non_null(block);
    assert_null(mem_budget_malloc(61));
    assert_null(mem_budget_realloc(block, 61));
    block = mem_budget_realloc(block, 60);
    assert_non_null(block);
    assert_int_equal(mem_budget_set(SIZE_MAX), 0);

    block = mem_budget_realloc(block, 1000);
    assert_non_null(block);
    assert_true(mem_budget_set(SIZE_MAX) == SIZE_MAX);
    free(block);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(allocations_stop_at_the_budget)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
