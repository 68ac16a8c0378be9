/* SPDX-License-Identifier: Apache-2.0 */
/* The rows of named events. */
#include "tests/support/unit.h"

#include "tests/support/store_events.h"

static void rows_are_added_only_after_the_upgrade(void **state)
{
    (void)state;
    struct store s;
    struct read_event_position at = {0};
    store_populate(&s);
    assert_string_equal(store_events(&s, &at, 9), "");
    (void)store_remove(&s, STORE_BOB);
    (void)store_upgrade(&s);
    (void)store_user(&s, STORE_BOB);
    (void)store_user(&s, STORE_BOB); /* refused */
    assert_string_equal(store_events(&s, &at, 9),
                        "user.removed " STORE_BOB "; user.created " STORE_BOB "; ");
    store_close(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(rows_are_added_only_after_the_upgrade)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
