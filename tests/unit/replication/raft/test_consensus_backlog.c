/* SPDX-License-Identifier: Apache-2.0 */
/* A member that is far behind catches up from the log that was retained for it. */
#include "replication/raft/consensus_backlog.h"

#include "tests/support/replicatorworld.h"

enum { MISSED = 6000 };

static void shorten_log(struct node *n)
{
    n->config.keep_entries = n->config.compact_after = 10;
    n->config.flush_size = 1;
}

static uint64_t applied(const struct node *n)
{
    return statedb_index(n->statedb);
}

/* Nodes 1 and 2 retain the log for node 3, which is cut off. */
static struct world *world_with_absent_member(void)
{
    struct world *w = world_new(3);
    w->nodes[2].is_cut_off = true;
    for (size_t i = 0; i < 2; i++) {
        shorten_log(&w->nodes[i]);
        replicator_pin(w->nodes[i].replicator, applied(&w->nodes[2]));
    }
    for (int i = 0; i < 6; i++)
        propose_many(w, leader_of(w), MISSED / 6);
    return w;
}

/* Checks that the member receives at most one batch per millisecond. */
static void catch_up_in_batches(struct world *w)
{
    struct node *late = &w->nodes[2];
    late->is_cut_off = false;
    late->received_size = 0;
    for (int ms = 0; applied(late) < applied(leader_of(w)); ms++) {
        const uint64_t before = atomic_cell_get(&late->shared.last_index);
        assert_true(ms < 1000);
        world_pass(w, 1);
        if (before + 2 * (uint64_t)CONSENSUS_BACKLOG_ENTRIES_MAX < applied(leader_of(w)))
            assert_in_range(atomic_cell_get(&late->shared.last_index), before,
                            before + CONSENSUS_BACKLOG_ENTRIES_MAX);
    }
    assert_int_equal(late->wanted_index, 0);
}

static void old_entries_come_compressed_in_batches(void **state)
{
    (void)state;
    struct world *w = world_with_absent_member();
    catch_up_in_batches(w);
    assert_true(w->nodes[2].received_size < MISSED * (size_t)COMMAND_HEADER_SIZE / 2);
    world_free(w);
}

/* The retained log spans several terms, and a restart loads only its tail. */
static void the_retained_log_outlasts_restarts(void **state)
{
    (void)state;
    struct world *w = world_with_absent_member();
    w->loaded_max = 5;
    for (uint64_t life = 0; life < 4; life++) {
        const uint64_t id = 1 + life % 2;
        struct node *n = &w->nodes[id - 1];
        node_kill(n);
        node_start(w, id, false, 100 + life);
        shorten_log(n);
        replicator_pin(n->replicator, applied(&w->nodes[2]));
        world_pass(w, 3000);
        propose_many(w, leader_of(w), 200);
        assert_true(atomic_cell_get(&n->shared.first_index) <= applied(&w->nodes[2]));
    }
    catch_up_in_batches(w);
    world_free(w);
}

static void compaction_ends_a_backlog(void **state)
{
    (void)state;
    struct world *w = world_with_absent_member();
    struct node *late = &w->nodes[2], *leader = leader_of(w);
    const uint64_t before = applied(late);
    late->is_cut_off = false;
    while (applied(late) == before)
        world_pass(w, 1);
    late->is_stuck = true;
    replicator_pin(leader->replicator, UINT64_MAX);
    propose_many(w, leader, 20);
    late->is_stuck = false;
    world_pass(w, 4000);
    assert_true(late->wanted_index > 0);
    node_fetch(late, leader);
    world_pass(w, 4000);
    assert_int_equal(applied(late), applied(leader));
    world_free(w);
}

/* Fence o (a libraft workaround): the leader's snapshot offer is answered even if the first
 * acknowledgement is lost. */
static void a_lost_acknowledgement_costs_no_second_snapshot(void **state)
{
    (void)state;
    struct world *w = world_with_absent_member();
    struct node *late = &w->nodes[2], *leader = leader_of(w);
    replicator_pin(leader->replicator, UINT64_MAX);
    propose_many(w, leader, 20);
    late->is_cut_off = false;
    world_pass(w, 3000);
    assert_true(late->wanted_index > 0);
    replicator_pin(leader->replicator, applied(leader));
    late->is_cut_off = true;
    node_fetch(late, leader);
    world_pass(w, 10);
    assert_int_equal(applied(late), applied(leader));
    propose_many(w, leader, 500);
    late->wanted_index = 0;
    late->is_cut_off = false;
    world_pass(w, 7000);
    assert_int_equal(late->wanted_index, 0);
    assert_int_equal(applied(late), applied(leader));
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(old_entries_come_compressed_in_batches),
        cmocka_unit_test(the_retained_log_outlasts_restarts),
        cmocka_unit_test(compaction_ends_a_backlog),
        cmocka_unit_test(a_lost_acknowledgement_costs_no_second_snapshot),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
