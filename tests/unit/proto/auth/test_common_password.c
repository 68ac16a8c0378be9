/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "proto/auth/common_password.h"

static void common_passwords_match(void **state)
{
    static const struct {
        const char *password;
        bool is_common;
    } rows[] = {
        {"", true},
        {"password", true},
        {"P@ssw0rd", true},
        {"Password1!", true},
        {"123456789012345", true},
        {"qwertyuiop", true},
        {"iloveyou2", true},
        {"Summer2024", true},
        {"aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa",
         true},
        {"k7Rw-2mXq", false},
        {"maple tractor violin", false},
        {"파란 하늘 아래 고양이", false},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++)
        if (common_password_matches(span_text(rows[i].password)) != rows[i].is_common)
            fail_msg("%s", rows[i].password);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(common_passwords_match)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
