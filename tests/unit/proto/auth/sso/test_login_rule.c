/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "proto/auth/sso/login_rule.h"

static void logins_are_compared_with_rules(void **state)
{
    static const struct {
        const char *name;
        struct login_rule rule;
        struct jwt_login login;
        enum login_rule_result result;
    } rows[] = {
        {"no rule", {"", " ", 0}, {0}, LOGIN_RULE_MET},
        {"one of the contexts", {"2 gold", "", 0}, {.acr = "gold"}, LOGIN_RULE_MET},
        {"part of a context", {"gold", "", 0}, {.acr = "gol"}, LOGIN_RULE_WRONG_ACR},
        {"a context is one value", {"2", "", 0}, {.acr = "1 2"}, LOGIN_RULE_WRONG_ACR},
        {"no context", {"2  3", "", 0}, {.acr = ""}, LOGIN_RULE_WRONG_ACR},
        {"one of the methods", {"", "otp hwk", 0}, {.amr = "pwd hwk"}, LOGIN_RULE_MET},
        {"another method", {"", "otp", 0}, {.amr = "pwd OTP"}, LOGIN_RULE_WRONG_AMR},
        {"both are needed", {"2", "otp", 0}, {.acr = "2"}, LOGIN_RULE_WRONG_AMR},
        {"the last second", {"", "", 60}, {.time_s = 940}, LOGIN_RULE_MET},
        {"too old", {"", "", 60}, {.time_s = 939}, LOGIN_RULE_TOO_OLD},
        {"no time", {"", "", 6000}, {0}, LOGIN_RULE_NO_TIME},
        {"an assumed time", {"", "", 60}, {1000, .is_time_assumed = 1}, LOGIN_RULE_NO_TIME},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++)
        if (login_rule_check(&rows[i].rule, &rows[i].login, 1000) != rows[i].result ||
            login_rule_is_set(&rows[i].rule) != (i > 0))
            fail_msg("%s", rows[i].name);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(logins_are_compared_with_rules)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
