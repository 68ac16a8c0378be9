/* SPDX-License-Identifier: Apache-2.0 */
/* Which accounts narrow a domain's SCRAM mechanisms. */
#include "tests/support/unit.h"

#include "cluster/services/directory/directory_census.h"
#include "proto/auth/scram_verifier.h"

enum { SHA_1 = SCRAM_VERIFIER_BIT(SCRAM_VERIFIER_SHA_1), ALL = SCRAM_VERIFIER_ALL };

static bool is_result(const struct directory_census *census, const char *domain, unsigned kinds,
                      bool has_synced)
{
    const struct directory_census_result result =
        directory_census_of(census, span_text(domain));
    return result.kinds == kinds && result.has_synced == has_synced;
}

static void an_account_counts_in_its_domain_until_it_is_removed(void **state)
{
    static const struct {
        const char *name;
        struct directory_login_facts facts;
        unsigned kinds;
        bool has_synced;
    } rows[] = {
        {"a local password", {.verifier_kinds = ALL}, ALL, false},
        {"no password", {0}, ALL, false},
        {"imported", {.verifier_kinds = SHA_1}, SHA_1, false},
        {"synced", {.is_synced = true}, ALL, true},
        {"disabled",
         {.blocker = LOGIN_REASON_DISABLED, .verifier_kinds = SHA_1, .is_synced = true},
         ALL,
         false},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct directory_census census = {0}, copy = {0};
        directory_census_count(&census, SPAN("ann@a.test"), rows[i].facts,
                               DIRECTORY_CENSUS_ADD);
        directory_census_count(&census, SPAN("bob@a.test"), rows[i].facts,
                               DIRECTORY_CENSUS_ADD);
        directory_census_count(&census, SPAN("bob@a.test"), rows[i].facts,
                               DIRECTORY_CENSUS_REMOVE);
        directory_census_copy(&copy, &census);
        directory_census_count(&census, SPAN("ann@a.test"), rows[i].facts,
                               DIRECTORY_CENSUS_REMOVE);
        if (!is_result(&copy, "a.test", rows[i].kinds, rows[i].has_synced) ||
            !is_result(&copy, "", rows[i].kinds, rows[i].has_synced) ||
            !is_result(&copy, "b.test", ALL, false) || !is_result(&census, "", ALL, false))
            fail_msg("%s", rows[i].name);
        directory_census_done(&census);
        directory_census_done(&copy);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_account_counts_in_its_domain_until_it_is_removed)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
