/* SPDX-License-Identifier: Apache-2.0 */
/* Versions, and the commands that depend on them. */
#include "tests/support/unit.h"

#include "replication/apply/refusal.h"
#include "replication/read/read_version.h"
#include "tests/support/store_events.h"

static void only_the_first_of_two_writers_succeeds(void **state)
{
    Store__Precondition expected = STORE__PRECONDITION__INIT;
    Store__SettingSet set = STORE__SETTING_SET__INIT;
    Store__Command command = *STORE_COMMAND(SETTING_SET, setting_set, &set);
    struct store s;
    (void)state;

    store_populate(&s);
    (void)store_upgrade(&s);
    expected.kind = STORE__PRECONDITION__KIND__SETTING;
    expected.name = set.name = store_text(&s, "component.abc");
    set.value = store_text(&s, "secret"); /* the version does not depend on it */
    command.precondition = &expected;
    for (int i = 0; i < 2; i++) {
        assert_int_equal(
            read_version(store_view(&s), expected.kind, set.name, &expected.version), 0);
        assert_int_equal(store_apply(&s, &command).outcome, STORE__RESULT__OUTCOME__DONE);
        const Store__Result second = store_apply(&s, &command);
        assert_int_equal(refusal_of(&second), REFUSAL_OTHER_VERSION);
    }
    store_close(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_the_first_of_two_writers_succeeds)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
