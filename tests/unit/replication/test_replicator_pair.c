/* SPDX-License-Identifier: Apache-2.0 */
/* The handover of a vote and the takeover, on two replicators. */
#include "replication/read/read.h"
#include "replication/replicator_core.h"
#include "tests/support/failing_reads.h"
#include "tests/support/replicatorworld.h"

enum { ELECTION_MS = 3000 };

static void hand_over(struct node *n)
{
    for (int i = 0; i < 10; i++) {
        replicator_pair_hand_over(n->replicator);
        world_pass(n->world, 20);
    }
}

static void restart(struct node *n)
{
    node_kill(n);
    node_start(n->world, n->id, false, n->world->now_ms);
    world_pass(n->world, ELECTION_MS);
}

static struct replica_member member_at(const struct node *at, const struct node *n)
{
    struct replica_group group;
    replicator_look(at->replicator, &group);
    return group.members[n->id - 1];
}

static bool votes(const struct node *at, const struct node *n)
{
    return member_at(at, n).role == MEMBERSHIP_VOTER;
}

static void assert_commits(struct node *n)
{
    struct call call = {.order = 0};
    propose(n, &call);
    world_pass(n->world, 20);
    assert_int_equal(call.proposal.rc, 0);
    release(&call, 1);
}

static void assert_takeover(struct node *n, enum pair_takeover answer)
{
    assert_int_equal(replicator_pair_take_over(n->replicator), answer);
    world_pass(n->world, ELECTION_MS);
    if (answer == PAIR_TAKEOVER_BEGUN)
        assert_commits(n);
}

static bool has_diverged(const struct node *n, const struct node *survivor)
{
    READ_OWNED Store__NodeRow *row = NULL;
    struct replica_group group;
    replicator_look(n->replicator, &group);
    assert_int_equal(read_node(statedb_view(survivor->statedb), n->id, &row), 1);
    assert_true(row->is_down && !row->is_removed && row->takeover);
    return pair_has_diverged(
        &group.history, row->takeover, &survivor->replicator->history.generations,
        replicator_history_digest(survivor->replicator, group.history.commit_index));
}

static void either_node_hands_over_within_two_heartbeats(void **state)
{
    (void)state;
    for (size_t i = 0; i < 2; i++) {
        struct world *w = world_new(2);
        struct node *stopping = &w->nodes[i], *staying = &w->nodes[1 - i];
        hand_over(stopping);
        assert_false(votes(stopping, stopping));
        assert_true(member_at(staying, stopping).is_stopping);
        node_kill(stopping);
        assert_commits(staying);
        hand_over(staying); /* the last voter keeps its vote */
        assert_commits(staying);

        restart(stopping);
        assert_false(member_at(staying, stopping).is_stopping);
        assert_false(member_at(staying, stopping).is_caught_up);
        assert_takeover(stopping, PAIR_TAKEOVER_NO_VOTE);
        add_voter(w, stopping->id);
        node_kill(staying);
        restart(stopping);
        assert_takeover(stopping, PAIR_TAKEOVER_BEGUN);
        world_free(w);
    }
}

static void a_leader_that_lacks_committed_entries_is_a_conflict(void **state)
{
    (void)state;
    struct world *w = world_new(2);
    struct node *n2 = &w->nodes[1];
    assert_commits(n2);
    const uint64_t index = statedb_get_applied(n2->statedb)->index;
    const uint64_t term = statedb_get_applied(n2->statedb)->term;
    struct consensus_message m = {.type = CONSENSUS_APPEND,
                                  .term = term + 1,
                                  .prev_log_index = index,
                                  .prev_log_term = term};
    assert_false(replicator_pair_is_conflict(n2->replicator, &m));
    m.prev_log_term++;
    assert_true(replicator_pair_is_conflict(n2->replicator, &m));
    m.prev_log_index++;
    assert_false(replicator_pair_is_conflict(n2->replicator, &m));

    m.type = CONSENSUS_INSTALL;
    m.snapshot.index = index + 100;
    assert_true(replicator_pair_is_conflict(n2->replicator, &m));
    hand_over(n2);
    assert_false(replicator_pair_is_conflict(n2->replicator, &m));
    world_free(w);
}

static void the_mark_outlasts_a_crash_until_the_offer_is_void(void **state)
{
    (void)state;
    struct world *w = world_new(2);
    struct node *n1 = &w->nodes[0], *n2 = &w->nodes[1];
    n1->is_full = true; /* so it declines */
    hand_over(n2);
    assert_true(votes(n1, n2));
    n1->is_full = false;
    n1->is_cut_off = true;
    restart(n2);
    assert_takeover(n2, PAIR_TAKEOVER_NO_VOTE);
    assert_false(atomic_cell_get(&n2->shared.is_needed));
    n1->is_cut_off = false;
    world_pass(w, ELECTION_MS);
    assert_takeover(n2, PAIR_TAKEOVER_BEGUN);
    world_free(w);
}

static void a_late_offer_of_an_earlier_process_is_ignored(void **state)
{
    (void)state;
    struct world *w = world_new(2);
    struct node *n1 = &w->nodes[0], *n2 = &w->nodes[1];
    const uint64_t former = n2->replicator->boot_id;
    node_kill(n2);
    node_start(w, 2, false, former + 1);
    n1->is_stuck = true;
    world_pass(w, 300); /* the leader has the NodeUp in its log, but cannot apply it */
    replicator_pair_offered(n1->replicator, 2, former);
    n1->is_stuck = false;
    world_pass(w, 300);
    replicator_pair_offered(n1->replicator, 2, former);
    assert_true(votes(n1, n2));
    replicator_pair_offered(n1->replicator, 2, former + 1);
    assert_false(votes(n1, n2));
    world_free(w);
}

static void a_demotion_that_the_leader_loses_blocks_no_election(void **state)
{
    (void)state;
    struct world *w = world_new(2);
    struct node *n1 = &w->nodes[0], *n2 = &w->nodes[1];
    n1->is_stuck = true;
    hand_over(n2);
    assert_false(votes(n1, n2));
    assert_true(votes(n2, n2));
    node_kill(n2);
    restart(n1);
    restart(n2);
    assert_commits(n1);
    world_free(w);
}

static void a_takeover_keeps_the_log_and_answers_open_proposals(void **state)
{
    (void)state;
    for (size_t i = 0; i < 2; i++) {
        struct world *w = world_new(2);
        struct node *survivor = &w->nodes[i], *partner = &w->nodes[1 - i];
        struct call open = {.order = 0};
        assert_commits(partner);
        partner->is_cut_off = true;
        propose(survivor, &open);
        world_pass(w, ELECTION_MS);
        assert_int_equal(open.proposal.rc, OPEN);
        assert_takeover(survivor, PAIR_TAKEOVER_BEGUN);
        assert_int_equal(open.proposal.rc, 0);
        release(&open, 1);
        assert_takeover(survivor, PAIR_TAKEOVER_ALONE);
        partner->is_cut_off = false;
        restart(survivor);
        assert_commits(survivor);
        assert_false(has_diverged(partner, survivor));

        assert_takeover(partner, PAIR_TAKEOVER_BEGUN);
        assert_true(has_diverged(partner, survivor));
        assert_true(has_diverged(survivor, partner));
        world_free(w);
    }
}

static void a_late_answer_does_not_reach_the_partner(void **state)
{
    (void)state;
    struct world *w = world_new(2);
    struct node *n1 = &w->nodes[0], *n2 = &w->nodes[1];
    (void)read_index_asked(&n1->replicator->reads, n2->id, 1);
    assert_takeover(n1, PAIR_TAKEOVER_BEGUN);
    assert_false(has_diverged(n2, n1));
    world_free(w);
}

static void a_third_member_prevents_both(void **state)
{
    (void)state;
    struct world *w = world_new(2);
    struct node *n1 = &w->nodes[0], *n2 = &w->nodes[1];
    node_start(w, 3, false, 33);
    replicator_change(n1->replicator, CONSENSUS_MEMBER_SET, 3, MEMBERSHIP_STANDBY);
    world_pass(w, 500);
    hand_over(n2);
    assert_true(votes(n1, n2));
    assert_takeover(n2, PAIR_TAKEOVER_NO_PAIR);
    world_free(w);
}

static void histories_are_compared_with_the_end_of_the_log(void **state)
{
    (void)state;
    static const struct {
        const char *name;
        struct pair_history history;
        bool has_diverged;
    } rows[] = {
        {"the same log", {.index = 10, .term = 3, .is_voter = true, .partner = 1}, false},
        {"a standby that is behind",
         {.index = 4, .term = 2, .is_voter = false, .partner = 0},
         false},
        {"a later entry", {.index = 11, .term = 3, .is_voter = true, .partner = 1}, true},
        {"a later term", {.index = 9, .term = 4, .is_voter = true, .partner = 1}, true},
        {"the only voter", {.index = 9, .term = 3, .is_voter = true, .partner = 0}, true},
        {"the only voter, which waits",
         {.index = 9, .term = 3, .is_voter = true, .is_waiting = true},
         false},
        {"another partner", {.index = 9, .term = 3, .is_voter = true, .partner = 7}, true},
    };
    const Store__PairTakeover takeover = {.last_index = 10, .last_term = 3, .survivor_id = 1};
    for (size_t i = 0; i < COUNT_OF(rows); i++)
        if (pair_has_diverged(&rows[i].history, &takeover, &(struct generations){0}, 0) !=
            rows[i].has_diverged)
            fail_msg("%s", rows[i].name);
}

static void a_failed_read_does_not_end_the_only_voters_wait(void **state)
{
    struct world *w = world_new(2);
    struct node *voter = &w->nodes[0];
    (void)state;
    hand_over(&w->nodes[1]);
    node_kill(&w->nodes[1]);
    restart(voter);
    FAILING_READS_EACH (nth) {
        replicator_pair_turn(voter->replicator);
        assert_int_equal(replicator_pair_wait(voter->replicator), PAIR_WAIT_PARTNER);
    }
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(either_node_hands_over_within_two_heartbeats),
        cmocka_unit_test(a_leader_that_lacks_committed_entries_is_a_conflict),
        cmocka_unit_test(the_mark_outlasts_a_crash_until_the_offer_is_void),
        cmocka_unit_test(a_late_offer_of_an_earlier_process_is_ignored),
        cmocka_unit_test(a_demotion_that_the_leader_loses_blocks_no_election),
        cmocka_unit_test(a_takeover_keeps_the_log_and_answers_open_proposals),
        cmocka_unit_test(a_late_answer_does_not_reach_the_partner),
        cmocka_unit_test(a_failed_read_does_not_end_the_only_voters_wait),
        cmocka_unit_test(a_third_member_prevents_both),
        cmocka_unit_test(histories_are_compared_with_the_end_of_the_log),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
