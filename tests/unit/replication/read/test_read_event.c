/* SPDX-License-Identifier: Apache-2.0 */
/* Reading the change feed as named events. */
#include "tests/support/unit.h"

#include "tests/support/store_events.h"

static void a_reader_continues_within_an_entry(void **state)
{
    (void)state;
    struct store s;
    struct read_event_position at = {0};
    store_populate(&s);
    (void)store_upgrade(&s);
    (void)store_bind(&s, 'a', STORE_ALICE, "desk", true);
    (void)store_message(&s, (struct store_message){.from = STORE_CAROL, .to = STORE_BOB});
    (void)store_bind(&s, 'b', STORE_ALICE, "desk", true); /* ends one session and starts one */
    assert_string_equal(store_events(&s, &at, 2),
                        "session.started " STORE_ALICE "; session.ended " STORE_ALICE "; ");
    assert_string_equal(store_events(&s, &at, 2), "session.started " STORE_ALICE "; ");
    assert_string_equal(store_events(&s, &at, 2), "");
    store_close(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_reader_continues_within_an_entry)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
