/* SPDX-License-Identifier: Apache-2.0 */
/* Interactions between replicators: forwarding, reads, snapshots and shutdown. */
#include "replication/replicator.h"

#include "tests/support/replicatorworld.h"

/* ---- One node --------------------------------------------------------------------------- */

static void a_single_node_serves_proposals_and_reads(void **state)
{
    (void)state;
    struct world *w = world_new(1);
    struct call call = {.order = 0};
    struct read_index_read read = {.rc = OPEN};
    assert_true(is_up(&w->nodes[0]));
    assert_int_equal(replicator_found(w->nodes[0].replicator), ERR_EXISTS);
    propose(&w->nodes[0], &call);
    replicator_read(w->nodes[0].replicator, &read);
    world_pass(w, 2);
    assert_int_equal(call.proposal.rc, 0);
    assert_int_equal(read.rc, 0);
    release(&call, 1);
    world_free(w);
}

static void an_empty_node_waits_until_it_is_bootstrapped(void **state)
{
    (void)state;
    struct world *w = world_new(0);
    struct node *n = &w->nodes[1];
    node_kill(&w->nodes[0]);
    node_start(w, 2, false, 5);
    world_pass(w, 10000);
    assert_false(is_up(n));
    assert_int_equal(atomic_cell_get(&n->shared.last_index), 0);
    assert_true(n->wake_count <= 20); /* no busy polling */
    assert_int_equal(replicator_found(n->replicator), 0);
    world_pass(w, 100);
    assert_true(is_up(n));
    world_free(w);
}

static void each_start_has_a_new_epoch(void **state)
{
    (void)state;
    struct world *w = world_new(1);
    assert_int_equal(atomic_cell_get(&w->nodes[0].shared.epoch), 1);
    node_kill(&w->nodes[0]);
    node_start(w, 1, true, 12); /* must not bootstrap again */
    world_pass(w, 1000);
    assert_true(is_up(&w->nodes[0]));
    assert_int_equal(atomic_cell_get(&w->nodes[0].shared.epoch), 2);
    world_free(w);
}

/* Every node (here the only one) has run the next version. */
static void an_older_version_cannot_start_again(void **state)
{
    (void)state;
    struct world *w = world_new(1);
    struct call call = {.order = 0};
    Store__NodeUp up = STORE__NODE_UP__INIT;
    up.node_id = 1;
    up.node_name = UNCONST("n");
    up.epoch = 2;
    up.level = COMMAND_LEVEL + 1;
    propose_command(&w->nodes[0], &call, STORE_COMMAND(NODE_UP, node_up, &up));
    world_pass(w, 10);
    assert_int_equal(call.proposal.rc, 0);
    node_kill(&w->nodes[0]);
    w->expected_rc = ERR_FOREIGN;
    node_start(w, 1, false, 12);
    world_pass(w, 1000);
    assert_int_equal(w->expected_rc, 0);
    assert_false(is_up(&w->nodes[0]));
    release(&call, 1);
    world_free(w);
}

/* The restarted node must wait for its disk before it can commit its NodeUp. */
static void a_slow_disk_causes_no_busy_polling(void **state)
{
    (void)state;
    struct world *w = world_new(2);
    struct node *n = &w->nodes[1];
    struct call call = {.order = 0};
    node_kill(n);
    node_start(w, 2, false, 99);
    n->is_stuck = true;
    world_pass(w, 300);
    propose(&w->nodes[0], &call);
    world_pass(w, 2000);
    assert_false(is_up(n));
    assert_true(n->wake_count <= 50);
    n->is_stuck = false;
    world_pass(w, 3000);
    assert_true(is_up(n));
    assert_int_equal(call.proposal.rc, 0);
    release(&call, 1);
    world_free(w);
}

/* A replay that blocked for a second would cause an election timeout. */
static void a_long_replay_yields_to_messages(void **state)
{
    (void)state;
    enum { CALLS = 12000 };
    struct world *w = world_new(1);
    struct call *calls = mem_zeroed(CALLS, sizeof(*calls));
    for (size_t i = 0; i < CALLS; i++)
        propose(&w->nodes[0], &calls[i]);
    world_pass(w, 100);
    assert_int_equal(calls[CALLS - 1].proposal.rc, 0);
    const uint64_t last = statedb_index(w->nodes[0].statedb);
    node_kill(&w->nodes[0]); /* its state was never flushed */
    node_start(w, 1, false, 12);
    world_pass(w, 100);
    assert_true(statedb_index(w->nodes[0].statedb) > last);
    assert_true(w->nodes[0].run_count_max <= 8);
    release(calls, CALLS);
    free(calls);
    world_free(w);
}

/* ---- Forwarding ------------------------------------------------------------------------- */

static void followers_proposals_are_answered_in_order(void **state)
{
    (void)state;
    struct world *w = world_new(3);
    struct call calls[40] = {{.order = 0}};
    for (size_t i = 0; i < COUNT_OF(calls); i++)
        propose(&w->nodes[i % 2 + 1], &calls[i]);
    world_pass(w, 5);
    for (size_t i = 0; i < COUNT_OF(calls); i++) {
        assert_int_equal(calls[i].proposal.rc, 0);
        if (i > 1)
            assert_true(calls[i].order > calls[i - 2].order);
    }
    release(calls, COUNT_OF(calls));
    world_free(w);
}

static void a_lost_batch_is_resent(void **state)
{
    (void)state;
    struct world *w = world_new(2);
    struct call calls[3] = {{.order = 0}};
    w->lost_kind = RAFT_RPC_PROPOSE;
    w->lost_count = 1;
    propose(&w->nodes[1], &calls[0]);
    world_pass(w, 10);
    propose(&w->nodes[1], &calls[1]); /* must not overtake the lost one */
    world_pass(w, 10);
    assert_int_equal(calls[0].proposal.rc, OPEN);
    assert_int_equal(calls[1].proposal.rc, OPEN);
    world_pass(w, 600);
    assert_int_equal(calls[0].proposal.rc, 0);
    assert_int_equal(calls[1].proposal.rc, 0);
    assert_true(calls[0].order < calls[1].order);
    w->lost_count = 1; /* the retry timeout has not grown */
    propose(&w->nodes[1], &calls[2]);
    world_pass(w, 600);
    assert_int_equal(calls[2].proposal.rc, 0);
    release(calls, COUNT_OF(calls));
    world_free(w);
}

static void without_a_leader_requests_fail_after_two_seconds(void **state)
{
    (void)state;
    struct world *w = world_new(2);
    struct call sent = {.order = 0}, waiting = {.order = 0};
    struct read_index_read read = {.rc = OPEN};
    w->nodes[0].is_cut_off = true;
    propose(&w->nodes[1], &sent);
    world_pass(w, 1200); /* the leader times out */
    assert_int_equal(atomic_cell_get(&w->nodes[1].shared.leader_id), 0);
    propose(&w->nodes[1], &waiting);
    replicator_read(w->nodes[1].replicator, &read);
    world_pass(w, 300);
    assert_int_equal(waiting.proposal.rc, OPEN);
    world_pass(w, 1500);
    assert_int_equal(waiting.proposal.rc, ERR_NOT_LEADER);
    assert_int_equal(read.rc, ERR_NOT_LEADER);
    assert_int_equal(sent.proposal.rc, OPEN); /* may be in the log, so it stays pending */
    w->nodes[0].is_cut_off = false;
    world_pass(w, 3000);
    assert_int_equal(sent.proposal.rc, 0);
    release(&sent, 1);
    release(&waiting, 1);
    world_free(w);
}

/* Node 3 forwards a proposal whose header names node 2 as the proposer. */
static void a_forged_proposer_is_ignored(void **state)
{
    (void)state;
    struct world *w = world_new(3);
    struct node *leader = &w->nodes[0];
    struct call forged = {.order = 0}, honest = {.order = 0};
    propose(&w->nodes[1], &forged);
    struct strbuf *command = &forged.proposal.command;
    struct strbuf bytes = {0};
    struct strbuf entry = {0};
    strbuf_add(&entry, strbuf_span(command));
    world_pass(w, 10);
    assert_int_equal(forged.proposal.rc, 0);
    const uint64_t last = atomic_cell_get(&leader->shared.last_index);
    const uint64_t next = forged.proposal.sequence + 1;
    command_propose(entry.data, 2, atomic_cell_get(&w->nodes[1].shared.epoch), next, next);
    const struct span span = strbuf_span(&entry);
    const struct raft_rpc m = {.kind = RAFT_RPC_PROPOSE, .entries = &span, .entry_count = 1};
    raft_rpc_format(&m, &bytes);
    replicator_received(leader->replicator, 3, strbuf_span(&bytes));
    world_pass(w, 10);
    assert_int_equal(atomic_cell_get(&leader->shared.last_index), last);
    propose(&w->nodes[1], &honest);
    world_pass(w, 10);
    assert_int_equal(honest.proposal.rc, 0);
    strbuf_done(&bytes);
    strbuf_done(&entry);
    release(&forged, 1);
    release(&honest, 1);
    world_free(w);
}

static void a_leader_with_a_full_disk_transfers_leadership(void **state)
{
    (void)state;
    struct world *w = world_new(3);
    struct call own = {.order = 0}, forwarded = {.order = 0};
    w->nodes[0].is_full = true;
    propose(&w->nodes[0], &own);
    propose(&w->nodes[1], &forwarded);
    world_pass(w, 2000);
    assert_int_equal(own.proposal.rc, ERR_NO_SPACE);
    assert_int_equal(forwarded.proposal.rc, 0);
    assert_ptr_not_equal(leader_of(w), &w->nodes[0]);
    release(&own, 1);
    release(&forwarded, 1);
    world_free(w);
}

/* A proposal that the new leader dropped would be resent only after half a second. The new
 * leader's disk may be the last to store the first entry of its term. */
static void a_leadership_transfer_delays_no_proposal(void **state)
{
    (void)state;
    struct world *w = world_new(3);
    struct node *next = &w->nodes[1];
    struct call calls[3] = {{.order = 0}};
    replicator_change(leader_of(w)->replicator, CONSENSUS_TRANSFER, next->id, MEMBERSHIP_VOTER);
    for (size_t i = 0; i < COUNT_OF(calls); i++)
        propose(&w->nodes[i], &calls[i]);
    next->is_stuck = true;
    world_pass(w, 20);
    assert_ptr_equal(leader_of(w), next);
    next->is_stuck = false;
    world_pass(w, 20);
    for (size_t i = 0; i < COUNT_OF(calls); i++)
        assert_int_equal(calls[i].proposal.rc, 0);
    release(calls, COUNT_OF(calls));
    world_free(w);
}

/* ---- Reads ------------------------------------------------------------------------------ */

struct lost_case {
    const char *name;
    enum raft_rpc_kind kind;
};

static const struct lost_case lost_cases[] = {
    {"a lost read index request is retried", RAFT_RPC_READ_ASK},
    {"a lost read index response is retried", RAFT_RPC_READ_ANSWER},
    {"a lost term request is retried", RAFT_RPC_TERM_ASK},
    {"a lost term response is retried", RAFT_RPC_TERM_ANSWER},
};

/* The read is retried even while proposals keep succeeding. */
static void lost_read_messages_are_retried(void **state)
{
    const struct lost_case *c = *state;
    struct world *w = world_new(2);
    struct read_index_read read = {.rc = OPEN};
    struct call call = {.order = 0};
    w->lost_kind = c->kind;
    w->lost_count = 1;
    replicator_read(w->nodes[1].replicator, &read);
    for (int i = 0; i < 12; i++) {
        propose(&w->nodes[i % 2], &call);
        world_pass(w, 100);
        assert_int_equal(call.proposal.rc, 0);
        assert_int_equal(read.rc, i < 4 ? OPEN : read.rc);
    }
    assert_int_equal(w->lost_count, 0);
    assert_int_equal(read.rc, 0);
    release(&call, 1);
    world_free(w);
}

/* Otherwise a stale response to a request from before the restart could satisfy a new read. */
static void a_restarted_node_uses_different_read_rounds(void **state)
{
    (void)state;
    struct world *w = world_new(2);
    uint64_t rounds[2];
    for (uint64_t life = 0; life < 2; life++) {
        struct read_index_read read = {.rc = OPEN};
        node_kill(&w->nodes[1]);
        node_start(w, 2, false, 1000 + life * 1000);
        world_pass(w, 2000);
        replicator_read(w->nodes[1].replicator, &read);
        world_pass(w, 10);
        assert_int_equal(read.rc, 0);
        rounds[life] = w->last_round;
    }
    assert_int_not_equal(rounds[0], rounds[1]);
    world_free(w);
}

/* ---- Snapshots --------------------------------------------------------------------------- */

/* Changes a node's state directly, bypassing its replicator. */
static void node_spoil(const struct node *n)
{
    const struct statedb_applied applied = *statedb_get_applied(n->statedb);
    struct statedb_batch *b = statedb_batch_begin(n->statedb);
    statedb_put(b, KEYSPACE_USERS, SPAN("nobody"), SPAN(""));
    assert_int_equal(statedb_batch_commit(b, applied.index, applied.term), 0);
}

/* Compacts the other nodes' logs past the end of this node's log. */
static void leave_behind(struct world *w, struct node *late)
{
    late->is_cut_off = true;
    for (size_t i = 0; i < NODES_MAX; i++) {
        w->nodes[i].config.keep_entries = w->nodes[i].config.compact_after = 10;
        w->nodes[i].config.flush_size = 1;
    }
    for (int i = 0; i < 5; i++)
        propose_many(w, leader_of(w), 50);
    late->is_cut_off = false;
    world_pass(w, 3000);
    assert_true(late->wanted_index > 0);
}

static void standby_that_needs_a_snapshot_is_not_caught_up(void **state)
{
    (void)state;
    struct world *w = world_new(3);
    struct replicator *leader = leader_of(w)->replicator;
    replicator_change(leader, CONSENSUS_MEMBER_SET, 3, MEMBERSHIP_STANDBY);
    world_pass(w, 500);
    replicator_change(leader, CONSENSUS_CATCH_UP, 3, MEMBERSHIP_STANDBY);
    world_pass(w, 1000);
    assert_true(replicator_is_caught_up(leader, 3));

    leave_behind(w, &w->nodes[2]);
    assert_false(replicator_is_caught_up(leader, 3));
    node_fetch(&w->nodes[2], leader_of(w));
    world_pass(w, 3000);
    assert_true(replicator_is_caught_up(leader, 3));
    world_free(w);
}

static void a_verdict_on_the_old_state_ignores_a_new_snapshot(void **state)
{
    (void)state;
    struct world *w = world_new(3);
    struct node *sick = &w->nodes[2];
    struct call call = {.order = 0};
    node_spoil(sick);
    propose_many(w, &w->nodes[0], STATE_CHECK_EVERY);
    Store__StateVerdict verdict = STORE__STATE_VERDICT__INIT;
    verdict.index = atomic_cell_get(&w->nodes[0].shared.check_index);
    verdict.hash = atomic_cell_get(&w->nodes[0].shared.check_hash);
    assert_int_equal(verdict.index, STATE_CHECK_EVERY);
    assert_int_equal(verdict.hash, atomic_cell_get(&w->nodes[1].shared.check_hash));
    assert_int_not_equal(verdict.hash, atomic_cell_get(&sick->shared.check_hash));

    leave_behind(w, sick);
    node_fetch(sick, leader_of(w));
    world_pass(w, 1000);
    propose_command(leader_of(w), &call, STORE_COMMAND(STATE_VERDICT, state_verdict, &verdict));
    world_pass(w, 100);
    assert_int_equal(call.proposal.rc, 0);
    assert_int_equal(statedb_index(sick->statedb), statedb_index(leader_of(w)->statedb));
    assert_int_equal(statedb_get_applied(sick->statedb)->hash,
                     statedb_get_applied(leader_of(w)->statedb)->hash);
    release(&call, 1);
    world_free(w);
}

/* ---- Closing ---------------------------------------------------------------------------- */

static void closing_answers_what_is_in_flight(void **state)
{
    (void)state;
    struct world *w = world_new(2);
    struct call before = {.order = 0}, after = {.order = 0};
    propose(&w->nodes[1], &before);
    replicator_close(w->nodes[1].replicator);
    propose(&w->nodes[1], &after);
    assert_int_equal(after.proposal.rc, ERR_CLOSED);
    assert_false(w->nodes[1].is_closed);
    world_pass(w, 10);
    assert_int_equal(before.proposal.rc, 0);
    assert_true(w->nodes[1].is_closed);
    release(&before, 1);
    release(&after, 1);
    world_free(w);
}

/* The leader is partitioned while the last proposal is in flight. */
static void closing_completes_without_a_leader(void **state)
{
    (void)state;
    struct world *w = world_new(2);
    struct call call = {.order = 0};
    propose(&w->nodes[1], &call);
    w->nodes[0].is_cut_off = true;
    replicator_close(w->nodes[1].replicator);
    world_pass(w, 1000);
    assert_int_equal(call.proposal.rc, OPEN);
    world_pass(w, 5000);
    assert_int_equal(call.proposal.rc, ERR_UNKNOWN);
    assert_true(w->nodes[1].is_closed);
    release(&call, 1);
    world_free(w);
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_single_node_serves_proposals_and_reads),
        cmocka_unit_test(an_empty_node_waits_until_it_is_bootstrapped),
        cmocka_unit_test(each_start_has_a_new_epoch),
        cmocka_unit_test(an_older_version_cannot_start_again),
        cmocka_unit_test(a_slow_disk_causes_no_busy_polling),
        cmocka_unit_test(a_long_replay_yields_to_messages),
        cmocka_unit_test(followers_proposals_are_answered_in_order),
        cmocka_unit_test(a_lost_batch_is_resent),
        cmocka_unit_test(without_a_leader_requests_fail_after_two_seconds),
        cmocka_unit_test(a_forged_proposer_is_ignored),
        cmocka_unit_test(a_leader_with_a_full_disk_transfers_leadership),
        cmocka_unit_test(a_leadership_transfer_delays_no_proposal),
        cmocka_unit_test(a_restarted_node_uses_different_read_rounds),
        cmocka_unit_test(standby_that_needs_a_snapshot_is_not_caught_up),
        cmocka_unit_test(a_verdict_on_the_old_state_ignores_a_new_snapshot),
        cmocka_unit_test(closing_answers_what_is_in_flight),
        cmocka_unit_test(closing_completes_without_a_leader),
    };
    struct CMUnitTest rows[COUNT_OF(tests) + COUNT_OF(lost_cases)];
    memcpy(rows, tests, sizeof(tests));
    for (size_t i = 0; i < COUNT_OF(lost_cases); i++)
        rows[COUNT_OF(tests) + i] =
            (struct CMUnitTest){.name = lost_cases[i].name,
                                .test_func = lost_read_messages_are_retried,
                                .initial_state = (void *)&lost_cases[i]};
    return cmocka_run_group_tests(rows, NULL, NULL);
}
