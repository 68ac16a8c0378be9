/* SPDX-License-Identifier: Apache-2.0 */
/* The libraft workarounds, each against a case that the library alone gets wrong. The sources
 * in replication/raft label them "fence a" to "fence q". */
#include "tests/support/consensusworld.h"

static void fence_a_configuration_change_keeps_its_index(void **state)
{
    (void)state;
    struct world *w = follower_with(1);
    struct strbuf four = {0};
    struct membership m = {.count = 0};
    for (uint64_t id = 1; id <= 4; id++)
        (void)membership_set(&m, id, id == 4 ? MEMBERSHIP_STANDBY : MEMBERSHIP_VOTER);
    membership_format(&m, &four);
    const struct consensus_entry batch[] = {
        {5, CONSENSUS_COMMAND, SPAN("two")},
        {5, CONSENSUS_CHANGE, strbuf_span(&four)},
        {5, CONSENSUS_COMMAND, SPAN("four")},
    };
    receive(w,
            &(struct consensus_message){.type = CONSENSUS_APPEND,
                                        .from = 2,
                                        .to = 1,
                                        .term = 5,
                                        .prev_log_index = 1,
                                        .prev_log_term = 1,
                                        .leader_commit = 1,
                                        .entries = batch,
                                        .entry_count = 3},
            0);
    assert_int_equal(w->nodes[0].last, 4);
    assert_int_equal(consensus_membership(w->nodes[0].core)->count, 4);
    /* A leader of term 6 overwrites entry 3, so the configuration change is rolled back. */
    const struct consensus_entry other = {6, CONSENSUS_COMMAND, SPAN("three")};
    receive(w,
            &(struct consensus_message){.type = CONSENSUS_APPEND,
                                        .from = 3,
                                        .to = 1,
                                        .term = 6,
                                        .prev_log_index = 2,
                                        .prev_log_term = 5,
                                        .leader_commit = 2,
                                        .entries = &other,
                                        .entry_count = 1},
            0);
    assert_int_equal(w->nodes[0].last, 3);
    assert_int_equal(w->nodes[0].truncated_from, 0); /* reset by the durable step */
    assert_int_equal(consensus_membership(w->nodes[0].core)->count, 3);
    strbuf_done(&four);
    world_free(w);
}

static void fence_a_entries_after_a_rejected_part_are_dropped(void **state)
{
    (void)state;
    struct world *w = follower_with(3);
    const struct consensus_entry batch[] = {
        {5, CONSENSUS_COMMAND, SPAN("9")},
        {5, CONSENSUS_CHANGE, w->nodes[0].log[1].payload},
        {5, CONSENSUS_COMMAND, SPAN("11")},
    };
    receive(w,
            &(struct consensus_message){.type = CONSENSUS_APPEND,
                                        .from = 2,
                                        .to = 1,
                                        .term = 5,
                                        .prev_log_index = 8,
                                        .prev_log_term = 5,
                                        .entries = batch,
                                        .entry_count = 3},
            0);
    assert_int_equal(w->nodes[0].last, 3);
    assert_int_equal(w->nodes[0].sent_count, 1); /* one rejection */
    world_free(w);
}

static void fence_b_no_change_before_the_own_term_commits(void **state)
{
    (void)state;
    struct world *w = world_new(3);
    world_pass(w, 3000);
    struct node *leader = world_leader(w);
    world_settle(w);
    const uint64_t last = leader->last;
    assert_int_equal(leader->log[last].type, CONSENSUS_BARRIER);
    assert_int_equal(leader->log[last].term, consensus_term(leader->core));
    world_free(w);

    w = world_new(1);
    w->nodes[1].is_slow = false;
    world_crash(&w->nodes[0]);
    w->nodes[0].is_slow = true; /* its no-op entry is not durable */
    assert_int_equal(world_boot(w, &w->nodes[0]), 0);
    assert_false(consensus_is_settled(w->nodes[0].core));
    world_step(w, &w->nodes[0], member(CONSENSUS_MEMBER_SET, 2, MEMBERSHIP_STANDBY), ERR_FULL);
    world_free(w);
}

static void fences_c_d_one_change_at_a_time(void **state)
{
    (void)state;
    struct world *w = world_new(1);
    struct node *n = &w->nodes[0];
    world_step(w, n, member(CONSENSUS_MEMBER_SET, 2, MEMBERSHIP_VOTER), ERR_INVALID);
    world_step(w, n, member(CONSENSUS_MEMBER_REMOVED, 9, 0), ERR_NOT_FOUND);
    world_step(w, n, member(CONSENSUS_MEMBER_REMOVED, 1, 0), ERR_INVALID);
    n->is_slow = true;
    world_step(w, n, member(CONSENSUS_MEMBER_SET, 2, MEMBERSHIP_STANDBY), 0);
    const uint64_t last = n->last;
    world_step(w, n, member(CONSENSUS_MEMBER_SET, 3, MEMBERSHIP_STANDBY), ERR_FULL);
    assert_int_equal(n->last, last); /* nothing was appended */
    assert_int_equal(consensus_last(n->core), last);
    world_step(w, n,
               (struct consensus_event){
                   .type = CONSENSUS_DURABLE, .generation = n->generation, .index = last},
               0);
    world_step(w, n, member(CONSENSUS_MEMBER_SET, 2, MEMBERSHIP_STANDBY), ERR_EXISTS);
    world_step(w, n, member(CONSENSUS_MEMBER_SET, 3, MEMBERSHIP_STANDBY), 0);
    world_free(w);
}

static void fence_e_commit_index_never_decreases(void **state)
{
    (void)state;
    struct world *w = follower_with(8);
    struct consensus_message m = {.type = CONSENSUS_APPEND,
                                  .from = 2,
                                  .to = 1,
                                  .term = 5,
                                  .prev_log_index = 8,
                                  .prev_log_term = 5,
                                  .leader_commit = 8};
    receive(w, &m, 0);
    assert_int_equal(consensus_commit(w->nodes[0].core), 8);
    m.prev_log_index = 5;
    m.leader_commit = 10;
    receive(w, &m, 0);
    assert_int_equal(consensus_commit(w->nodes[0].core), 8);
    assert_int_equal(w->nodes[0].applied, 8);
    world_free(w);
}

static void fence_f_a_write_from_before_a_truncation_is_ignored(void **state)
{
    (void)state;
    struct world *w = follower_with(2);
    struct node *n = &w->nodes[0];
    n->is_slow = true;
    const struct consensus_entry old[] = {{5, CONSENSUS_COMMAND, SPAN("3")},
                                          {5, CONSENSUS_COMMAND, SPAN("4")},
                                          {5, CONSENSUS_COMMAND, SPAN("5")}};
    receive(w,
            &(struct consensus_message){.type = CONSENSUS_APPEND,
                                        .from = 2,
                                        .to = 1,
                                        .term = 5,
                                        .prev_log_index = 2,
                                        .prev_log_term = 5,
                                        .entries = old,
                                        .entry_count = 3},
            0);
    const uint64_t generation = n->generation;
    const struct consensus_entry new = {6, CONSENSUS_COMMAND, SPAN("three")};
    receive(w,
            &(struct consensus_message){.type = CONSENSUS_APPEND,
                                        .from = 3,
                                        .to = 1,
                                        .term = 6,
                                        .prev_log_index = 2,
                                        .prev_log_term = 5,
                                        .leader_commit = 2,
                                        .entries = &new,
                                        .entry_count = 1},
            0);
    assert_int_equal(n->truncated_from, 3);
    assert_int_not_equal(n->generation, generation);
    world_step(w, n,
               (struct consensus_event){
                   .type = CONSENSUS_DURABLE, .generation = generation, .index = 5},
               0);
    assert_int_equal(n->sent_count, 0); /* entry 3 of term 6 is not on disk */
    world_step(w, n,
               (struct consensus_event){
                   .type = CONSENSUS_DURABLE, .generation = n->generation, .index = 3},
               0);
    assert_int_equal(n->sent_count, 1);
    world_free(w);
}

static void followers_apply_only_what_they_have_on_disk(void **state)
{
    (void)state;
    struct world *w = follower_with(2);
    struct node *n = &w->nodes[0];
    n->is_slow = true;
    const struct consensus_entry e = {5, CONSENSUS_COMMAND, SPAN("3")};
    receive(w,
            &(struct consensus_message){.type = CONSENSUS_APPEND,
                                        .from = 2,
                                        .to = 1,
                                        .term = 5,
                                        .prev_log_index = 2,
                                        .prev_log_term = 5,
                                        .leader_commit = 3,
                                        .entries = &e,
                                        .entry_count = 1},
            0);
    assert_int_equal(consensus_commit(n->core), 3);
    assert_int_equal(n->applied, 2);
    world_step(w, n,
               (struct consensus_event){
                   .type = CONSENSUS_DURABLE, .generation = n->generation, .index = 3},
               0);
    assert_int_equal(n->applied, 3);
    world_free(w);
}

static void fence_g_catch_up_needs_a_leader_and_a_standby(void **state)
{
    (void)state;
    struct world *w = world_new(3);
    world_pass(w, 3000);
    struct node *leader = world_leader(w);
    for (size_t i = 0; i < 3; i++)
        if (&w->nodes[i] != leader)
            world_step(w, &w->nodes[i], member(CONSENSUS_CATCH_UP, id_of(w, leader), 0),
                       ERR_NOT_LEADER);
    world_step(w, leader, member(CONSENSUS_CATCH_UP, 1 + id_of(w, leader) % 3, 0), ERR_EXISTS);
    world_step(w, leader, member(CONSENSUS_CATCH_UP, 9, 0), ERR_NOT_FOUND);
    world_free(w);
}

static void a_standby_catches_up_and_votes(void **state)
{
    (void)state;
    struct world *w = world_new(1);
    world_propose(w, &w->nodes[0], "before", 20, 0);
    assert_int_equal(world_boot(w, &w->nodes[1]), 0);
    world_step(w, &w->nodes[0], member(CONSENSUS_MEMBER_SET, 2, MEMBERSHIP_STANDBY), 0);
    world_pass(w, 500);
    assert_int_equal(w->nodes[1].applied, w->nodes[0].last);
    world_step(w, &w->nodes[0], member(CONSENSUS_MEMBER_SET, 2, MEMBERSHIP_VOTER), ERR_INVALID);
    world_step(w, &w->nodes[0], member(CONSENSUS_CATCH_UP, 2, 0), 0);
    world_pass(w, 500);
    world_step(w, &w->nodes[0], member(CONSENSUS_MEMBER_SET, 2, MEMBERSHIP_VOTER), 0);
    world_pass(w, 500);
    assert_int_equal(membership_voter_count(consensus_membership(w->nodes[1].core)), 2);
    assert_int_equal(w->nodes[1].applied, w->nodes[0].last);
    world_free(w);
}

static void fence_h_an_early_tick_does_nothing(void **state)
{
    (void)state;
    struct world *w = world_new(3);
    world_pass(w, 3000);
    struct node *leader = world_leader(w);
    world_step(w, leader, (struct consensus_event){.type = CONSENSUS_TICK}, 0);
    world_settle(w);
    assert_true(consensus_wake_at_ms(leader->core) > w->now_ms);
    world_step(w, leader, (struct consensus_event){.type = CONSENSUS_TICK}, 0);
    assert_int_equal(leader->sent_count, 0);
    world_free(w);
}

static void fence_i_large_batches_are_split(void **state)
{
    (void)state;
    struct world *w = world_new(3);
    world_pass(w, 3000);
    struct node *leader = world_leader(w);
    world_propose(w, leader, "many", 2500, 0);
    assert_int_equal(w->mail_count - w->mail_read, 2 * 3);
    for (size_t i = w->mail_read; i < w->mail_count; i++)
        assert_true(w->mail[i].message.entry_count <= CONSENSUS_MESSAGE_ENTRIES_MAX);
    world_settle(w);
    for (size_t k = 0; k < 3; k++)
        assert_int_equal(w->nodes[k].applied, leader->last);
    world_free(w);
}

static void lagging_followers_are_served_from_disk(void **state)
{
    (void)state;
    struct world *w = world_new(3);
    world_pass(w, 3000);
    struct node *leader = world_leader(w);
    struct node *late = leader == &w->nodes[2] ? &w->nodes[1] : &w->nodes[2];
    w->cut_off = id_of(w, late);
    for (int i = 0; i < 20; i++) {
        world_propose(w, leader, "while away", 1, 0);
        world_settle(w);
    }
    consensus_release(leader->core, leader->applied);
    assert_int_equal(consensus_held_size(leader->core), 0);
    w->cut_off = 0;
    world_pass(w, 3000);
    assert_int_equal(late->applied, world_leader(w)->last);
    world_free(w);
}

/* Adds node `id` as a standby and lets it catch up, so that it can be promoted. */
static void add_standby(struct world *w, uint64_t id)
{
    struct node *leader = world_leader(w);
    assert_int_equal(world_boot(w, &w->nodes[id - 1]), 0);
    world_step(w, leader, member(CONSENSUS_MEMBER_SET, id, MEMBERSHIP_STANDBY), 0);
    world_pass(w, 500);
    world_step(w, leader, member(CONSENSUS_CATCH_UP, id, 0), 0);
    world_pass(w, 500);
}

static void fence_l_a_sole_voter_leads_once_its_log_is_durable(void **state)
{
    (void)state;
    struct world *w = world_new(2);
    world_pass(w, 3000);
    struct node *leader = world_leader(w);
    struct node *other = leader == &w->nodes[0] ? &w->nodes[1] : &w->nodes[0];
    other->is_slow = true;
    world_step(w, leader, member(CONSENSUS_MEMBER_REMOVED, id_of(w, leader), 0), 0);
    world_settle(w);
    w->cut_off = id_of(w, leader);
    world_pass(w, 2000); /* the new configuration is not durable yet */
    assert_int_not_equal(consensus_role(other->core), CONSENSUS_LEADER);
    other->is_slow = false;
    other->durable = other->last;
    world_step(w, other,
               (struct consensus_event){.type = CONSENSUS_DURABLE,
                                        .generation = other->generation,
                                        .index = other->last},
               0);
    world_pass(w, 3000);
    assert_ptr_equal(world_leader(w), other);
    world_free(w);
}

static void fence_m_a_voter_unaware_of_its_promotion_still_votes(void **state)
{
    (void)state;
    struct world *w = world_new(1);
    struct node *leader = &w->nodes[0];
    add_standby(w, 2);
    w->cut_off = 2;
    world_step(w, leader, member(CONSENSUS_MEMBER_SET, 2, MEMBERSHIP_VOTER), 0);
    world_settle(w);
    world_crash(leader);
    assert_int_equal(world_boot(w, leader), 0);
    w->cut_off = 0;
    world_pass(w, 5000);
    assert_ptr_equal(world_leader(w), leader);
    assert_int_equal(membership_voter_count(consensus_membership(w->nodes[1].core)), 2);
    world_free(w);
}

static void fence_n_a_standby_times_out_a_silent_leader(void **state)
{
    (void)state;
    struct world *w = world_new(2);
    world_pass(w, 3000);
    struct node *leader = world_leader(w);
    struct node *other = leader == &w->nodes[0] ? &w->nodes[1] : &w->nodes[0];
    add_standby(w, 3);
    assert_int_equal(consensus_leader(w->nodes[2].core), id_of(w, leader));
    w->cut_off = 3;
    world_step(w, leader, member(CONSENSUS_MEMBER_SET, 3, MEMBERSHIP_VOTER), 0);
    world_settle(w);
    world_crash(leader);
    w->cut_off = 0;
    world_pass(w, 5000); /* needs the vote of node 3, which still follows the failed leader */
    assert_ptr_equal(world_leader(w), other);
    world_free(w);
}

static void fence_p_an_entry_after_a_pause_waits_for_no_heartbeat(void **state)
{
    (void)state;
    for (unsigned busy_ms = 0; busy_ms <= 2 * ELECTION_MS; busy_ms += 10) {
        struct world *w = world_new(3);
        world_pass(w, 3000);
        struct node *leader = world_leader(w);
        for (unsigned ms = 0; ms < busy_ms; ms += 10) {
            world_propose(w, leader, "busy", 1, 0);
            world_pass(w, 10);
        }
        world_pass(w, 3 * HEARTBEAT_MS + 20);
        world_propose(w, leader, "after the pause", 1, 0);
        world_settle(w);
        for (size_t i = 0; i < 3; i++)
            assert_int_equal(w->nodes[i].applied, leader->last);
        world_free(w);
    }
}

static void fence_p_a_leader_without_a_quorum_steps_down_in_time(void **state)
{
    (void)state;
    struct world *w = world_new(3);
    world_pass(w, 3000);
    struct node *leader = world_leader(w);
    w->cut_off = id_of(w, leader);
    world_pass(w, ELECTION_MS - HEARTBEAT_MS);
    assert_int_equal(consensus_role(leader->core), CONSENSUS_LEADER);
    world_pass(w, 2 * HEARTBEAT_MS + 10);
    assert_int_not_equal(consensus_role(leader->core), CONSENSUS_LEADER);
    world_free(w);
}

static void fence_q_the_longest_log_wins_from_an_old_term(void **state)
{
    (void)state;
    struct world *w = world_new(2);
    struct node *longer = &w->nodes[0], *newer = &w->nodes[1];
    world_crash(longer);
    world_crash(newer);
    log_put(longer, 2, &(struct consensus_entry){2, CONSENSUS_COMMAND, SPAN("two")});
    longer->durable = longer->term = 2;
    newer->term = 9;
    assert_int_equal(world_boot(w, longer), 0);
    assert_int_equal(world_boot(w, newer), 0);
    world_pass(w, 5000);
    assert_ptr_equal(world_leader(w), longer);
    world_free(w);
}

/* Whether a follower whose acknowledgement has not arrived hears of the commit. */
static bool hears_of_a_commit_early(unsigned round_trip_ms)
{
    struct world *w = world_new(3);
    world_pass(w, 3000);
    struct node *leader = world_leader(w);
    struct node *far = &w->nodes[id_of(w, leader) % 3], *near = &w->nodes[id_of(w, far) % 3];
    consensus_set_round_trip(leader->core, round_trip_ms);
    far->is_slow = near->is_slow = true;
    world_propose(w, leader, "x", 1, 0);
    world_pass(w, 40); /* the deferred follower gets the entry too */
    assert_int_equal(far->last, leader->last);
    world_step(w, near,
               (struct consensus_event){.type = CONSENSUS_DURABLE,
                                        .generation = near->generation,
                                        .index = near->last},
               0);
    const struct consensus_message answer = w->mail[w->mail_count - 1].message;
    world_step(w, leader,
               (struct consensus_event){.type = CONSENSUS_RECEIVED, .message = &answer}, 0);
    assert_int_equal(consensus_commit(leader->core), leader->last);
    bool has_heard = false;
    for (size_t i = w->mail_read; i < w->mail_count; i++)
        has_heard |= w->mail[i].message.to == id_of(w, far) &&
                     w->mail[i].message.leader_commit == leader->last;
    world_settle(w);
    assert_true(far->applied < leader->last); /* it is not on its disk */
    world_free(w);
    return has_heard;
}

static void a_distant_follower_hears_of_a_commit_before_it_acknowledges(void **state)
{
    (void)state;
    assert_false(hears_of_a_commit_early(0));
    assert_true(hears_of_a_commit_early(80));
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(fence_a_configuration_change_keeps_its_index),
        cmocka_unit_test(fence_a_entries_after_a_rejected_part_are_dropped),
        cmocka_unit_test(fence_b_no_change_before_the_own_term_commits),
        cmocka_unit_test(fences_c_d_one_change_at_a_time),
        cmocka_unit_test(fence_e_commit_index_never_decreases),
        cmocka_unit_test(fence_f_a_write_from_before_a_truncation_is_ignored),
        cmocka_unit_test(followers_apply_only_what_they_have_on_disk),
        cmocka_unit_test(fence_g_catch_up_needs_a_leader_and_a_standby),
        cmocka_unit_test(a_standby_catches_up_and_votes),
        cmocka_unit_test(fence_h_an_early_tick_does_nothing),
        cmocka_unit_test(fence_i_large_batches_are_split),
        cmocka_unit_test(fence_l_a_sole_voter_leads_once_its_log_is_durable),
        cmocka_unit_test(fence_m_a_voter_unaware_of_its_promotion_still_votes),
        cmocka_unit_test(fence_n_a_standby_times_out_a_silent_leader),
        cmocka_unit_test(fence_p_an_entry_after_a_pause_waits_for_no_heartbeat),
        cmocka_unit_test(fence_p_a_leader_without_a_quorum_steps_down_in_time),
        cmocka_unit_test(fence_q_the_longest_log_wins_from_an_old_term),
        cmocka_unit_test(a_distant_follower_hears_of_a_commit_before_it_acknowledges),
        cmocka_unit_test(lagging_followers_are_served_from_disk),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
