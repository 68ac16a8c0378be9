/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/directory/directory_password.h"

static void the_policy_checks_length_and_name(void **state)
{
    static const struct {
        const char *name, *password, *user_id;
        uint32_t length_min;
        bool rejects_name, is_allowed;
    } rows[] = {
        {"off", "jdoe", "jdoe", 0, false, true},
        {"too short", "1234567", "jdoe", 8, false, false},
        {"long enough", "12345678", "jdoe", 8, false, true},
        {"characters, not bytes", "비밀번호", "jdoe", 8, false, false},
        {"soft hyphens vanish", "a\u00ad\u00ad\u00ad", "jdoe", 4, false, false},
        {"the user ID", "my-JDoe-1", "jdoe", 0, true, false},
        {"the local part", "Jane.Doe!", "jdoe", 0, true, false},
        {"a UPN as user ID", "xjdoex", "jdoe@ad.example", 0, true, false},
        {"the domain is no name", "example.org", "jdoe", 0, true, true},
        {"a short name inside", "always", "al", 0, true, true},
        {"a short name alone", "AL", "al", 0, true, false},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        const struct cluster_settings settings = {.password_length_min = rows[i].length_min,
                                                  .password_rejects_name =
                                                      rows[i].rejects_name};
        struct object_error error;
        if (directory_password_check(&settings, span_text(rows[i].password), rows[i].user_id,
                                     "jane.doe@example.org", &error) != rows[i].is_allowed)
            fail_msg("%s", rows[i].name);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_policy_checks_length_and_name)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
