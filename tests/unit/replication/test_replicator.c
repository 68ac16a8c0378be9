/* SPDX-License-Identifier: Apache-2.0 */
/* What replicators do to each other. */
#include "replication/replicator.h"

#include "tests/support/replicatorworld.h"

/* ---- One node --------------------------------------------------------------------------- */

static void a_founder_answers_alone(void **state)
{
    (void)state;
    struct world *w = world_new(1);
    struct call call = {.order = 0};
    struct readindex_read read = {.rc = OPEN};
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

static void a_blank_node_waits_until_it_founds(void **state)
{
    (void)state;
    struct world *w = world_new(0);
    struct node *n = &w->nodes[1];
    node_kill(&w->nodes[0]);
    node_start(w, 2, false, 5);
    world_pass(w, 10000);
    assert_false(is_up(n));
    assert_int_equal(atomic_cell_get(&n->shared.last_index), 0);
    assert_true(n->wake_count <= 20); /* it sleeps */
    assert_int_equal(replicator_found(n->replicator), 0);
    world_pass(w, 100);
    assert_true(is_up(n));
    world_free(w);
}

static void each_life_has_an_epoch(void **state)
{
    (void)state;
    struct world *w = world_new(1);
    assert_int_equal(atomic_cell_get(&w->nodes[0].shared.epoch), 1);
    node_kill(&w->nodes[0]);
    node_start(w, 1, true, 12); /* and what founded a cluster does not found another */
    world_pass(w, 1000);
    assert_true(is_up(&w->nodes[0]));
    assert_int_equal(atomic_cell_get(&w->nodes[0].shared.epoch), 2);
    world_free(w);
}

/* All nodes, this one alone, have been of the next version. */
static void an_older_program_does_not_come_back(void **state)
{
    (void)state;
    struct world *w = world_new(1);
    struct call call = {.order = 0};
    Store__NodeUp up = STORE__NODE_UP__INIT;
    Store__Command command = STORE__COMMAND__INIT;
    up.node_id = 1;
    up.node_name = (char *)(uintptr_t) "n";
    up.epoch = 2;
    up.level = COMMAND_LEVEL + 1;
    command.body_case = STORE__COMMAND__BODY_NODE_UP;
    command.node_up = &up;
    propose_command(&w->nodes[0], &call, &command);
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

/* It waits for its disk before it can say that it is up. */
static void a_slow_disk_keeps_nobody_busy(void **state)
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

/* A replay of a second would cost a leader its office, a follower its leader. */
static void a_long_replay_leaves_room_for_messages(void **state)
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

static void a_lost_run_is_sent_again(void **state)
{
    (void)state;
    struct world *w = world_new(2);
    struct call calls[3] = {{.order = 0}};
    w->lost_kind = PEERMESSAGE_PROPOSE;
    w->lost_count = 1;
    propose(&w->nodes[1], &calls[0]);
    world_pass(w, 10);
    propose(&w->nodes[1], &calls[1]); /* what follows must not overtake it */
    world_pass(w, 10);
    assert_int_equal(calls[0].proposal.rc, OPEN);
    assert_int_equal(calls[1].proposal.rc, OPEN);
    world_pass(w, 600);
    assert_int_equal(calls[0].proposal.rc, 0);
    assert_int_equal(calls[1].proposal.rc, 0);
    assert_true(calls[0].order < calls[1].order);
    w->lost_count = 1; /* the second loss is not waited for any longer */
    propose(&w->nodes[1], &calls[2]);
    world_pass(w, 600);
    assert_int_equal(calls[2].proposal.rc, 0);
    release(calls, COUNT_OF(calls));
    world_free(w);
}

static void without_a_leader_it_says_so_after_two_seconds(void **state)
{
    (void)state;
    struct world *w = world_new(2);
    struct call sent = {.order = 0}, waiting = {.order = 0};
    struct readindex_read read = {.rc = OPEN};
    w->nodes[0].is_cut_off = true;
    propose(&w->nodes[1], &sent);
    world_pass(w, 1200); /* the leader is given up */
    assert_int_equal(atomic_cell_get(&w->nodes[1].shared.leader_id), 0);
    propose(&w->nodes[1], &waiting);
    replicator_read(w->nodes[1].replicator, &read);
    world_pass(w, 300);
    assert_int_equal(waiting.proposal.rc, OPEN);
    world_pass(w, 1500);
    assert_int_equal(waiting.proposal.rc, ERR_NOT_LEADER);
    assert_int_equal(read.rc, ERR_NOT_LEADER);
    assert_int_equal(sent.proposal.rc, OPEN); /* it may be in the log: nobody guesses */
    w->nodes[0].is_cut_off = false;
    world_pass(w, 3000);
    assert_int_equal(sent.proposal.rc, 0);
    release(&sent, 1);
    release(&waiting, 1);
    world_free(w);
}

/* Node 3 says that node 2 has proposed this. */
static void nobody_proposes_in_anothers_name(void **state)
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
    const struct peermessage m = {
        .kind = PEERMESSAGE_PROPOSE, .entries = &span, .entry_count = 1};
    peermessage_format(&m, &bytes);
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

static void a_leader_without_room_hands_over(void **state)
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

/* What the next leader cannot take yet would be lost, and missed only after half a second. Its
 * disk may be the last one to have the entry that its term begins with. */
static void a_change_of_leader_keeps_nobody_waiting(void **state)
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
    enum peermessage_kind kind;
};

static const struct lost_case lost_cases[] = {
    {"a lost question for an index is asked again", PEERMESSAGE_READ_ASK},
    {"a lost index is asked for again", PEERMESSAGE_READ_ANSWER},
    {"a lost question for a term is asked again", PEERMESSAGE_TERM_ASK},
    {"a lost term is asked for again", PEERMESSAGE_TERM_ANSWER},
};

/* Though proposals go on all the while. */
static void what_a_read_needs_is_asked_again(void **state)
{
    const struct lost_case *c = *state;
    struct world *w = world_new(2);
    struct readindex_read read = {.rc = OPEN};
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

/* Else the answer to a question of its former life, which is older, would do. */
static void a_new_life_asks_in_other_rounds(void **state)
{
    (void)state;
    struct world *w = world_new(2);
    uint64_t rounds[2];
    for (uint64_t life = 0; life < 2; life++) {
        struct readindex_read read = {.rc = OPEN};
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

/* ---- The state of another node ---------------------------------------------------------- */

/* Behind its replicator's back. */
static void node_spoil(const struct node *n)
{
    const struct statedb_applied applied = *statedb_get_applied(n->statedb);
    struct statedb_batch *b = statedb_batch_begin(n->statedb);
    statedb_put(b, KEYSPACE_USERS, SPAN("nobody"), SPAN(""));
    assert_int_equal(statedb_batch_commit(b, applied.index, applied.term), 0);
}

/* The logs of all but one node are cut behind its end. */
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

static void a_new_state_is_not_judged_by_the_former(void **state)
{
    (void)state;
    struct world *w = world_new(3);
    struct node *sick = &w->nodes[2];
    struct call call = {.order = 0};
    node_spoil(sick);
    propose_many(w, &w->nodes[0], STATECHECK_EVERY);
    Store__StateVerdict verdict = STORE__STATE_VERDICT__INIT;
    verdict.index = atomic_cell_get(&w->nodes[0].shared.check_index);
    verdict.hash = atomic_cell_get(&w->nodes[0].shared.check_hash);
    assert_int_equal(verdict.index, STATECHECK_EVERY);
    assert_int_equal(verdict.hash, atomic_cell_get(&w->nodes[1].shared.check_hash));
    assert_int_not_equal(verdict.hash, atomic_cell_get(&sick->shared.check_hash));

    leave_behind(w, sick);
    node_fetch(sick, leader_of(w));
    world_pass(w, 1000);
    Store__Command command = STORE__COMMAND__INIT;
    command.body_case = STORE__COMMAND__BODY_STATE_VERDICT;
    command.state_verdict = &verdict;
    propose_command(leader_of(w), &call, &command);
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

/* The leader vanishes while the last proposal is on its way. */
static void closing_ends_though_nobody_answers(void **state)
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
        cmocka_unit_test(a_founder_answers_alone),
        cmocka_unit_test(a_blank_node_waits_until_it_founds),
        cmocka_unit_test(each_life_has_an_epoch),
        cmocka_unit_test(an_older_program_does_not_come_back),
        cmocka_unit_test(a_slow_disk_keeps_nobody_busy),
        cmocka_unit_test(a_long_replay_leaves_room_for_messages),
        cmocka_unit_test(followers_proposals_are_answered_in_order),
        cmocka_unit_test(a_lost_run_is_sent_again),
        cmocka_unit_test(without_a_leader_it_says_so_after_two_seconds),
        cmocka_unit_test(nobody_proposes_in_anothers_name),
        cmocka_unit_test(a_leader_without_room_hands_over),
        cmocka_unit_test(a_change_of_leader_keeps_nobody_waiting),
        cmocka_unit_test(a_new_life_asks_in_other_rounds),
        cmocka_unit_test(standby_that_needs_a_snapshot_is_not_caught_up),
        cmocka_unit_test(a_new_state_is_not_judged_by_the_former),
        cmocka_unit_test(closing_answers_what_is_in_flight),
        cmocka_unit_test(closing_ends_though_nobody_answers),
    };
    struct CMUnitTest rows[COUNT_OF(tests) + COUNT_OF(lost_cases)];
    memcpy(rows, tests, sizeof(tests));
    for (size_t i = 0; i < COUNT_OF(lost_cases); i++)
        rows[COUNT_OF(tests) + i] =
            (struct CMUnitTest){.name = lost_cases[i].name,
                                .test_func = what_a_read_needs_is_asked_again,
                                .initial_state = (void *)&lost_cases[i]};
    return cmocka_run_group_tests(rows, NULL, NULL);
}
