/* SPDX-License-Identifier: Apache-2.0 */
/* A leader that cannot commit, and a member that was set back. */
#include "base/sys/dir_tree.h"
#include "tests/support/replicatorworld.h"

static void a_pair_with_a_hung_disk_has_no_leader(void **state)
{
    (void)state;
    for (size_t hung = 0; hung < 2; hung++) {
        struct world *w = world_new(2);
        struct node *healthy = &w->nodes[1 - hung];
        struct call first = {.order = 0}, second = {.order = 0};
        w->nodes[hung].is_stuck = true;
        propose(healthy, &first);
        world_pass(w, 7500);
        assert_false(is_up(&w->nodes[0]) || is_up(&w->nodes[1]));
        assert_int_equal(atomic_cell_get(&healthy->shared.leader_id), 0);
        propose(healthy, &second);
        world_pass(w, 2500);
        assert_int_equal(second.proposal.rc, ERR_NOT_LEADER);
        assert_int_equal(first.proposal.rc, OPEN); /* it may be in the log */
        w->nodes[hung].is_stuck = false;
        world_pass(w, 3000);
        assert_int_equal(first.proposal.rc, 0);
        assert_true(is_up(&w->nodes[0]) && is_up(&w->nodes[1]));
        release(&first, 1);
        release(&second, 1);
        world_free(w);
    }
}

static void a_pause_of_the_process_is_no_outage(void **state)
{
    struct world *w = world_new(1);
    struct call call = {.order = 0};
    (void)state;
    w->nodes[0].is_stuck = true;
    propose(&w->nodes[0], &call);
    world_pass(w, 10);
    w->now_ms += 60000;
    world_pass(w, 200);
    assert_true(is_up(&w->nodes[0]));
    w->nodes[0].is_stuck = false;
    world_pass(w, 10);
    release(&call, 1);
    world_free(w);
}

/* The only node that it meets is a follower, which has restarted since. */
static void a_member_that_lost_its_log_stops_before_it_votes(void **state)
{
    struct world *w = world_new(3);
    (void)state;
    world_pass(w, 2000);
    for (size_t i = 0; i < 3; i++)
        node_kill(&w->nodes[i]);
    assert_int_equal(dir_tree_remove(w->nodes[2].dir), 0);
    w->expected_rc = ERR_CORRUPT;
    node_start(w, 2, false, 222);
    node_start(w, 3, false, 333);
    world_pass(w, 3000);
    assert_int_equal(w->expected_rc, 0);
    assert_true(raftdb_is_lost(w->nodes[2].raftdb));
    assert_int_equal(atomic_cell_get(&w->nodes[2].shared.term), 0);
    assert_false(atomic_cell_get(&w->nodes[1].shared.is_leader));
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_pair_with_a_hung_disk_has_no_leader),
        cmocka_unit_test(a_pause_of_the_process_is_no_outage),
        cmocka_unit_test(a_member_that_lost_its_log_stops_before_it_votes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
