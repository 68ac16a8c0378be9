/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "cluster/live/live_route.h"

enum { NOW_MS = 100000, TARGET = 2 };

enum link { UNTRIED, DOWN, FRESH, STEADY };

/* Node 1 chooses a route to node 2. Nodes 3, 4 and 5 may relay. */
struct route_case {
    const char *name;
    enum link links[6];  /* node 1's links, by node */
    const char *reached; /* the relays whose link to node 2 is up */
    uint64_t present, failed, want;
};

static const struct route_case cases[] = {
    {"the direct link", {[2] = STEADY, [3] = STEADY}, "3", 0, 0, 2},
    {"a new link, with no current route", {[2] = FRESH, [3] = STEADY}, "3", 0, 0, 2},
    {"a new link that is already in use", {[2] = FRESH, [3] = STEADY}, "3", 2, 0, 2},
    {"a new link, while a relay works", {[2] = FRESH, [3] = STEADY}, "3", 3, 0, 3},
    {"a steady link, while a relay works", {[2] = STEADY, [3] = STEADY}, "3", 3, 0, 2},
    {"a new link, after the relay is lost", {[2] = FRESH, [3] = DOWN}, "3", 3, 0, 2},
    {"no link was tried yet", {[3] = STEADY}, "3", 0, 0, 0},
    {"a relay", {[2] = DOWN, [3] = STEADY}, "3", 0, 0, 3},
    {"a relay after the link has failed", {[2] = DOWN, [3] = FRESH}, "3", 2, 0, 3},
    {"a relay without a link to the target", {[2] = DOWN, [3] = STEADY}, "", 0, 0, 0},
    {"a relay that we have no link to", {[2] = DOWN, [3] = DOWN}, "3", 0, 0, 0},
    {"the lowest of several relays",
     {[2] = DOWN, [3] = FRESH, [4] = STEADY, [5] = STEADY},
     "543",
     0,
     0,
     3},
    {"the relay that is already in use",
     {[2] = DOWN, [3] = STEADY, [4] = STEADY},
     "34",
     4,
     0,
     4},
    {"the next relay after one that failed",
     {[2] = DOWN, [3] = FRESH, [4] = FRESH, [5] = FRESH},
     "345",
     0,
     3,
     4},
    {"wraps around to the first relay",
     {[2] = DOWN, [3] = FRESH, [4] = FRESH, [5] = FRESH},
     "345",
     0,
     5,
     3},
    {"the failed relay, if there is no other", {[2] = DOWN, [4] = FRESH}, "4", 0, 4, 4},
};

static void choosing(void **state)
{
    const struct route_case *c = *state;
    static struct live_route r;
    const uint64_t target = TARGET;
    r = (struct live_route){.count = 0};
    for (uint64_t id = 2; id < COUNT_OF(c->links); id++)
        if (c->links[id] != UNTRIED)
            live_route_set_link(&r, id, c->links[id] != DOWN,
                                c->links[id] == FRESH ? NOW_MS - LIVE_ROUTE_STEADY_MS + 1
                                                      : NOW_MS - LIVE_ROUTE_STEADY_MS);
    for (const char *third = c->reached; *third; third++)
        live_route_set_reached(&r, (uint64_t)(*third - '0'), &target, 1);
    assert_int_equal(live_route_choose(&r, TARGET, c->present, c->failed, NOW_MS), c->want);
}

static void nodes_are_forgotten(void **state)
{
    static struct live_route r;
    const uint64_t reached[] = {7, 2};
    (void)state;
    live_route_set_link(&r, 2, false, 1);
    live_route_set_link(&r, 3, true, 1);
    live_route_set_reached(&r, 3, reached, 2);
    assert_true(live_route_leads(&r, 3, 2) && live_route_leads(&r, 3, 3));
    assert_false(live_route_leads(&r, 3, 4) || live_route_leads(&r, 2, 2));
    live_route_forget(&r, 3);
    live_route_forget(&r, 9);
    assert_false(live_route_leads(&r, 3, 2));
    for (uint64_t id = 10; id < 10 + 2 * CLUSTER_NODES_MAX; id++)
        live_route_set_link(&r, id, true, 1);
    assert_int_equal(r.count, CLUSTER_NODES_MAX);
    assert_true(live_route_leads(&r, 10, 10));
    assert_false(live_route_leads(&r, 9 + 2 * CLUSTER_NODES_MAX, 9 + 2 * CLUSTER_NODES_MAX));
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
