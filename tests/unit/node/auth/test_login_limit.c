/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <string.h>

#include "node/auth/login_limit.h"

enum { CROWD = 1000, A = 1, B = 2 };

static struct login_limit limit;
static struct login_limit_place many[CROWD];

static int crowd_arrives(void **state)
{
    (void)state;
    login_limit_init(&limit);
    memset(many, 0, sizeof(many));
    for (size_t i = 0; i < CROWD; i++)
        login_limit_join(&limit, &many[i], LOGIN_LIMIT_HANDSHAKE, A, 1000);
    return 0;
}

static void addresses_are_served_round_robin(void **state)
{
    struct login_limit_place few[3] = {0};
    (void)state;
    assert_true(login_limit_wait_ms(&limit, A) > 10 * login_limit_wait_ms(&limit, B));
    for (size_t i = 0; i < 3; i++)
        login_limit_join(&limit, &few[i], LOGIN_LIMIT_HANDSHAKE, B, 1000);
    for (size_t i = 0; i < CROWD; i++) {
        assert_ptr_equal(login_limit_next(&limit, 1000), &many[i]);
        if (i < 3)
            assert_ptr_equal(login_limit_next(&limit, 1000), &few[i]);
    }
    assert_null(login_limit_next(&limit, 1000));
    assert_true(login_limit_is_idle(&limit));
}

static void password_checks_go_before_new_handshakes(void **state)
{
    struct login_limit_place far = {0}, gone = {0};
    (void)state;
    login_limit_join(&limit, &gone, LOGIN_LIMIT_PASSWORD, A, 1000);
    login_limit_join(&limit, &far, LOGIN_LIMIT_PASSWORD, A, 1000);
    login_limit_leave(&limit, &gone);
    login_limit_leave(&limit, &gone);
    assert_ptr_equal(login_limit_next(&limit, 1003), &far);
    assert_ptr_equal(login_limit_next(&limit, 1006), &many[0]);
}

static void the_measured_rate_predicts_the_wait(void **state)
{
    (void)state;
    assert_false(login_limit_is_full(&limit));
    for (uint64_t now_ms = 1010; now_ms <= 5000; now_ms += 10)
        assert_non_null(login_limit_next(&limit, now_ms));
    assert_in_range(login_limit_wait_ms(&limit, A), 11500, 12000); /* 600 logins of two steps */
    assert_true(login_limit_is_full(&limit));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(addresses_are_served_round_robin, crowd_arrives),
        cmocka_unit_test_setup(password_checks_go_before_new_handshakes, crowd_arrives),
        cmocka_unit_test_setup(the_measured_rate_predicts_the_wait, crowd_arrives),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
