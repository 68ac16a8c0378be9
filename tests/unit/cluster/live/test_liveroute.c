/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "cluster/live/liveroute.h"

enum { NOW_MS = 100000, TARGET = 2 };

enum link { UNTRIED, DOWN, FRESH, STEADY };

/* We are node 1 and want to get to node 2; 3, 4 and 5 may help. */
struct route_case {
    const char *name;
    enum link links[6];  /* ours, by node */
    const char *reached; /* whose links to node 2 are up, of 3, 4 and 5 */
    uint64_t present, failed, want;
};

static const struct route_case cases[] = {
    {"the link", {[2] = STEADY, [3] = STEADY}, "3", 0, 0, 2},
    {"a link that is new, when there was none", {[2] = FRESH, [3] = STEADY}, "3", 0, 0, 2},
    {"a link that is new, and taken", {[2] = FRESH, [3] = STEADY}, "3", 2, 0, 2},
    {"a link that is new, a third node works", {[2] = FRESH, [3] = STEADY}, "3", 3, 0, 3},
    {"a link that is steady, a third node works", {[2] = STEADY, [3] = STEADY}, "3", 3, 0, 2},
    {"a link that is new, the third node has gone", {[2] = FRESH, [3] = DOWN}, "3", 3, 0, 2},
    {"no link was tried yet", {[3] = STEADY}, "3", 0, 0, 0},
    {"a third node", {[2] = DOWN, [3] = STEADY}, "3", 0, 0, 3},
    {"a third node when the link has failed", {[2] = DOWN, [3] = FRESH}, "3", 2, 0, 3},
    {"a third node without a link there", {[2] = DOWN, [3] = STEADY}, "", 0, 0, 0},
    {"a third node that we have no link to", {[2] = DOWN, [3] = DOWN}, "3", 0, 0, 0},
    {"the lowest of several",
     {[2] = DOWN, [3] = FRESH, [4] = STEADY, [5] = STEADY},
     "543",
     0,
     0,
     3},
    {"the one that is taken", {[2] = DOWN, [3] = STEADY, [4] = STEADY}, "34", 4, 0, 4},
    {"the next after one that failed",
     {[2] = DOWN, [3] = FRESH, [4] = FRESH, [5] = FRESH},
     "345",
     0,
     3,
     4},
    {"round to the first", {[2] = DOWN, [3] = FRESH, [4] = FRESH, [5] = FRESH}, "345", 0, 5, 3},
    {"the one that failed, for want of others", {[2] = DOWN, [4] = FRESH}, "4", 0, 4, 4},
};

static void choosing(void **state)
{
    const struct route_case *c = *state;
    static struct liveroute r;
    const uint64_t target = TARGET;
    r = (struct liveroute){.count = 0};
    for (uint64_t id = 2; id < COUNT_OF(c->links); id++)
        if (c->links[id] != UNTRIED)
            liveroute_set_link(&r, id, c->links[id] != DOWN,
                               c->links[id] == FRESH ? NOW_MS - LIVEROUTE_STEADY_MS + 1
                                                     : NOW_MS - LIVEROUTE_STEADY_MS);
    for (const char *third = c->reached; *third; third++)
        liveroute_set_reached(&r, (uint64_t)(*third - '0'), &target, 1);
    assert_int_equal(liveroute_choose(&r, TARGET, c->present, c->failed, NOW_MS), c->want);
}

static void nodes_are_forgotten(void **state)
{
    static struct liveroute r;
    const uint64_t reached[] = {7, 2};
    (void)state;
    liveroute_set_link(&r, 2, false, 1);
    liveroute_set_link(&r, 3, true, 1);
    liveroute_set_reached(&r, 3, reached, 2);
    assert_true(liveroute_leads(&r, 3, 2) && liveroute_leads(&r, 3, 3));
    assert_false(liveroute_leads(&r, 3, 4) || liveroute_leads(&r, 2, 2));
    liveroute_forget(&r, 3);
    liveroute_forget(&r, 9);
    assert_false(liveroute_leads(&r, 3, 2));
    for (uint64_t id = 10; id < 10 + 2 * CLUSTER_NODES_MAX; id++)
        liveroute_set_link(&r, id, true, 1);
    assert_int_equal(r.count, CLUSTER_NODES_MAX);
    assert_true(liveroute_leads(&r, 10, 10));
    assert_false(liveroute_leads(&r, 9 + 2 * CLUSTER_NODES_MAX, 9 + 2 * CLUSTER_NODES_MAX));
}

int main(void)
{
    struct CMUnitTest rows[COUNT_OF(cases) + 1];
    for (size_t i = 0; i < COUNT_OF(cases); i++)
        rows[i] = (struct CMUnitTest){
            .name = cases[i].name, .test_func = choosing, .initial_state = (void *)&cases[i]};
    rows[COUNT_OF(cases)] = (struct CMUnitTest)cmocka_unit_test(nodes_are_forgotten);
    return cmocka_run_group_tests(rows, NULL, NULL);
}
