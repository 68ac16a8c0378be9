/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/err.h"
#include "replication/state/state_check.h"

static void a_diverged_state_is_detected(void **state)
{
    (void)state;
    struct state_check c = {.last = {0}};
    assert_int_equal(state_check_compare(&c, 0, 0), 0);
    state_check_note(&c, STATE_CHECK_EVERY, 7);
    state_check_note(&c, STATE_CHECK_EVERY + 1, 9); /* not a check index */
    assert_int_equal(c.last.hash, 7);
    assert_int_equal(state_check_compare(&c, STATE_CHECK_EVERY, 7), 0);
    assert_int_equal(state_check_compare(&c, STATE_CHECK_EVERY, 8), ERR_CORRUPT);
    /* not applied yet */
    assert_int_equal(state_check_compare(&c, 2ULL * STATE_CHECK_EVERY, 8), 0);
    state_check_note(&c, (uint64_t)(1 + STATE_CHECK_KEPT) * STATE_CHECK_EVERY, 3);
    assert_int_equal(state_check_compare(&c, STATE_CHECK_EVERY, 8), 0); /* evicted */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_diverged_state_is_detected),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
