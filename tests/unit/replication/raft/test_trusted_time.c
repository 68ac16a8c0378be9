/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "replication/raft/trusted_time.h"

#define SECOND TRUSTED_TIME_SECOND_US
#define NOW    (1800000000 * SECOND) /* the true time when the monotonic clock is 0 */

enum { MINUTE = 60, HOUR = 3600, DAY = 86400, YEAR = 365 * DAY };
enum {
    ESTIMATED = TRUSTED_TIME_ESTIMATED,
    GUESSED = TRUSTED_TIME_GUESSED,
    RESUMED = TRUSTED_TIME_RESUMED,
    CONFIRMED = TRUSTED_TIME_CONFIRMED,
};

/* Nodes that all hear each other. Errors are seconds ahead of the true time. */
struct group {
    struct trusted_time nodes[5];
    struct membership members;
    struct trusted_time_facts facts;
    int clocks[5];
    size_t running;
};

static struct trusted_time_facts facts_of(const struct group *g, size_t node)
{
    struct trusted_time_facts f = g->facts;
    f.clock_us = NOW + f.steady_us + g->clocks[node] * SECOND;
    f.members = &g->members;
    return f;
}

static void pass(struct group *g, int seconds)
{
    g->facts.steady_us += seconds * SECOND;
    for (size_t i = 0; i < 4 * g->running; i++) {
        const size_t node = i % g->running;
        const struct trusted_time_facts f = facts_of(g, node);
        struct trusted_time *t = &g->nodes[node];
        trusted_time_update(t, &f);
        const struct trusted_time_sample s = {.node = node + 1,
                                              .steady_us = f.steady_us,
                                              .clock_us = f.clock_us,
                                              .time_us = f.steady_us + t->offset_us,
                                              .basis = t->basis,
                                              .decision = t->decision};
        for (size_t k = 0; k < g->running; k++)
            if (k != node)
                trusted_time_hear(&g->nodes[k], &s);
    }
}

static struct group nodes_of(size_t members, size_t running, int log, int doubt)
{
    struct group g = {.facts = {.log_us = NOW + log * SECOND,
                                .doubt_us = doubt * SECOND,
                                .is_recorded = true},
                      .running = running};
    for (size_t i = 0; i < members; i++)
        (void)membership_set(&g.members, i + 1, MEMBERSHIP_VOTER);
    return g;
}

static int64_t error_of(const struct group *g, size_t node)
{
    return (g->nodes[node].offset_us - NOW) / SECOND;
}

static const struct clock_case {
    const char *name;
    size_t members, running;
    int log, doubt;
    int at_start[5], later[5]; /* the clocks */
    int error, basis;          /* of the first node in the end */
} clock_cases[] = {
    {"a restart", 1, 1, -MINUTE, 0, {0}, {0}, 0, RESUMED},
    {"a small step", 1, 1, -MINUTE, 0, {0}, {3}, 3, RESUMED},
    {"a jump ahead", 1, 1, -MINUTE, 0, {0}, {YEAR}, 0, RESUMED},
    {"a jump back", 1, 1, -MINUTE, 0, {0}, {-YEAR}, 0, RESUMED},
    {"a long gap", 1, 1, -DAY, 0, {0}, {0}, 0, GUESSED},
    {"a jump after a long gap", 1, 1, -DAY, 0, {0}, {YEAR}, 0, GUESSED},
    {"a start ahead", 1, 1, -MINUTE, 0, {YEAR}, {YEAR}, YEAR, GUESSED},
    {"a start ahead, corrected", 1, 1, -MINUTE, 0, {YEAR}, {0}, 0, RESUMED},
    {"a start behind", 1, 1, -MINUTE, 0, {-YEAR}, {-YEAR}, -MINUTE, ESTIMATED},
    {"a start behind, corrected", 1, 1, -MINUTE, 0, {-YEAR}, {0}, 0, RESUMED},
    {"a second start ahead", 1, 1, YEAR - 9, YEAR, {YEAR}, {YEAR}, YEAR, GUESSED},
    {"a right start after a guess", 1, 1, YEAR - 9, YEAR, {0}, {0}, 0, RESUMED},
    {"a pair after a long gap", 2, 2, -YEAR, 0, {0, 0}, {0, 0}, 0, CONFIRMED},
    {"one of a pair jumps", 2, 2, 0, 0, {0, 0}, {YEAR, 0}, 0, CONFIRMED},
    {"one of a pair starts ahead", 2, 2, -9, 0, {YEAR, 0}, {YEAR, 0}, 0, RESUMED},
    {"the same by minutes", 2, 2, -9, 0, {600, 0}, {600, 0}, 0, RESUMED},
    {"one of a pair starts behind", 2, 2, -9, 0, {-DAY, 0}, {-DAY, 0}, 0, RESUMED},
    {"a long gap, one ahead", 2, 2, -DAY, 0, {YEAR, 0}, {YEAR, 0}, 0, GUESSED},
    {"both of a pair jump", 2, 2, 0, 0, {0, 0}, {DAY, DAY}, DAY, CONFIRMED},
    {"one of a pair starts alone", 2, 1, -9, 0, {600}, {600}, 600, RESUMED},
    {"one of three jumps", 3, 3, 0, 0, {0}, {YEAR}, 0, CONFIRMED},
    {"one of three starts ahead", 3, 3, -DAY, 0, {YEAR}, {YEAR}, 0, CONFIRMED},
    {"two of three jump apart", 3, 3, 0, 0, {0}, {DAY, -DAY}, 0, CONFIRMED},
    {"a majority is before the log", 3, 3, YEAR, 0, {0}, {0}, 0, CONFIRMED},
    {"two of five are no majority", 5, 2, -9, 0, {0}, {DAY, DAY}, 0, RESUMED},
};

static void the_rules_choose_the_time(void **state)
{
    (void)state;
    for (size_t i = 0; i < COUNT_OF(clock_cases); i++) {
        const struct clock_case *c = &clock_cases[i];
        struct group g = nodes_of(c->members, c->running, c->log, c->doubt);
        memcpy(g.clocks, c->at_start, sizeof(g.clocks));
        pass(&g, 0);
        memcpy(g.clocks, c->later, sizeof(g.clocks));
        pass(&g, 1);
        pass(&g, 2 * HOUR);
        const struct trusted_time *t = &g.nodes[0];
        if (error_of(&g, 0) != c->error || (int)t->basis != c->basis)
            fail_msg("%s: error %lld, basis %d", c->name, (long long)error_of(&g, 0), t->basis);
    }
}

static void an_operator_decides_for_a_pair_but_not_against_a_majority(void **state)
{
    (void)state;
    for (size_t count = 2; count <= 3; count++) {
        struct group g = nodes_of(count, count, 0, 0);
        pass(&g, 0);
        g.clocks[0] = DAY;
        pass(&g, 1);
        const struct trusted_time_facts f = facts_of(&g, 0);
        trusted_time_confirm(&g.nodes[0], &f);
        pass(&g, 1);
        for (size_t i = 0; i < count; i++)
            assert_int_equal(error_of(&g, i), count == 2 ? DAY : 0);
    }
}

static void a_doubt_that_is_applied_late_makes_the_time_a_guess(void **state)
{
    (void)state;
    struct group g = nodes_of(1, 1, YEAR, 0);
    g.clocks[0] = YEAR;
    pass(&g, 0);
    g.facts.doubt_us = YEAR * SECOND;
    pass(&g, 1);
    assert_int_equal(g.nodes[0].basis, GUESSED);
}

static void a_log_without_a_record_does_not_set_the_time(void **state)
{
    (void)state;
    struct group g = nodes_of(1, 1, YEAR, 0);
    g.facts.is_recorded = false;
    pass(&g, 0);
    assert_int_equal(error_of(&g, 0), 0);
    assert_int_equal(g.nodes[0].basis, ESTIMATED);

    g = nodes_of(1, 1, 0, 0);
    g.facts.is_recorded = false;
    g.clocks[0] = YEAR;
    pass(&g, 0);
    g.facts.log_us += YEAR * SECOND; /* stamped by the guess */
    pass(&g, 1);
    assert_int_equal(g.nodes[0].basis, GUESSED);
}

static void a_lone_node_follows_its_clock(void **state)
{
    (void)state;
    static const struct {
        const char *name;
        int at_start, later; /* the clock */
        int soon, finally;   /* the time */
    } rows[] = {
        {"a pause", 0, DAY, 0, DAY},
        {"a step back", 0, -DAY, 0, -DAY},
        {"a holiday", 16 * DAY, 16 * DAY, 16 * DAY, 16 * DAY},
        {"a start ahead, corrected", YEAR, 0, 0, 0},
        {"a start before the log", -DAY, -DAY, 0, -DAY},
        {"a date before the first release", -9 * YEAR, -9 * YEAR, 0, 0},
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct group g = nodes_of(1, 1, 0, 0);
        g.facts.is_only_voter = true;
        g.facts.earliest_us = NOW;
        g.clocks[0] = rows[i].at_start;
        pass(&g, 0);
        g.clocks[0] = rows[i].later;
        pass(&g, 1);
        const int64_t soon = error_of(&g, 0);
        pass(&g, 20);
        if (soon != rows[i].soon || error_of(&g, 0) != rows[i].finally)
            fail_msg("%s: %lld, then %lld", rows[i].name, (long long)soon,
                     (long long)error_of(&g, 0));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_rules_choose_the_time),
        cmocka_unit_test(a_lone_node_follows_its_clock),
        cmocka_unit_test(an_operator_decides_for_a_pair_but_not_against_a_majority),
        cmocka_unit_test(a_doubt_that_is_applied_late_makes_the_time_a_guess),
        cmocka_unit_test(a_log_without_a_record_does_not_set_the_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
