/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_survivor_of_a_pair_serves_all_users),
        cmocka_unit_test(an_election_changes_no_state),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
