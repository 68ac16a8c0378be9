/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "cluster/ha/voters.h"
#include "replication/replica.h"

enum { SELF = 1, START_MS = 1000 };

/* The next step for three voters, of which the third may be down, and one standby. */
static struct voter_plan_step look(struct voters *v, bool is_third_alive, uint64_t now_ms)
{
    const struct voters_node nodes[] = {{.id = 1, .group = "", .is_alive = true},
                                        {.id = 2, .group = "", .is_alive = true},
                                        {.id = 3, .group = "", .is_alive = is_third_alive},
                                        {.id = 4, .group = "", .is_alive = true}};
    const struct replica_group group = {.is_leader = true,
                                        .member_count = 4,
                                        .members = {{1, MEMBERSHIP_VOTER, true, false},
                                                    {2, MEMBERSHIP_VOTER, true, false},
                                                    {3, MEMBERSHIP_VOTER, true, false},
                                                    {4, MEMBERSHIP_STANDBY, true, false}}};
    return voters_next(v, nodes, COUNT_OF(nodes), &group, SELF, now_ms);
}

static void a_dead_voter_has_a_grace_period(void **state)
{
    (void)state;
    struct voters v = {.count = 0};
    assert_int_equal(look(&v, true, START_MS).action, VOTER_PLAN_NOTHING);
    assert_int_equal(look(&v, false, 2ULL * START_MS).action, VOTER_PLAN_NOTHING);
    assert_int_equal(look(&v, false, 2ULL * START_MS + VOTERS_GRACE_MS - 1).action,
                     VOTER_PLAN_NOTHING);
    assert_int_equal(look(&v, true, 3ULL * START_MS + VOTERS_GRACE_MS).action,
                     VOTER_PLAN_NOTHING);
    assert_int_equal(look(&v, false, 4ULL * START_MS + VOTERS_GRACE_MS).action,
                     VOTER_PLAN_NOTHING);
    const struct voter_plan_step step =
        look(&v, false, 4ULL * START_MS + 2ULL * VOTERS_GRACE_MS);
    assert_int_not_equal(step.action, VOTER_PLAN_NOTHING);
}

/* Unlike a node that has recovered, a new node need not first stay up for a while. */
static void a_new_node_votes_at_once(void **state)
{
    (void)state;
    struct voters v = {.count = 0};
    struct voters_node nodes[] = {{.id = 1, .group = "", .is_alive = true},
                                  {.id = 2, .group = ""}};
    const struct replica_group group = {
        .is_leader = true,
        .member_count = 2,
        .members = {{1, MEMBERSHIP_VOTER, true, false}, {2, MEMBERSHIP_STANDBY, true, false}}};
    assert_int_equal(voters_next(&v, nodes, 2, &group, SELF, START_MS).action,
                     VOTER_PLAN_NOTHING);
    nodes[1].is_alive = true;
    const struct voter_plan_step step = voters_next(&v, nodes, 2, &group, SELF, START_MS + 1);
    assert_int_equal(step.action, VOTER_PLAN_PROMOTE);
    assert_int_equal(step.node, 2);
}

static void only_a_leader_plans(void **state)
{
    (void)state;
    struct voters v = {.count = 0};
    const struct voters_node nodes[] = {{.id = 1, .group = "", .is_alive = true},
                                        {.id = 2, .group = "", .is_alive = true}};
    const struct replica_group group = {.member_count = 1,
                                        .members = {{2, MEMBERSHIP_VOTER, true, false}}};
    assert_int_equal(voters_next(&v, nodes, 2, &group, SELF, START_MS).action,
                     VOTER_PLAN_NOTHING);
}

static enum voter_plan_action prefer(struct voters *v, bool is_healthy, uint64_t now_ms)
{
    const struct voters_node nodes[] = {
        {.id = 1, .group = "", .site = "a", .is_alive = true, .is_healthy = true},
        {.id = 2, .group = "", .site = "b", .is_alive = true, .is_healthy = is_healthy}};
    const struct replica_group group = {
        .is_leader = true,
        .member_count = 2,
        .members = {{1, MEMBERSHIP_VOTER, true, false}, {2, MEMBERSHIP_VOTER, true, false}}};
    return voters_next(v, nodes, COUNT_OF(nodes), &group, SELF, now_ms).action;
}

static void the_preferred_site_gets_the_leader_without_flapping(void **state)
{
    (void)state;
    struct voters v = {.leader_site = "b"};
    uint64_t now_ms = START_MS;
    assert_int_equal(prefer(&v, true, now_ms), VOTER_PLAN_NOTHING);
    assert_int_equal(prefer(&v, false, now_ms += VOTERS_SETTLE_MS), VOTER_PLAN_NOTHING);
    assert_int_equal(prefer(&v, true, now_ms += VOTERS_SETTLE_MS - 1), VOTER_PLAN_NOTHING);
    assert_int_equal(prefer(&v, true, now_ms += 1), VOTER_PLAN_TRANSFER);
    assert_int_equal(prefer(&v, true, now_ms += VOTERS_HANDOVER_MS - 1), VOTER_PLAN_NOTHING);
    assert_int_equal(prefer(&v, true, now_ms + 1), VOTER_PLAN_TRANSFER);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_dead_voter_has_a_grace_period),
        cmocka_unit_test(a_new_node_votes_at_once),
        cmocka_unit_test(only_a_leader_plans),
        cmocka_unit_test(the_preferred_site_gets_the_leader_without_flapping),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
