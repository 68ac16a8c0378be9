/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <string.h>

#include "cluster/ha/observed_state.h"
#include "cluster/ha/placement.h"

/* Node 1 is this one and drained; node 2, in its group, is unreachable. */
static void make_nodes(struct cluster_nodes *nodes, size_t count)
{
    *nodes = (struct cluster_nodes){.count = count};
    for (size_t i = 0; i < count; i++)
        nodes->nodes[i] =
            (struct cluster_node){.id = i + 1,
                                  .group = "pair",
                                  .is_voter = true,
                                  .is_self = i == 0,
                                  .is_up = i != 1,
                                  .state = i == 0 ? FAILOVER_IDLE : FAILOVER_BACKUP};
}

static void the_survivor_of_a_pair_serves_all_users(void **state)
{
    static struct cluster_nodes first, second;
    struct placement placement = {.count = 2, .nodes = {{.id = 1}, {.id = 2}}};
    (void)state;

    make_nodes(&first, 2);
    observed_state_apply(&first, NULL, 100);
    assert_true(first.nodes[1].is_down);
    assert_int_equal(first.nodes[1].logged_state, FAILOVER_BACKUP);
    observed_state_place(&first, &placement);
    assert_int_equal(placement.nodes[0].state, FAILOVER_BACKUP);
    assert_int_equal(placement.nodes[1].state, FAILOVER_DOWN);

    make_nodes(&second, 2);
    observed_state_apply(&second, &first, 200);
    assert_int_equal(second.nodes[1].state_us, 100);
}

static void only_a_group_without_high_availability_stays_unknown(void **state)
{
    static struct cluster_nodes nodes;
    (void)state;

    for (int is_ha = 0; is_ha < 2; is_ha++) {
        make_nodes(&nodes, 2);
        for (size_t i = 0; i < nodes.count; i++) {
            nodes.nodes[i].state = FAILOVER_UNKNOWN;
            nodes.nodes[i].state_reason = is_ha ? FAILOVER_NO_REASON : FAILOVER_HA_NOT_ENABLED;
        }
        observed_state_apply(&nodes, NULL, 100);
        assert_int_equal(nodes.nodes[0].state, is_ha ? FAILOVER_BACKUP : FAILOVER_UNKNOWN);
        assert_int_equal(nodes.nodes[1].state, is_ha ? FAILOVER_DOWN : FAILOVER_UNKNOWN);
    }
}

static void an_election_changes_no_state(void **state)
{
    static struct cluster_nodes nodes;
    (void)state;

    make_nodes(&nodes, 3);
    observed_state_apply(&nodes, NULL, 100);
    assert_null(observed_state_find(&nodes, 2));
    assert_int_equal(nodes.nodes[0].state, FAILOVER_IDLE);

    nodes.nodes[2].silent_ms = OBSERVED_STATE_SILENT_MS + 1; /* linked, but hung */
    observed_state_apply(&nodes, NULL, 100);
    assert_true(observed_state_find(&nodes, 3)->is_down);
}

static void a_starting_node_waits_for_its_links(void **state)
{
    static const struct {
        const char *name, *why;
        uint64_t up_ms;
        bool is_lost;
    } rows[] = {
        {"refused, at the start", "connection refused", OBSERVED_STATE_START_MS - 1, false},
        {"still refused", "connection refused", OBSERVED_STATE_START_MS, true},
        {"still connecting", "", OBSERVED_STATE_LINK_MS - 1, false},
        {"never connected", "", OBSERVED_STATE_LINK_MS, true},
    };
    static struct cluster_nodes nodes;
    (void)state;

    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        make_nodes(&nodes, 2);
        nodes.nodes[1].silent_ms = UINT64_MAX;
        memcpy(nodes.nodes[1].why, rows[i].why, strlen(rows[i].why));
        observed_state_await(&nodes, rows[i].up_ms);
        if (observed_state_lacks_quorum(nodes.nodes, nodes.count) != rows[i].is_lost)
            fail_msg("%s", rows[i].name);
    }
}

static void another_nodes_leader_proves_a_quorum(void **state)
{
    static struct cluster_nodes nodes;
    (void)state;

    make_nodes(&nodes, 5);
    nodes.nodes[3].is_up = nodes.nodes[4].is_up = false;
    assert_true(observed_state_lacks_quorum(nodes.nodes, nodes.count));
    nodes.nodes[2].report.leader_id = 5;
    assert_false(observed_state_lacks_quorum(nodes.nodes, nodes.count));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_survivor_of_a_pair_serves_all_users),
        cmocka_unit_test(only_a_group_without_high_availability_stays_unknown),
        cmocka_unit_test(an_election_changes_no_state),
        cmocka_unit_test(a_starting_node_waits_for_its_links),
        cmocka_unit_test(another_nodes_leader_proves_a_quorum),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
