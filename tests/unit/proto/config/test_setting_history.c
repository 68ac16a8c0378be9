/* SPDX-License-Identifier: Apache-2.0 */
/* The table of changed and retired settings.
 */
#include "tests/support/unit.h"

#include "base/util/macros.h"
#include "proto/config/setting_history.h"

static void only_some_values_are_weaker(void **state)
{
    static const struct {
        const char *name, *value;
        bool is_weaker;
    } rows[] = {
        {"password.length_min", "7", true},      {"password.length_min", "12", false},
        {"sip.call_expires_max", "0s", true},    {"sip.call_expires_max", "1h", false},
        {"password.reject_name", "false", true}, {"password.reject_name", "true", false},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++)
        if (setting_history_is_weaker(setting_history_find(rows[i].name), rows[i].value) !=
            rows[i].is_weaker)
            fail_msg("%s %s", rows[i].name, rows[i].value);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(only_some_values_are_weaker)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
