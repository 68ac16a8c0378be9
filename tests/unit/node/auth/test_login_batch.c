/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/mem.h"
#include "node/auth/login_batch.h"

enum { START_MS = 1000 * LOGIN_BATCH_MS };

static void logins_are_batched_only_in_a_storm(void **state)
{
    static const struct {
        const char *name;
        uint64_t gap_ms;
        size_t coming_count, count;
        uint64_t wait_ms;
    } rows[] = {
        {"a storm", 30, 5, 0, LOGIN_BATCH_MS - 30},
        {"a single login", LOGIN_BATCH_STORM_MS, 5, 0, 0},
        {"one login after another", 30, 0, 0, 0},
        {"the last login of a storm", 30, 0, 7, 0},
        {"a full batch", 30, 5, LOGIN_BATCH_MAX - 1, 0},
        {"the clock went back", (uint64_t)-30, 5, 0, 0},
    };
    int login = 0;
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct login_batch b = {
            .last_ms = START_MS, .coming_count = rows[i].coming_count, .count = rows[i].count};
        if (login_batch_add(&b, &login, START_MS + rows[i].gap_ms) != rows[i].wait_ms)
            fail_msg("%s", rows[i].name);
    }
}

static void logins_leave_in_order(void **state)
{
    struct login_batch b = {.coming_count = 1};
    int logins[4] = {0};
    (void)state;
    for (size_t i = 0; i < 3; i++)
        (void)login_batch_add(&b, &logins[i], START_MS);
    login_batch_remove(&b, &logins[1]);
    login_batch_remove(&b, &logins[3]);
    assert_ptr_equal(login_batch_take(&b), &logins[0]);
    assert_ptr_equal(login_batch_take(&b), &logins[2]);
    assert_null(login_batch_take(&b));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(logins_are_batched_only_in_a_storm),
        cmocka_unit_test(logins_leave_in_order),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
