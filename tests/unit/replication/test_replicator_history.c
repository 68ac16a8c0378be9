/* SPDX-License-Identifier: Apache-2.0 */
/* Nodes that were set back. Worlds are deterministic, so one that stops early is a snapshot of
 * another, with memory and clock. Restarting its node makes it a cold one. */
#include "replication/former_log.h"
#include "replication/recovery.h"
#include "replication/replicator_core.h"
#include "tests/support/replicatorworld.h"

enum { ELECTION_MS = 3000 };

static struct world *original, *copy;
static struct node *old, *partner; /* node 1 of the copy, and node 2 of the original */

static void hand_over(struct world *w)
{
    for (int i = 0; i < 10; i++) {
        replicator_pair_hand_over(w->nodes[1].replicator);
        world_pass(w, 20);
    }
}

static void restart(struct node *n, uint64_t boot_id)
{
    node_kill(n);
    node_start(n->world, n->id, false, boot_id);
}

/* Copies node 1 as the leader of two voters, or as the only voter beside a running standby. */
static void take_snapshot(bool is_only_voter)
{
    original = world_new(2);
    copy = world_new(2);
    if (is_only_voter) {
        hand_over(original);
        hand_over(copy);
    }
    node_kill(&copy->nodes[1]);
    old = &copy->nodes[0];
    partner = &original->nodes[1];
    world_pass(original, ELECTION_MS);
}

static void revert(size_t lost_count)
{
    if (lost_count > 0)
        propose_many(original, &original->nodes[0], lost_count);
    world_pass(original, ELECTION_MS);
    node_kill(&original->nodes[0]);
    world_pass(original, ELECTION_MS);
}

static void carry(struct world *from, struct node *to)
{
    for (; from->mail_read < from->mail_count; from->mail_read++) {
        struct letter *letter = &from->mail[from->mail_read];
        replicator_received(to->replicator, letter->from, strbuf_span(&letter->bytes));
        strbuf_done(&letter->bytes);
    }
    from->mail_read = from->mail_count = 0;
}

static void meet(void)
{
    for (int ms = 0; ms < ELECTION_MS; ms++, original->now_ms++, copy->now_ms++) {
        while (node_step(old) || node_step(partner))
            continue;
        carry(copy, partner);
        carry(original, old);
    }
}

static bool reports_divergence(const struct node *n)
{
    struct replica_group group;
    replicator_look(n->replicator, &group);
    return group.diverged_count == 1;
}

static uint64_t last_index(const struct node *n)
{
    return consensus_last(n->replicator->consensus);
}

static void assert_diverged(void)
{
    const uint64_t hash = statedb_get_applied(partner->statedb)->hash,
                   last = last_index(partner);
    meet();
    assert_true(reports_divergence(old) && reports_divergence(partner));
    assert_int_equal(statedb_get_applied(partner->statedb)->hash, hash);
    assert_int_equal(last_index(partner), last);
}

static void assert_partner_takes_over(void)
{
    meet();
    assert_int_equal(atomic_cell_get(&old->shared.pair_wait), PAIR_WAIT_BEHIND);
    assert_false(is_up(old) || reports_divergence(old));
    assert_int_equal(replicator_pair_take_over(partner->replicator), PAIR_TAKEOVER_BEGUN);
    meet();
    assert_true(is_up(partner));
}

static int end_worlds(void **state)
{
    (void)state;
    world_free(original);
    world_free(copy);
    return 0;
}

static void a_cold_only_voter_waits_until_its_partner_is_no_newer(void **state)
{
    (void)state;
    take_snapshot(true);
    revert(0);
    restart(old, 1001);
    const uint64_t last = last_index(old);
    world_pass(copy, 3 * (uint64_t)ELECTION_MS);
    assert_int_equal(atomic_cell_get(&old->shared.pair_wait), PAIR_WAIT_PARTNER);
    assert_int_equal(last_index(old), last);
    assert_int_equal(statedb_index(old->statedb), last);
    assert_int_equal(replicator_pair_take_over(partner->replicator), PAIR_TAKEOVER_NO_VOTE);
    meet();
    assert_true(is_up(old) && is_up(partner));
}

static void a_partner_that_is_ahead_takes_over_without_a_vote(void **state)
{
    (void)state;
    take_snapshot(true);
    revert(10);
    restart(old, 1001);
    assert_partner_takes_over();
}

static void a_running_only_voter_stops_when_its_partner_is_ahead(void **state)
{
    (void)state;
    take_snapshot(true);
    revert(10);
    assert_partner_takes_over();
}

static void a_takeover_on_an_old_copy_is_a_divergence(void **state)
{
    (void)state;
    struct replica_group group;
    take_snapshot(true);
    revert(10);
    restart(old, 1001);
    world_pass(copy, ELECTION_MS);
    const Store__PairTakeover takeover = {.last_index = last_index(old), .survivor_id = 1};
    assert_int_equal(replicator_pair_take_over(old->replicator), PAIR_TAKEOVER_BEGUN);
    world_pass(copy, ELECTION_MS);
    propose_many(copy, old, 50);
    replicator_look(partner->replicator, &group);
    assert_true(
        pair_has_diverged(&group.history, &takeover, &old->replicator->history.generations, 0));
    node_kill(partner);
    assert_true(former_log_is_needed(partner->dir, 2, "n", statedb_view(old->statedb),
                                     statedb_index(old->statedb)));
}

static void an_only_voter_with_memory_diverges_beyond_its_partner(void **state)
{
    (void)state;
    take_snapshot(true);
    revert(10);
    propose_many(copy, old, 50);
    assert_diverged();
}

static void an_only_voter_with_memory_diverges_behind_its_partner(void **state)
{
    (void)state;
    take_snapshot(true);
    revert(50);
    propose_many(copy, old, 10);
    assert_diverged();
    node_kill(old);
    assert_true(former_log_is_needed(old->dir, 1, "n", statedb_view(partner->statedb),
                                     statedb_index(partner->statedb)));
}

/* Its uncommitted entries have the term and the indexes of committed ones. */
static void a_leader_with_memory_sends_no_other_entries(void **state)
{
    (void)state;
    struct call calls[50] = {0};
    take_snapshot(false);
    revert(10);
    const uint64_t last = last_index(partner);
    for (size_t i = 0; i < COUNT_OF(calls); i++)
        propose(old, &calls[i]);
    world_pass(copy, 20);
    copy->expected_rc = ERR_CORRUPT;
    meet();
    assert_int_equal(copy->expected_rc, 0);
    assert_true(raftdb_is_lost(old->raftdb));
    assert_int_equal(last_index(partner), last);
    release(calls, COUNT_OF(calls));
}

static void the_files_of_an_old_voter_are_not_needed(void **state)
{
    (void)state;
    take_snapshot(false);
    revert(10);
    node_kill(old);
    assert_false(former_log_is_needed(old->dir, 1, "n", statedb_view(partner->statedb),
                                      statedb_index(partner->statedb)));
}

/* Otherwise the node would call later entries committed, and their leader set back. */
static void a_recovery_that_drops_entries_lowers_the_stored_commit_index(void **state)
{
    (void)state;
    Store__ClusterInit init = STORE__CLUSTER_INIT__INIT;
    struct recovery *recovery = NULL;
    struct strbuf why = {0};
    struct call call = {.order = 0};
    take_snapshot(false);
    init.cluster_id = (ProtobufCBinaryData){16, UNCONST("0123456789abcdef")};
    init.domain = init.node_name = UNCONST("n");
    init.node_id = 1;
    propose_command(&original->nodes[0], &call,
                    STORE_COMMAND(CLUSTER_INIT, cluster_init, &init));
    revert(100);
    release(&call, 1);
    const uint64_t before = last_index(partner) - 50;
    node_kill(partner);
    if (recovery_open(&partner->config, before, &recovery, &why) < 0)
        fail_msg("%s", why.data);
    assert_int_equal(recovery_commit(recovery, &why), 0);
    recovery_close(recovery);
    node_start(original, 2, false, 1001);
    world_pass(original, ELECTION_MS);
    assert_int_equal(partner->replicator->positions.committed, last_index(partner));
    strbuf_done(&why);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_teardown(name, end_worlds)
    const struct CMUnitTest tests[] = {
        TEST(a_cold_only_voter_waits_until_its_partner_is_no_newer),
        TEST(a_partner_that_is_ahead_takes_over_without_a_vote),
        TEST(a_running_only_voter_stops_when_its_partner_is_ahead),
        TEST(a_takeover_on_an_old_copy_is_a_divergence),
        TEST(an_only_voter_with_memory_diverges_beyond_its_partner),
        TEST(an_only_voter_with_memory_diverges_behind_its_partner),
        TEST(a_leader_with_memory_sends_no_other_entries),
        TEST(the_files_of_an_old_voter_are_not_needed),
        TEST(a_recovery_that_drops_entries_lowers_the_stored_commit_index),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
