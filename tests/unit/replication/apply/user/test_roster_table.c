/* SPDX-License-Identifier: Apache-2.0 */
/* The tables of RFC 6121, Appendix A, written out independently of the implementation. */
#include "tests/support/unit.h"

#include <stdio.h>
#include <string.h>

#include "replication/apply/user/roster_table.h"

static const char *const names[ROSTER_TABLE_STATES] = {
    "None",    "None + Out", "None + In",  "None + Out+In", "To",
    "To + In", "From",       "From + Out", "Both",
};

enum direction { OUT, IN };

/* One row per state, one column per type: subscribe, unsubscribe, subscribed, unsubscribed. A
 * leading "!": the stanza is routed or delivered; "=": no state change. */
struct table_case {
    const char *name;
    enum direction direction;
    const char *cells[4];
};

static const struct table_case cases[] = {
    {"None", OUT, {"!None + Out", "!=", "=", "="}},
    {"None + Out", OUT, {"!=", "!None", "=", "="}},
    {"None + In", OUT, {"!None + Out+In", "!=", "!From", "!None"}},
    {"None + Out+In", OUT, {"!=", "!None + In", "!From + Out", "!None + Out"}},
    {"To", OUT, {"!=", "!None", "=", "="}},
    {"To + In", OUT, {"!=", "!None + In", "!Both", "!To"}},
    {"From", OUT, {"!From + Out", "!=", "=", "!None"}},
    {"From + Out", OUT, {"!=", "!From", "=", "!None + Out"}},
    {"Both", OUT, {"!=", "!From", "=", "!To"}},
    {"None", IN, {"!None + In", "=", "=", "="}},
    {"None + Out", IN, {"!None + Out+In", "=", "!To", "!None"}},
    {"None + In", IN, {"=", "!None", "=", "="}},
    {"None + Out+In", IN, {"=", "!None + Out", "!To + In", "!None + In"}},
    {"To", IN, {"!To + In", "=", "=", "!None"}},
    {"To + In", IN, {"=", "!To", "=", "!None + In"}},
    {"From", IN, {"=", "!None", "=", "="}},
    {"From + Out", IN, {"=", "!None + Out", "!Both", "!From"}},
    {"Both", IN, {"=", "!To", "=", "!From"}},
};

static const Store__SubscribeKind kinds[4] = {
    STORE__SUBSCRIBE_KIND__SUBSCRIBE_ASK,
    STORE__SUBSCRIBE_KIND__SUBSCRIBE_CANCEL,
    STORE__SUBSCRIBE_KIND__SUBSCRIBE_GRANT,
    STORE__SUBSCRIBE_KIND__SUBSCRIBE_DENY,
};

static enum roster_table_state state_named(const char *name)
{
    for (enum roster_table_state s = ROSTER_TABLE_NONE; s < ROSTER_TABLE_STATES; s++)
        if (strcmp(names[s], name) == 0)
            return s;
    fail_msg("no state %s", name);
    return ROSTER_TABLE_NONE;
}

static void row_matches_the_rfc(void **state)
{
    const struct table_case *c = *state;
    const enum roster_table_state from = state_named(c->name);

    for (int i = 0; i < 4; i++) {
        const char *cell = c->cells[i];
        const bool is_passed = cell[0] == '!';
        cell += is_passed;
        const struct roster_table_move move = c->direction == OUT
                                                  ? roster_table_out(from, kinds[i])
                                                  : roster_table_in(from, kinds[i]);
        const char *to = cell[0] == '=' ? c->name : cell;
        if (move.is_passed != is_passed || strcmp(names[move.state], to) != 0)
            fail_msg("kind %d: %s%s, not %s%s", i, move.is_passed ? "!" : "", names[move.state],
                     is_passed ? "!" : "", to);
        /* Only a subscribe from an existing subscriber gets an automatic reply. */
        assert_int_equal(move.is_answered,
                         c->direction == IN && i == 0 && from >= ROSTER_TABLE_FROM);
    }
}

static void states_and_rows_map_both_ways(void **state)
{
    (void)state;
    for (enum roster_table_state s = ROSTER_TABLE_NONE; s < ROSTER_TABLE_STATES; s++) {
        Store__RosterRow row = STORE__ROSTER_ROW__INIT;
        roster_table_to_row(s, &row);
        assert_int_equal(roster_table_of_row(&row), s);
    }
    /* Contradictory flags are read as the stronger state. */
    Store__RosterRow odd = STORE__ROSTER_ROW__INIT;
    odd.is_to = odd.is_from = odd.is_pending_out = odd.is_pending_in = true;
    assert_int_equal(roster_table_of_row(&odd), ROSTER_TABLE_BOTH);
}

int main(void)
{
    struct CMUnitTest tests[COUNT_OF(cases) + 1];
    char labels[COUNT_OF(cases)][32];
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        (void)snprintf(labels[i], sizeof(labels[i]), "%s %s",
                       cases[i].direction == OUT ? "out" : "in", cases[i].name);
        tests[i] = (struct CMUnitTest){.name = labels[i],
                                       .test_func = row_matches_the_rfc,
                                       .initial_state = UNCONST(&cases[i])};
    }
    tests[COUNT_OF(cases)] = (struct CMUnitTest)cmocka_unit_test(states_and_rows_map_both_ways);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
