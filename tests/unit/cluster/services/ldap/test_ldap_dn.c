/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "cluster/services/ldap/ldap_dn.h"

static void parts_of_a_dn(void **state)
{
    (void)state;
    static const struct {
        const char *dn, *base;
        bool is_within;
        const char *uid, *path;
    } rows[] = {
        {"uid=a,ou=Sales,ou=Europe,dc=x", "dc=x", true, "a", "Europe/Sales"},
        {"UID=a, OU=Sales, DC=X", "ou=sales,dc=x", true, "a", "Sales"},
        {"cn=b+uid=a\\2cb,ou=R\\2bD,dc=x", "dc=x", true, "a,b", "R+D"},
        {"cn=a,ou=presales,dc=x", "ou=sales,dc=x", false, "", "presales"},
        {"cn=a\\,dc=x", "dc=x", false, "", ""},
        {"dc=x", "dc=x", true, "", ""},
        {"dc=x", "ou=a,dc=x", false, "", ""},
        {"(invalid DN)", "dc=x", false, "", ""},
        {"", "", false, "", ""},
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        CLEANUP(strbuf_done) struct strbuf uid = {0}, path = {0};
        assert_int_equal(ldap_dn_is_within(rows[i].dn, rows[i].base), rows[i].is_within);
        assert_int_equal(ldap_dn_own_value(rows[i].dn, "uid", &uid), rows[i].uid[0] != 0);
        ldap_dn_path(rows[i].dn, rows[i].base, &path);
        assert_string_equal(uid.size ? uid.data : "", rows[i].uid);
        assert_string_equal(path.size ? path.data : "", rows[i].path);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(parts_of_a_dn)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
