/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/err.h"
#include "replication/state/statecheck.h"

static void a_diverged_state_is_detected(void **state)
{
    (void)state;
    struct statecheck c = {.last = {0}};
    assert_int_equal(statecheck_compare(&c, 0, 0), 0);
    statecheck_note(&c, STATECHECK_EVERY, 7);
    statecheck_note(&c, STATECHECK_EVERY + 1, 9); /* not a check index */
    assert_int_equal(c.last.hash, 7);
    assert_int_equal(statecheck_compare(&c, STATECHECK_EVERY, 7), 0);
    assert_int_equal(statecheck_compare(&c, STATECHECK_EVERY, 8), ERR_CORRUPT);
    /* not applied yet */
    assert_int_equal(statecheck_compare(&c, 2ULL * STATECHECK_EVERY, 8), 0);
    statecheck_note(&c, (uint64_t)(1 + STATECHECK_KEPT) * STATECHECK_EVERY, 3);
    assert_int_equal(statecheck_compare(&c, STATECHECK_EVERY, 8), 0); /* evicted */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_diverged_state_is_detected),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
