/* SPDX-License-Identifier: Apache-2.0 */
/* Team membership. test_apply_policy.c covers the archive policies of teams. */
#include "tests/support/unit.h"

#include "replication/read/read_account.h"
#include "replication/read/read_compliance.h"
#include "replication/read/read_team.h"
#include "tests/support/store.h"

enum {
    DONE = STORE__RESULT__OUTCOME__DONE,
    NOT_FOUND = STORE__RESULT__OUTCOME__NOT_FOUND,
    REFUSED = STORE__RESULT__OUTCOME__REFUSED,
    MALFORMED = STORE__RESULT__OUTCOME__MALFORMED,
    TEAMS_MAX = 16, /* teams per user */
};

static int join(struct store *s, const char *team, const char *user)
{
    return (int)store_team(s, team, user, false).outcome;
}

static int leave(struct store *s, const char *team, const char *user)
{
    return (int)store_team(s, team, user, true).outcome;
}

static Store__Result change(struct store *s, Store__TeamChange *c)
{
    return store_apply(s, STORE_COMMAND(TEAM_CHANGE, team_change, c));
}

static int removed(struct store *s, const char *team)
{
    Store__TeamChange c = STORE__TEAM_CHANGE__INIT;
    c.team = store_text(s, team);
    c.is_removed = true;
    return (int)change(s, &c).outcome;
}

static int count_users(const struct store *s, const char *team)
{
    Store__TeamRow *row = NULL;
    if (read_team(store_view(s), team, &row) != 1)
        return -1;
    const int count = (int)row->user_count;
    store__team_row__free_unpacked(row, NULL);
    return count;
}

#define LISTED(want, table, member, ...)                                                       \
    do {                                                                                       \
        struct strbuf list = {0};                                                              \
        strbuf_add_text(&list, "");                                                            \
        int rc = 0;                                                                            \
        READ_EACH (table, it, __VA_ARGS__, &rc)                                                \
            strbuf_printf(&list, "%.*s ", SPAN_ARG(it.member));                                \
        assert_int_equal(rc, 0);                                                               \
        assert_string_equal(list.data, want);                                                  \
        strbuf_done(&list);                                                                    \
    } while (0)

static void users_join_and_leave(void **state)
{
    (void)state;
    struct store s;
    Store__TeamChange empty = STORE__TEAM_CHANGE__INIT;
    store_populate(&s);
    const struct statedb_view *view = store_view(&s);

    empty.team = store_text(&s, "later");
    assert_int_equal(change(&s, &empty).outcome, DONE);
    assert_int_equal(count_users(&s, "later"), 0);
    assert_int_equal(join(&s, "sales", STORE_BOB), DONE);
    assert_int_equal(join(&s, "sales", STORE_BOB), DONE); /* idempotent */
    assert_int_equal(join(&s, "sales", STORE_ALICE), DONE);
    assert_int_equal(join(&s, "sales north", STORE_BOB), DONE);
    assert_int_equal(count_users(&s, "sales"), 2);
    LISTED("later sales sales north ", read_team_list, name, view, SPAN_NONE);
    LISTED("sales north ", read_team_list, name, view, SPAN("sales"));
    LISTED(STORE_ALICE " " STORE_BOB " ", read_team_users, user, view, "sales", SPAN_NONE);
    LISTED(STORE_BOB " ", read_team_users, user, view, "sales", SPAN(STORE_ALICE));
    LISTED("sales sales north ", read_team_of, team, view, SPAN(STORE_BOB));

    assert_int_equal(leave(&s, "sales", STORE_BOB), DONE);
    assert_int_equal(leave(&s, "sales", STORE_BOB), DONE);
    assert_int_equal(count_users(&s, "sales"), 1);
    LISTED("sales north ", read_team_of, team, view, SPAN(STORE_BOB));
    store_close(&s);
}

static void invalid_changes_are_refused(void **state)
{
    (void)state;
    struct store s;
    char long_name[66], name[8];
    store_populate(&s);
    memset(long_name, 'a', 65);
    long_name[65] = '\0';
    assert_int_equal(join(&s, "", STORE_BOB), MALFORMED);
    assert_int_equal(join(&s, "two\nlines", STORE_BOB), MALFORMED);
    assert_int_equal(join(&s, long_name, STORE_BOB), MALFORMED);
    assert_int_equal(join(&s, long_name + 1, STORE_BOB), DONE);
    assert_int_equal(join(&s, "sales", "nobody@demo.example"), NOT_FOUND);
    assert_int_equal(count_users(&s, "sales"), -1);
    assert_int_equal(removed(&s, "sales"), NOT_FOUND);
    for (int i = 1; i < TEAMS_MAX; i++) {
        (void)snprintf(name, sizeof(name), "t%d", i);
        assert_int_equal(join(&s, name, STORE_BOB), DONE);
    }
    assert_int_equal(join(&s, "one more", STORE_BOB), REFUSED);
    assert_int_equal(join(&s, "t1", STORE_BOB), DONE);
    assert_int_equal(join(&s, "one more", STORE_ALICE), DONE);
    store_close(&s);
}

static void level_2_raises_the_limits(void **state)
{
    (void)state;
    struct store s;
    char long_name[514] = "", name[8];
    store_populate(&s);
    (void)store_upgrade(&s);
    memset(long_name, 'a', 513);
    assert_int_equal(join(&s, long_name, STORE_BOB), MALFORMED);
    assert_int_equal(join(&s, long_name + 1, STORE_BOB), DONE);
    for (int i = 1; i < 256; i++) {
        (void)snprintf(name, sizeof(name), "t%d", i);
        assert_int_equal(join(&s, name, STORE_BOB), DONE);
    }
    assert_int_equal(join(&s, "one more", STORE_BOB), REFUSED);
    store_close(&s);
}

/* The rows that remain after a team or a user is removed. */
static void removing_a_team_or_a_user(void **state)
{
    (void)state;
    struct store s;
    store_populate(&s);
    const struct statedb_view *view = store_view(&s);

    (void)join(&s, "sales", STORE_BOB);
    (void)join(&s, "support", STORE_BOB);
    (void)join(&s, "support", STORE_ALICE);
    assert_int_equal(removed(&s, "sales"), DONE);
    assert_int_equal(count_users(&s, "sales"), -1);
    LISTED("support ", read_team_of, team, view, SPAN(STORE_BOB));
    (void)join(&s, "sales", STORE_ALICE); /* a new team with the same name */
    assert_int_equal(count_users(&s, "sales"), 1);

    assert_int_equal(store_remove(&s, STORE_BOB).outcome, DONE);
    assert_int_equal(count_users(&s, "support"), 1);
    LISTED(STORE_ALICE " ", read_team_users, user, view, "support", SPAN_NONE);
    LISTED(STORE_ALICE " ", read_account_policies, address, view, SPAN_NONE);
    store_close(&s);
}

static void set_hold(struct store *s, const char *team, bool is_held)
{
    Store__ArchivePolicy policy = STORE__ARCHIVE_POLICY__INIT;
    Store__ArchivePolicySet set = STORE__ARCHIVE_POLICY_SET__INIT;
    char *teams[] = {store_text(s, team)};
    policy.kind = is_held ? STORE__ARCHIVE_POLICY__KIND__HOLD : policy.kind;
    set.policy = &policy;
    set.teams = teams;
    set.n_teams = 1;
    assert_int_equal(
        store_apply(s, STORE_COMMAND(ARCHIVE_POLICY_SET, archive_policy_set, &set)).outcome,
        DONE);
}

static bool is_held(const struct store *s, const char *user)
{
    Store__ArchivePolicy policy;
    assert_true(read_account_policy(store_view(s), span_text(user), &policy) >= 0);
    return policy.kind == STORE__ARCHIVE_POLICY__KIND__HOLD;
}

static uint32_t count_holds(const struct store *s)
{
    Store__ComplianceState holds;
    assert_true(read_compliance_state(store_view(s), &holds) >= 0);
    return holds.hold_count;
}

static Store__Result merge(struct store *s, const char *from, const char *to, bool is_new)
{
    Store__TeamChange c = STORE__TEAM_CHANGE__INIT;
    c.team = store_text(s, from);
    c.merged_into = store_text(s, to);
    c.is_new = is_new;
    return change(s, &c);
}

static void a_hold_outlasts_membership_from_level_3_on(void **state)
{
    (void)state;
    struct store s;
    store_populate(&s);
    (void)join(&s, "case", STORE_ALICE);
    (void)join(&s, "case", STORE_BOB);
    (void)join(&s, "case", STORE_CAROL);
    set_hold(&s, "case", true);
    (void)leave(&s, "case", STORE_ALICE); /* as the nodes of earlier releases apply it */
    (void)store_upgrade(&s);
    (void)leave(&s, "case", STORE_ALICE);
    assert_false(is_held(&s, STORE_ALICE));
    (void)leave(&s, "case", STORE_BOB);
    assert_int_equal(removed(&s, "case"), DONE);
    assert_true(is_held(&s, STORE_BOB) && is_held(&s, STORE_CAROL));
    assert_int_equal(count_holds(&s), 2);
    store_close(&s);
}

/* Between the steps of a rename, every member is in one of the two teams, and on hold. */
static void a_rename_takes_steps(void **state)
{
    (void)state;
    struct store s;
    char user[32];
    store_populate(&s);
    (void)store_upgrade(&s);
    for (int i = 0; i < 1001; i++) {
        (void)snprintf(user, sizeof(user), "u%04d@demo.example", i);
        (void)store_user(&s, user);
        (void)join(&s, "old", user);
    }
    (void)join(&s, "taken", STORE_BOB);
    set_hold(&s, "old", true);
    assert_int_equal(merge(&s, "old", "taken", true).outcome, STORE__RESULT__OUTCOME__EXISTS);
    assert_int_equal(merge(&s, "old", "old", false).outcome, MALFORMED);
    assert_true(merge(&s, "old", "new", true).has_more);
    assert_int_equal(count_users(&s, "old"), 1);
    assert_true(is_held(&s, "u0000@demo.example") && is_held(&s, user));
    assert_int_equal(merge(&s, "old", "third", true).outcome, REFUSED);
    assert_int_equal(merge(&s, "taken", "old", false).outcome, REFUSED);
    assert_false(merge(&s, "old", "new", true).has_more);
    assert_int_equal(count_users(&s, "old"), -1);
    assert_int_equal(count_users(&s, "new"), 1001);
    assert_int_equal(count_holds(&s), 1);

    (void)merge(&s, "new", "taken", false); /* into a team without a hold */
    assert_true(is_held(&s, "u0000@demo.example") && !is_held(&s, STORE_BOB));
    store_close(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(users_join_and_leave),
        cmocka_unit_test(invalid_changes_are_refused),
        cmocka_unit_test(level_2_raises_the_limits),
        cmocka_unit_test(removing_a_team_or_a_user),
        cmocka_unit_test(a_hold_outlasts_membership_from_level_3_on),
        cmocka_unit_test(a_rename_takes_steps),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
