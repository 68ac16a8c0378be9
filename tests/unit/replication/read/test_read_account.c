/* SPDX-License-Identifier: Apache-2.0 */
/* Listing the users with an archive policy, in order and from any position. The other account
 * reads are tested with their commands (test_apply_account.c, test_apply_policy.c). */
#include "tests/support/unit.h"

#include "replication/read/read_account.h"
#include "tests/support/store.h"

static void keep(struct store *s, const char *user)
{
    Store__ArchivePolicy policy = STORE__ARCHIVE_POLICY__INIT;
    Store__ArchivePolicySet c = STORE__ARCHIVE_POLICY_SET__INIT;
    char *users[] = {store_text(s, user)};
    policy.kind = STORE__ARCHIVE_POLICY__KIND__FOREVER;
    c.policy = &policy;
    c.users = users;
    c.n_users = 1;
    (void)store_apply(s, STORE_COMMAND(ARCHIVE_POLICY_SET, archive_policy_set, &c));
}

static const struct policies_case {
    const char *name, *after, *want;
} cases[] = {
    {"all", NULL, STORE_ALICE " " STORE_CAROL " "},
    {"after one", STORE_ALICE, STORE_CAROL " "},
    {"after a user without a policy", STORE_BOB, STORE_CAROL " "},
    {"after the last", STORE_CAROL, ""},
};

static void policies_are_listed_in_order(void **state)
{
    (void)state;
    struct store s;
    store_populate(&s);
    keep(&s, STORE_CAROL);
    keep(&s, STORE_ALICE);
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        struct strbuf got = {0};
        strbuf_add_text(&got, "");
        const struct span after = cases[i].after ? span_text(cases[i].after) : SPAN_NONE;
        int rc = 0;
        READ_EACH (read_account_policies, it, store_view(&s), after, &rc)
            strbuf_printf(&got, "%.*s ", SPAN_ARG(it.address));
        assert_int_equal(rc, 0);
        if (strcmp(got.data, cases[i].want) != 0)
            fail_msg("%s: %s", cases[i].name, got.data);
        strbuf_done(&got);
    }
    store_close(&s);
}

static void the_default_policy_is_standard(void **state)
{
    (void)state;
    struct store s;
    Store__ArchivePolicy policy;
    Store__AnnouncementRow *row = NULL;
    store_populate(&s);
    (void)read_account_policy(store_view(&s), span_text(STORE_BOB), &policy);
    assert_int_equal(policy.kind, STORE__ARCHIVE_POLICY__KIND__STANDARD);
    assert_int_equal(
        read_account_announcement(store_view(&s), STORE__ANNOUNCE__KIND__DAY, &row), 0);
    store_close(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(policies_are_listed_in_order),
        cmocka_unit_test(the_default_policy_is_standard),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
