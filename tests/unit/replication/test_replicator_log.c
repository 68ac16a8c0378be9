/* SPDX-License-Identifier: Apache-2.0 */
/* Deferred replication and group commit, on three nodes. */
#include "tests/support/replicatorworld.h"

enum { CALLS = 20 };

static uint64_t applied_by(const struct node *n)
{
    return statedb_index(n->statedb);
}

static uint64_t last_of(const struct node *n)
{
    return atomic_cell_get(&n->shared.last_index);
}

static void commit_one(struct world *w, struct node *at, uint64_t within_ms)
{
    struct call call = {.order = 0};
    propose(at, &call);
    world_pass(w, within_ms);
    assert_int_equal(call.proposal.rc, 0);
    release(&call, 1);
}

/* Commits until a follower is left out of the quorum, and returns it. */
static struct node *deferred_follower(struct world *w)
{
    for (int i = 0; i < 4; i++)
        commit_one(w, leader_of(w), 1);
    for (size_t i = 0; i < NODES_MAX; i++)
        if (replicator_durable(w->nodes[i].replicator) < applied_by(&w->nodes[i]))
            return &w->nodes[i];
    fail();
    return NULL;
}

static struct node *third_node(struct world *w, const struct node *other)
{
    return &w->nodes[6 - leader_of(w)->id - other->id - 1];
}

static void a_deferred_follower_applies_at_once_and_syncs_later(void **state)
{
    (void)state;
    struct world *w = world_new(3);
    struct node *n = deferred_follower(w);
    const uint64_t durable = replicator_durable(n->replicator);
    for (int i = 0; i < CALLS; i++) {
        commit_one(w, n, 1);
        assert_int_equal(applied_by(n), last_of(leader_of(w)));
        assert_int_equal(replicator_durable(leader_of(w)->replicator), applied_by(n));
        assert_int_equal(replicator_durable(third_node(w, n)->replicator), applied_by(n));
    }
    assert_int_equal(replicator_durable(n->replicator), durable);
    world_pass(w, 50);
    assert_int_equal(replicator_durable(n->replicator), applied_by(n));
    world_free(w);
}

static void a_stalled_quorum_is_replaced(void **state)
{
    (void)state;
    struct world *w = world_new(3);
    struct node *n = deferred_follower(w);
    third_node(w, n)->is_stuck = true;
    commit_one(w, leader_of(w), 22);
    for (int i = 0; i < CALLS; i++)
        commit_one(w, leader_of(w), 1);
    assert_int_equal(replicator_durable(n->replicator), last_of(leader_of(w)));
    world_free(w);
}

static void the_state_is_not_flushed_ahead_of_the_log(void **state)
{
    (void)state;
    struct world *w = world_new(3);
    struct node *n = deferred_follower(w);
    n->is_stuck = true;
    const uint64_t flushed = statedb_get_flushed(n->statedb)->index;
    assert_null(statedb_flush_begin(n->statedb));
    for (int i = 0; i < CALLS; i++)
        commit_one(w, leader_of(w), 1);
    assert_int_equal(statedb_get_flushed(n->statedb)->index, flushed);
    n->is_stuck = false;
    world_pass(w, 2); /* the refused flush is retried */
    assert_true(statedb_get_flushed(n->statedb)->index > flushed);
    assert_true(statedb_get_flushed(n->statedb)->index <= replicator_durable(n->replicator));
    world_free(w);
}

static void a_crash_loses_deferred_entries_only_locally(void **state)
{
    (void)state;
    struct world *w = world_new(3);
    struct node *n = deferred_follower(w);
    const uint64_t id = n->id, committed = applied_by(n);
    node_kill(n);
    node_kill(leader_of(w));
    node_start(w, id, false, 99);
    assert_true(replicator_durable(n->replicator) < committed);
    world_pass(w, 3000);
    assert_ptr_not_equal(leader_of(w), n);
    assert_true(applied_by(n) > committed);
    assert_int_equal(statedb_get_applied(n->statedb)->hash,
                     statedb_get_applied(leader_of(w)->statedb)->hash);
    world_free(w);
}

static void closing_writes_the_deferred_entries(void **state)
{
    (void)state;
    struct world *w = world_new(3);
    struct node *n = deferred_follower(w);
    replicator_close(n->replicator);
    assert_false(n->is_closed);
    world_pass(w, 1);
    assert_true(n->is_closed);
    assert_true(replicator_durable(n->replicator) >= applied_by(n));
    world_free(w);
}

static void a_follower_that_cannot_apply_stops_taking_entries(void **state)
{
    (void)state;
    const uint64_t batch = 50;
    struct world *w = world_new(3);
    struct node *n = deferred_follower(w);
    n->config.flush_size = 1;
    n->config.unapplied_max = batch;
    n->is_flush_stuck = true;
    for (int i = 0; i < CALLS; i++)
        propose_many(w, leader_of(w), batch);
    assert_in_range(last_of(n) - applied_by(n), batch, 3 * batch);
    assert_true(last_of(leader_of(w)) > last_of(n) + 10 * batch);
    n->is_flush_stuck = false;
    world_pass(w, 3000);
    assert_int_equal(applied_by(n), last_of(leader_of(w)));
    assert_int_equal(n->wanted_index, 0);
    world_free(w);
}

/* ---- Group commit ----------------------------------------------------------------------- */

static void propose_marks(struct node *n, struct call *call)
{
    Store__SendMarks marks = STORE__SEND_MARKS__INIT;
    propose_command(n, call, STORE_COMMAND(SEND_MARKS, send_marks, &marks));
}

static void nothing_waits_when_the_log_is_committed(void **state)
{
    (void)state;
    struct world *w = world_new(3);
    for (int i = 0; i < CALLS; i++) {
        struct call mark = {.order = 0};
        commit_one(w, &w->nodes[i % 3], 1);
        propose_marks(&w->nodes[i % 3], &mark);
        world_pass(w, 1);
        assert_int_equal(mark.proposal.rc, 0);
        release(&mark, 1);
    }
    world_free(w);
}

static void entries_wait_for_a_running_commit_but_not_for_long(void **state)
{
    (void)state;
    struct world *w = world_new(3);
    struct node *leader = leader_of(w);
    struct call calls[3] = {{.order = 0}};
    const uint64_t last = last_of(leader);

    for (size_t i = 0; i < 3; i++)
        w->nodes[i].is_cut_off = &w->nodes[i] != leader;
    for (size_t i = 0; i < COUNT_OF(calls); i++) {
        propose(leader, &calls[i]);
        world_pass(w, 1);
        assert_int_equal(last_of(leader), last + 1);
    }
    world_pass(w, 10);
    assert_int_equal(last_of(leader), last + COUNT_OF(calls));
    for (size_t i = 0; i < 3; i++)
        w->nodes[i].is_cut_off = false;
    world_pass(w, 1000);
    for (size_t i = 0; i < COUNT_OF(calls); i++)
        assert_int_equal(calls[i].proposal.rc, 0);
    release(calls, COUNT_OF(calls));
    world_free(w);
}

static void a_deferrable_proposal_is_batched_with_the_next(void **state)
{
    (void)state;
    struct world *w = world_new(3);
    struct node *n = &w->nodes[1];
    Store__Progress progress = STORE__PROGRESS__INIT;
    const Store__Command empty = *STORE_COMMAND(PROGRESS, progress, &progress);
    for (int is_alone = 0; is_alone < 2; is_alone++) {
        struct call call = {.order = 0};
        proposal_fill(&call.proposal, &empty);
        call.proposal.rc = OPEN;
        call.proposal.may_wait = true;
        replicator_propose(n->replicator, &call.proposal);
        world_pass(w, PROPOSAL_WAIT_MS - 10);
        assert_int_equal(call.proposal.rc, OPEN);
        if (is_alone)
            world_pass(w, 12);
        else
            commit_one(w, n, 1);
        assert_int_equal(call.proposal.rc, 0);
        release(&call, 1);
    }
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_deferred_follower_applies_at_once_and_syncs_later),
        cmocka_unit_test(a_stalled_quorum_is_replaced),
        cmocka_unit_test(the_state_is_not_flushed_ahead_of_the_log),
        cmocka_unit_test(a_crash_loses_deferred_entries_only_locally),
        cmocka_unit_test(closing_writes_the_deferred_entries),
        cmocka_unit_test(a_follower_that_cannot_apply_stops_taking_entries),
        cmocka_unit_test(nothing_waits_when_the_log_is_committed),
        cmocka_unit_test(entries_wait_for_a_running_commit_but_not_for_long),
        cmocka_unit_test(a_deferrable_proposal_is_batched_with_the_next),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
