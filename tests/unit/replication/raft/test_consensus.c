/* SPDX-License-Identifier: Apache-2.0 */
/* Consensus with one and three voters, and its handling of invalid messages and damaged
 * logs. */
#include "replication/raft/consensus.h"

#include "tests/support/consensusworld.h"

/* ---- One voter ------------------------------------------------------------------------ */

static void sole_voter_leads_and_commits_what_is_durable(void **state)
{
    (void)state;
    struct world *w = world_new(1);
    struct node *n = &w->nodes[0];
    assert_int_equal(consensus_role(n->core), CONSENSUS_LEADER);
    assert_int_equal(n->term, 2); /* every start uses a new term */
    assert_int_equal(n->voted_for, 1);
    assert_true(consensus_is_settled(n->core));
    assert_int_equal(n->log[2].type, CONSENSUS_BARRIER);
    assert_int_equal(n->applied, 2);

    n->is_slow = true;
    world_propose(w, n, "one", 1, 0);
    assert_int_equal(n->last, 3);
    assert_int_equal(n->applied, 2); /* not on disk: not committed */
    world_step(w, n,
               (struct consensus_event){
                   .type = CONSENSUS_DURABLE, .generation = n->generation, .index = 3},
               0);
    assert_int_equal(n->applied, 3);
    world_free(w);
}

static void a_sole_voter_takes_a_new_term_on_each_start(void **state)
{
    (void)state;
    struct world *w = world_new(1);
    struct node *n = &w->nodes[0];
    n->is_slow = true;
    world_propose(w, n, "lost in the crash", 1, 0);
    const uint64_t lost_term = n->log[n->last].term;
    const uint64_t lost_index = n->last;
    world_crash(n);
    n->is_slow = false;
    assert_int_equal(world_boot(w, n), 0);
    assert_true(n->last >= lost_index);
    assert_true(n->log[lost_index].term > lost_term);
    world_free(w);
}

static void the_last_remaining_voter_leads_in_a_new_term(void **state)
{
    (void)state;
    struct world *w = world_new(2);
    world_pass(w, 3000);
    struct node *leader = world_leader(w);
    struct node *other = leader == &w->nodes[0] ? &w->nodes[1] : &w->nodes[0];
    const uint64_t term = consensus_term(leader->core);
    world_step(w, leader, member(CONSENSUS_MEMBER_REMOVED, id_of(w, leader), 0), 0);
    world_settle(w);
    world_pass(w, 3000);
    assert_ptr_equal(world_leader(w), other);
    assert_true(consensus_term(other->core) > term);
    world_free(w);
}

/* ---- Three voters ------------------------------------------------------------------------ */

static void three_voters_replicate_the_same_log(void **state)
{
    (void)state;
    struct world *w = world_new(3);
    world_pass(w, 3000);
    struct node *leader = world_leader(w);
    assert_true(consensus_is_settled(leader->core));
    for (int i = 0; i < 50; i++) {
        world_propose(w, leader, "entry", 3, 0);
        world_settle(w);
        /* Fence k (a libraft workaround): followers learn the commit index without waiting for
         * another entry or a heartbeat. */
        for (size_t k = 0; k < 3; k++)
            assert_int_equal(w->nodes[k].applied, leader->last);
    }
    for (size_t k = 0; k < 3; k++)
        for (uint64_t i = 1; i <= leader->last; i++) {
            assert_int_equal(w->nodes[k].log[i].term, leader->log[i].term);
            assert_true(span_equal(w->nodes[k].log[i].payload, leader->log[i].payload));
        }
    world_free(w);
}

static void a_partitioned_leader_is_replaced_and_loses_uncommitted_entries(void **state)
{
    (void)state;
    struct world *w = world_new(3);
    world_pass(w, 3000);
    struct node *old = world_leader(w);
    world_propose(w, old, "committed", 1, 0);
    world_settle(w);
    const uint64_t committed = old->applied;
    w->cut_off = id_of(w, old);
    world_propose(w, old, "alone", 2, 0);
    world_settle(w);
    assert_int_equal(old->applied, committed);
    world_pass(w, 4000);
    struct node *now = world_leader(w);
    assert_ptr_not_equal(now, old);
    assert_true(now->applied >= committed);
    world_propose(w, now, "after", 1, 0);
    world_settle(w);
    w->cut_off = 0;
    world_pass(w, 3000);
    assert_int_equal(old->applied, world_leader(w)->applied);
    assert_true(
        span_equal(old->log[old->last].payload, world_leader(w)->log[old->last].payload));
    world_free(w);
}

static void runs_are_deterministic(void **state)
{
    (void)state;
    uint64_t terms[2];
    uint64_t leaders[2];
    for (int run = 0; run < 2; run++) {
        struct world *w = world_new(3);
        world_pass(w, 5000);
        leaders[run] = id_of(w, world_leader(w));
        terms[run] = consensus_term(world_leader(w)->core);
        world_free(w);
    }
    assert_int_equal(terms[0], terms[1]);
    assert_int_equal(leaders[0], leaders[1]);
}

/* ---- Invalid messages and damaged logs --------------------------------------------------- */

struct bad_message {
    const char *name;
    struct consensus_message message;
    struct consensus_entry entry;
};

static const struct bad_message bad_messages[] = {
    {"no sender", {.type = CONSENSUS_APPEND, .term = 5, .prev_log_index = 1}, {0}},
    {"from itself", {.type = CONSENSUS_VOTE, .from = 1, .term = 5}, {0}},
    {"no term", {.type = CONSENSUS_VOTE, .from = 2}, {0}},
    {"an implausibly high term", {.type = CONSENSUS_VOTE, .from = 2, .term = 1ULL << 40}, {0}},
    {"unknown type", {.type = (enum consensus_message_type)77, .from = 2, .term = 5}, {0}},
    {"index without term",
     {.type = CONSENSUS_APPEND, .from = 2, .term = 5, .prev_log_index = 1},
     {0}},
    {"index UINT64_MAX",
     {.type = CONSENSUS_APPEND,
      .from = 2,
      .term = 5,
      .prev_log_index = UINT64_MAX,
      .prev_log_term = 1},
     {0}},
    {"entry of a later term than the message",
     {.type = CONSENSUS_APPEND,
      .from = 2,
      .term = 5,
      .prev_log_index = 1,
      .prev_log_term = 1,
      .entry_count = 1},
     {6, CONSENSUS_COMMAND, {"x", 1}}},
    {"entry of an unknown type",
     {.type = CONSENSUS_APPEND,
      .from = 2,
      .term = 5,
      .prev_log_index = 1,
      .prev_log_term = 1,
      .entry_count = 1},
     {5, (enum consensus_entry_type)9, {"x", 1}}},
    {"malformed configuration",
     {.type = CONSENSUS_APPEND,
      .from = 2,
      .term = 5,
      .prev_log_index = 1,
      .prev_log_term = 1,
      .entry_count = 1},
     {5, CONSENSUS_CHANGE, {"\1\377\377\377\377\377\377\377\377", 9}}},
    {"empty snapshot", {.type = CONSENSUS_INSTALL, .from = 2, .term = 5}, {0}},
};

static void a_bad_message_is_dropped(void **state)
{
    const struct bad_message *bad = *state;
    struct world *w = world_new(3);
    struct consensus_message m = bad->message;
    m.entries = &bad->entry;
    receive(w, &m, ERR_PROTOCOL);
    assert_int_equal(w->nodes[0].last, 1);
    assert_int_equal(w->nodes[0].sent_count, 0);
    world_pass(w, 3000); /* the cluster still elects a leader */
    assert_true(consensus_is_settled(world_leader(w)->core));
    world_free(w);
}

static void a_conflict_below_commit_stops_the_node(void **state)
{
    (void)state;
    struct world *w = follower_with(8);
    receive(w,
            &(struct consensus_message){.type = CONSENSUS_APPEND,
                                        .from = 2,
                                        .to = 1,
                                        .term = 5,
                                        .prev_log_index = 8,
                                        .prev_log_term = 5,
                                        .leader_commit = 8},
            0);
    const struct consensus_entry e = {6, CONSENSUS_COMMAND, SPAN("never")};
    const struct consensus_message m = {.type = CONSENSUS_APPEND,
                                        .from = 3,
                                        .to = 1,
                                        .term = 6,
                                        .prev_log_index = 4,
                                        .prev_log_term = 5,
                                        .entries = &e,
                                        .entry_count = 1};
    struct consensus_update update;
    const struct consensus_event event = {
        .type = CONSENSUS_RECEIVED, .now_ms = w->now_ms, .message = &m};
    assert_int_equal(consensus_step(w->nodes[0].core, &event, &update), ERR_CORRUPT);
    assert_int_equal(consensus_step(w->nodes[0].core, &event, &update), ERR_CORRUPT);
    world_free(w);
}

static void a_damaged_log_does_not_start(void **state)
{
    (void)state;
    struct world *w = world_new(1);
    struct node *n = &w->nodes[0];
    world_propose(w, n, "x", 3, 0);
    world_crash(n);
    n->log[3].term = 7; /* beyond the stored term */
    assert_int_equal(world_boot(w, n), ERR_CORRUPT);
    n->log[3].term = 1; /* below the previous entry's term */
    assert_int_equal(world_boot(w, n), ERR_CORRUPT);
    n->log[3].term = 2;
    n->applied = 9; /* applied index beyond the log */
    assert_int_equal(world_boot(w, n), ERR_CORRUPT);
    n->applied = 3;
    assert_int_equal(world_boot(w, n), 0);
    world_free(w);
}

static void only_applied_entries_can_be_compacted(void **state)
{
    (void)state;
    struct world *w = world_new(1);
    struct node *n = &w->nodes[0];
    world_propose(w, n, "x", 30, 0);
    struct consensus_event event = {.type = CONSENSUS_COMPACTED,
                                    .snapshot = {.index = 20,
                                                 .term = n->log[20].term,
                                                 .configuration_index = 1,
                                                 .configuration = n->log[1].payload},
                                    .trailing = 5};
    world_step(w, n, event, 0);
    world_step(w, n, event, ERR_INVALID); /* already compacted */
    event.snapshot.index = 33;
    world_step(w, n, event, ERR_INVALID); /* beyond the log */
    event.snapshot.index = 25;
    event.snapshot.term = 9;
    world_step(w, n, event, ERR_INVALID);
    world_propose(w, n, "on", 3, 0);
    assert_int_equal(n->applied, 35);
    world_free(w);
}

static void an_append_from_the_first_entry_keeps_a_compacted_log(void **state)
{
    (void)state;
    struct world *w = follower_with(8);
    struct node *n = &w->nodes[0];
    struct consensus_message m = {.type = CONSENSUS_APPEND,
                                  .from = 2,
                                  .to = 1,
                                  .term = 5,
                                  .prev_log_index = 8,
                                  .prev_log_term = 5,
                                  .leader_commit = 8};
    receive(w, &m, 0);
    world_step(w, n,
               (struct consensus_event){.type = CONSENSUS_COMPACTED,
                                        .snapshot = {.index = 6,
                                                     .term = 5,
                                                     .configuration_index = 1,
                                                     .configuration = n->log[1].payload},
                                        .trailing = 1},
               0);

    const uint64_t generation = n->generation;
    m.prev_log_index = m.prev_log_term = 0;
    m.entries = &n->log[1];
    m.entry_count = 3;
    receive(w, &m, 0);
    assert_int_equal(n->generation, generation); /* no truncation */
    assert_int_equal(n->last, 8);
    const struct consensus_message *answer = &w->mail[w->mail_count - 1].message;
    assert_int_equal(answer->rejected, 0);
    assert_int_equal(answer->last_log_index, 8);
    world_free(w);
}

int main(void)
{
    struct CMUnitTest tests[COUNT_OF(bad_messages) + 32] = {
        cmocka_unit_test(sole_voter_leads_and_commits_what_is_durable),
        cmocka_unit_test(a_sole_voter_takes_a_new_term_on_each_start),
        cmocka_unit_test(the_last_remaining_voter_leads_in_a_new_term),
        cmocka_unit_test(three_voters_replicate_the_same_log),
        cmocka_unit_test(a_partitioned_leader_is_replaced_and_loses_uncommitted_entries),
        cmocka_unit_test(runs_are_deterministic),
        cmocka_unit_test(a_conflict_below_commit_stops_the_node),
        cmocka_unit_test(a_damaged_log_does_not_start),
        cmocka_unit_test(only_applied_entries_can_be_compacted),
        cmocka_unit_test(an_append_from_the_first_entry_keeps_a_compacted_log),
    };
    size_t count = 0;
    while (tests[count].test_func)
        count++;
    for (size_t i = 0; i < COUNT_OF(bad_messages); i++)
        tests[count++] = (struct CMUnitTest){.name = bad_messages[i].name,
                                             .test_func = a_bad_message_is_dropped,
                                             .initial_state = UNCONST(&bad_messages[i])};
    return _cmocka_run_group_tests("consensus", tests, count, NULL, NULL);
}
