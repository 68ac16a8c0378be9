/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "admin/access/audit_request.h"
#include "base/util/cleanup.h"

static void the_password_of_a_url_is_hidden(void **state)
{
    (void)state;
    static const struct {
        const char *text, *wanted; /* NULL: unchanged */
    } rows[] = {
        {"https://user:pw@host/", "https://(secret)@host/"},
        {"https://user:p/@w#@host/", "https://(secret)@host/"},
        {"https://user:1234@host/", "https://(secret)@host/"},
        {"[\"ldap://a:b@one\",\"ldap://c:d@two\"]",
         "[\"ldap://(secret)@one\",\"ldap://(secret)@two\"]"},
        {"https://host:8443/users/a@b.test", NULL},
        {"https://[::1]:8443/a@b.test", NULL},
        {"https://host/a:b@c", NULL},
        {"https://host: ask a@b.test", NULL},
        {"://", NULL},
        {"", NULL},
    };
    CLEANUP(arena_done) struct arena arena = {0};
    for (size_t i = 0; i < COUNT_OF(rows); i++)
        assert_string_equal(audit_request_without_userinfo(rows[i].text, &arena),
                            rows[i].wanted ? rows[i].wanted : rows[i].text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_password_of_a_url_is_hidden)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
