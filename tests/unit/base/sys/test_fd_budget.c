/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/sys/fd_budget.h"

static void clients_leave_the_node_and_the_store_their_shares(void **state)
{
    (void)state;
    static const struct {
        unsigned limit, client, admin, node, socket;
    } rows[] = {{400, 217, 242, 261, 267},
                {20000, 16928, 17184, 17376, 17440},
                {262144, 259072, 259328, 259520, 259584}};

    assert_true(fd_budget_admits(1000000, FD_BUDGET_CLIENT));
    assert_false(fd_budget_was_short());
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        fd_budget_set(rows[i].limit);
        assert_true(fd_budget_admits((int)rows[i].client - 1, FD_BUDGET_CLIENT));
        assert_false(fd_budget_admits((int)rows[i].client, FD_BUDGET_CLIENT));
        assert_true(fd_budget_admits((int)rows[i].node - 1, FD_BUDGET_NODE));
        assert_false(fd_budget_admits((int)rows[i].node, FD_BUDGET_NODE));
        assert_int_equal(fd_budget_max(FD_BUDGET_ADMIN), rows[i].admin);
        assert_int_equal(fd_budget_max(FD_BUDGET_SOCKET), rows[i].socket);
        assert_int_equal(fd_budget_store(), rows[i].limit - rows[i].socket);
    }
    assert_true(fd_budget_was_short());
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(clients_leave_the_node_and_the_store_their_shares),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
