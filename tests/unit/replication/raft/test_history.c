/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/macros.h"
#include "replication/raft/history.h"

/* This node's log: generation 7 from entry 1 in term 1, and 8 from entry 10 in term 2. */
static struct generation items[] = {{1, 1, 7}, {10, 2, 8}};
static const struct generations own_log = {items, COUNT_OF(items)};
enum { OWN_COMMIT = 15, OWN_LAST = 20, DIGEST = 99 };

static struct history_report report_of(enum history_role role, uint64_t commit, uint64_t last)
{
    return (struct history_report){.commit_index = commit,
                                   .commit_generation = generations_number_at(&own_log, commit),
                                   .last_index = last,
                                   .last_term = generations_at(&own_log, last)->term,
                                   .last_generation = generations_number_at(&own_log, last),
                                   .last_digest = DIGEST,
                                   .role = role};
}

static void roles_and_marks_decide_between_logs_of_one_history(void **state)
{
    (void)state;
    static const struct {
        enum history_role own, theirs;
        uint64_t their_last;
        bool is_marked;
        enum history_verdict verdict;
    } rows[] = {
        {HISTORY_NO_PAIR, HISTORY_NO_PAIR, 30, false, HISTORY_AGREES},
        {HISTORY_NO_PAIR, HISTORY_NO_PAIR, 12, true, HISTORY_SET_BACK},
        {HISTORY_VOTER, HISTORY_VOTER, 30, false, HISTORY_AGREES},
        {HISTORY_VOTER, HISTORY_VOTER, 30, true, HISTORY_SET_BACK},
        {HISTORY_VOTER, HISTORY_VOTER, OWN_LAST, true, HISTORY_AGREES},
        {HISTORY_VOTER, HISTORY_OFFERED, 30, false, HISTORY_AGREES},
        {HISTORY_VOTER, HISTORY_OFFERED, 30, true, HISTORY_BEHIND},
        {HISTORY_VOTER, HISTORY_STANDBY, 30, false, HISTORY_BEHIND},
        {HISTORY_STANDBY, HISTORY_ONLY_VOTER, 30, false, HISTORY_AGREES},
        {HISTORY_STANDBY, HISTORY_ONLY_VOTER, 30, true, HISTORY_SET_BACK},
        {HISTORY_ONLY_VOTER, HISTORY_STANDBY, OWN_LAST, true, HISTORY_AGREES},
        {HISTORY_ONLY_VOTER, HISTORY_STANDBY, 21, false, HISTORY_BEHIND},
        {HISTORY_ONLY_VOTER, HISTORY_VOTER, 21, false, HISTORY_BEHIND},
        {HISTORY_ONLY_VOTER, HISTORY_ONLY_VOTER, 21, false, HISTORY_SET_BACK},
        {HISTORY_SINGLE, HISTORY_NO_PAIR, 12, true, HISTORY_AGREES},
        {HISTORY_ONLY_VOTER, HISTORY_NO_PAIR, 12, true, HISTORY_AGREES},
        {HISTORY_ONLY_VOTER, HISTORY_NO_PAIR, 21, false, HISTORY_SET_BACK},
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        const struct history_report own = report_of(rows[i].own, OWN_COMMIT, OWN_LAST);
        const struct history_report theirs = report_of(rows[i].theirs, 12, rows[i].their_last);
        if (history_compare(&own_log, &own, &theirs, 0, rows[i].is_marked) != rows[i].verdict)
            fail_msg("row %zu", i);
    }
}

static void other_entries_are_a_divergence_unless_they_may_be_uncommitted(void **state)
{
    (void)state;
    const struct history_report own = report_of(HISTORY_NO_PAIR, OWN_COMMIT, OWN_LAST);
    struct history_report theirs = report_of(HISTORY_NO_PAIR, 9, 12);
    assert_int_equal(history_compare(&own_log, &own, &theirs, DIGEST, false), HISTORY_AGREES);
    assert_int_equal(history_compare(&own_log, &own, &theirs, DIGEST + 2, true),
                     HISTORY_DIVERGED);
    theirs.last_generation = 9; /* the same term was used twice */
    assert_int_equal(history_compare(&own_log, &own, &theirs, 0, false), HISTORY_DIVERGED);
    theirs.last_term = 3;
    assert_int_equal(history_compare(&own_log, &own, &theirs, 0, false), HISTORY_AGREES);
    theirs.commit_index = 12;
    theirs.commit_generation = 9;
    assert_int_equal(history_compare(&own_log, &own, &theirs, 0, false), HISTORY_DIVERGED);
    theirs.commit_index = theirs.last_index = OWN_COMMIT + 1; /* that node must tell */
    assert_int_equal(history_compare(&own_log, &own, &theirs, 0, false), HISTORY_AGREES);
}

static void the_only_voter_overwrites_no_entry_since_it_became_that(void **state)
{
    static const struct {
        const char *name;
        enum history_role own;
        uint64_t members_term, their_last;
        enum history_verdict verdict;
    } rows[] = {
        {"a prefix", HISTORY_ONLY_VOTER, 1, 9, HISTORY_AGREES},
        {"other entries", HISTORY_ONLY_VOTER, 1, 12, HISTORY_DIVERGED},
        {"more entries of an earlier term", HISTORY_ONLY_VOTER, 1, 30, HISTORY_DIVERGED},
        {"left over from before the handover", HISTORY_ONLY_VOTER, 2, 12, HISTORY_AGREES},
        {"both vote", HISTORY_VOTER, 1, 12, HISTORY_AGREES},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct history_report own = report_of(rows[i].own, OWN_COMMIT, OWN_LAST);
        /* After a power cut, a new voter knows neither its commit index nor its generations. */
        const struct history_report theirs = {.commit_index = 1,
                                              .last_index = rows[i].their_last,
                                              .last_term = 1,
                                              .role = HISTORY_VOTER};
        own.members_term = rows[i].members_term;
        if (history_compare(&own_log, &own, &theirs, 0, false) != rows[i].verdict)
            fail_msg("%s", rows[i].name);
    }
}

static void an_only_voter_without_generations_must_have_only_this_logs_entries(void **state)
{
    static const struct {
        const char *name;
        enum history_role theirs;
        uint64_t last_index, last_term;
        uint32_t digest;
        enum history_verdict verdict;
    } rows[] = {
        {"a prefix", HISTORY_ONLY_VOTER, 12, 2, DIGEST, HISTORY_AGREES},
        {"no digest", HISTORY_ONLY_VOTER, 12, 2, 0, HISTORY_AGREES},
        {"another entry", HISTORY_ONLY_VOTER, 12, 2, DIGEST + 2, HISTORY_DIVERGED},
        {"a later term", HISTORY_ONLY_VOTER, 12, 3, 0, HISTORY_DIVERGED},
        {"it has not applied its log yet", HISTORY_ONLY_VOTER, 30, 3, 0, HISTORY_AGREES},
        {"a voter's may be uncommitted", HISTORY_VOTER, 12, 1, DIGEST + 2, HISTORY_AGREES},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        const struct history_report own = report_of(HISTORY_STANDBY, OWN_LAST, OWN_LAST);
        const struct history_report theirs = {.commit_index = rows[i].last_index,
                                              .last_index = rows[i].last_index,
                                              .last_term = rows[i].last_term,
                                              .last_digest = rows[i].digest,
                                              .role = rows[i].theirs};
        if (history_compare(&own_log, &own, &theirs, DIGEST, false) != rows[i].verdict)
            fail_msg("%s", rows[i].name);
    }
}

static void a_log_without_generations_lacks_the_entries_that_have_one(void **state)
{
    static const struct {
        const char *name;
        enum history_role own, theirs;
        uint64_t early_index, last_index;
        enum history_verdict verdict;
    } rows[] = {
        {"a replay", HISTORY_NO_PAIR, HISTORY_NO_PAIR, 8, 30, HISTORY_AGREES},
        {"other entries", HISTORY_NO_PAIR, HISTORY_NO_PAIR, OWN_COMMIT, 30, HISTORY_DIVERGED},
        {"an old only voter", HISTORY_ONLY_VOTER, HISTORY_VOTER, 8, 8, HISTORY_BEHIND},
        {"it has run alone", HISTORY_ONLY_VOTER, HISTORY_VOTER, 30, 30, HISTORY_DIVERGED},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        const struct history_report theirs = report_of(rows[i].theirs, OWN_COMMIT, OWN_LAST);
        const struct history_report own = {.commit_index = rows[i].early_index,
                                           .early_index = rows[i].early_index,
                                           .last_index = rows[i].last_index,
                                           .last_term = 2,
                                           .role = rows[i].own};
        if (history_compare(&(struct generations){0}, &own, &theirs, 0, false) !=
            rows[i].verdict)
            fail_msg("%s", rows[i].name);
    }
}

static void a_verdict_counts_only_for_a_recent_report_of_this_process(void **state)
{
    (void)state;
    static const struct {
        uint64_t heard;
        bool is_taken;
    } steps[] = {{0, false},    {9999, false},  {10000, true},  {15000, true},
                 {14500, true}, {13000, false}, {20001, false}, {20000, true}};
    struct history_member member = {.heard = 0};
    for (size_t i = 0; i < COUNT_OF(steps); i++) {
        member.report.heard = steps[i].heard;
        assert_int_equal(history_take_verdict(&member, 10000, 20000), steps[i].is_taken);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(roles_and_marks_decide_between_logs_of_one_history),
        cmocka_unit_test(other_entries_are_a_divergence_unless_they_may_be_uncommitted),
        cmocka_unit_test(the_only_voter_overwrites_no_entry_since_it_became_that),
        cmocka_unit_test(an_only_voter_without_generations_must_have_only_this_logs_entries),
        cmocka_unit_test(a_log_without_generations_lacks_the_entries_that_have_one),
        cmocka_unit_test(a_verdict_counts_only_for_a_recent_report_of_this_process),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
