/* SPDX-License-Identifier: Apache-2.0 */
/* The counts and pushes with which a session continues on another node. */
#include "node/im/core/im_worker.h"
#include "node/im/core/user.h"
#include "node/im/session/takeover_check.h"
#include "replication/read/read_feed.h"
#include "tests/support/imcluster.h"

static const struct live_session *bobs_mirror(struct test *t)
{
    return hashmap_find(&im_worker_of(t->c.nodes[N3].im, SPAN(BOB))->mirrors,
                        span_of(t->b.id, SESSION_ID_SIZE));
}

static void bind_bob(struct test *t)
{
    imcluster_sign_in(&t->c, &t->a, N1, "alice", "x");
    imclient_bind(&t->b, &t->c.nodes[N2], "bob", "y");
    session_enable_acks(t->b.session, true);
    session_want_roster(t->b.session);
    IMWORLD_UNTIL(t->a.w, bobs_mirror(t) && bobs_mirror(t)->wants_roster);
}

static void move_bob(struct test *t, uint64_t h)
{
    imcluster_kill(&t->c, N2);
    imclient_resume(&t->b2, &t->c.nodes[N3], &t->b, (uint32_t)h);
}

static void a_session_does_not_resume_without_an_overdue_status(void **state)
{
    struct test *t = *state;
    imcluster_sign_in(&t->c, &t->a, N1, "alice", "x");
    imcluster_sign_in(&t->c, &t->b, N2, "bob", "y");
    IMWORLD_UNTIL(t->a.w, t->b.safe == 1);
    t->c.is_deaf[N1][N2] = t->c.is_deaf[N3][N2] = true;
    imclient_show(&t->b, PRESENCE_AVAILABLE, 1, NULL);
    imclient_say(&t->b, BOB, "stored");
    assert_int_equal(t->b.session->inbound.flight_count, 0);
    imclient_await(&t->b, "M " BOB "/y stored");
    move_bob(t, 0);
    assert_int_equal(t->b2.resumed_h, 3);
    assert_int_equal(t->b2.resumed, SESSION_RESUME_FAILED);
}

/* The mirror has the status, but its owner gets no confirmation in time. */
static void h_covers_a_message_behind_an_unconfirmed_status(void **state)
{
    struct test *t = *state;
    imcluster_sign_in(&t->c, &t->a, N1, "alice", "x");
    imcluster_sign_in(&t->c, &t->b, N2, "bob", "y");
    IMWORLD_UNTIL(t->a.w, t->b.safe == 1);
    imclient_show(&t->b, PRESENCE_AVAILABLE, 1, NULL);
    t->b.session->inbound.overdue_n = t->b.session->inbound.last_n + 1;
    imclient_say(&t->b, BOB, "stored");
    imclient_await_stored(&t->b);
    live_send_flush(&t->b.session->worker->live_send);
    move_bob(t, 0);
    assert_int_equal(t->b2.resumed_h, 3);
    imclient_say(&t->b2, ALICE, "new");
    imclient_await(&t->a, "M " BOB "/y new");
}

/* The message is stored while no loop runs, so it has not waited for the presence. */
static void store_behind_initial_presence(struct test *t)
{
    bind_bob(t);
    imclient_show(&t->b, PRESENCE_AVAILABLE, 0, NULL);
    imclient_say(&t->b, BOB, "stored");
    imclient_await_stored(&t->b);
}

static void h_covers_a_message_behind_the_initial_presence(void **state)
{
    struct test *t = *state;
    store_behind_initial_presence(t);
    live_send_flush(&t->b.session->worker->live_send);
    move_bob(t, 0);
    assert_int_equal(t->b2.resumed, SESSION_RESUMED);
    assert_int_equal(t->b2.resumed_h, 2);
}

static void a_session_does_not_resume_without_its_initial_presence(void **state)
{
    struct test *t = *state;
    store_behind_initial_presence(t);
    move_bob(t, 0);
    assert_int_equal(t->b2.resumed, SESSION_RESUME_FAILED);
    assert_int_equal(t->b2.resumed_h, 2);
}

static void check_roster_push(struct test *t, uint64_t h, unsigned times)
{
    bind_bob(t);
    imworld_subscribe(t->a.w, BOB, CAROL, STORE__SUBSCRIBE_KIND__SUBSCRIBE_ASK);
    IMWORLD_UNTIL(t->a.w, bobs_mirror(t)->pushes.seq == 1);
    move_bob(t, h);
    imclient_say(&t->a, BOB "/y", "last");
    imclient_await(&t->b2, "M " ALICE "/x last");
    assert_int_equal(imclient_times(&t->b2, "R " CAROL " none asked"), times);
}

static void a_counted_roster_push_is_not_repeated(void **state)
{
    check_roster_push(*state, 1, 0);
}

static void a_lost_roster_push_is_repeated(void **state)
{
    check_roster_push(*state, 0, 1);
}

/* Commits entries until the feed no longer has those that are applied now. */
static void commit_until_trimmed(struct imworld *w)
{
    const uint64_t applied = replica_applied(w->replica);
    Store__Progress nothing = STORE__PROGRESS__INIT;
    for (uint64_t trimmed = 0; trimmed <= applied;) {
        for (int i = 0; i < 1000; i++)
            imworld_propose(w, STORE_COMMAND(PROGRESS, progress, &nothing));
        IMWORLD_UNTIL(w, w->open_count == 0);
        assert_int_equal(read_feed_trimmed(im_view(w->im), &trimmed), 0);
    }
}

/* Bob's mirror is as old as his login. Carol's is sent again, as to a node that has started. */
static void no_roster_change_is_missed_after_a_trim(void **state)
{
    struct test *t = *state;
    bind_bob(t);
    imcluster_sign_in(&t->c, &t->carol, N2, "carol", "z");
    session_want_roster(t->carol.session);
    commit_until_trimmed(t->a.w);
    for (int i = 0; i < IMWORLD_WORKERS; i++)
        t->c.nodes[N3].im->workers[i]->recent.place_count = 0;
    struct im_worker *owner = t->carol.session->worker;
    assert_true(roster_mark_advance(t->carol.session));
    live_send_update(t->carol.session, 0, NULL);
    live_send_flush(&owner->live_send);
    imcluster_kill(&t->c, N2);
    imworld_befriend(t->a.w, BOB, CAROL);
    imclient_resume(&t->carol2, &t->c.nodes[N3], &t->carol, 0);
    imclient_await(&t->carol2, "R " BOB " both");
    imclient_resume(&t->b2, &t->c.nodes[N3], &t->b, 0);
    assert_int_equal(t->b2.resumed, SESSION_RESUME_FAILED);
}

static void stanzas_acknowledged_without_a_quorum_are_pending(void **state)
{
    (void)state;
    static const struct {
        const char *name;
        uint64_t epoch, local_n, stored, mirrored;
        bool has_pending, has_provisional_messages;
    } cases[] = {
        {"a provisional session", 0, 0, 0, 0, true, false},
        {"nothing was acknowledged without a quorum", 1, 0, 0, 0, false, false},
        {"more than the log and the mirror have", 1, 5, 4, 4, true, false},
        {"unconfirmed messages from before the claim", 1, 0, 0, 0, true, true},
        {"the log has them", 1, 5, 5, 0, false, false},
        {"the mirror has them", 1, 5, 0, 5, false, false},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        Store__SessionRow row = STORE__SESSION_ROW__INIT;
        const struct live_session mirror = {.epoch = cases[i].epoch,
                                            .local_n = cases[i].local_n,
                                            .safe = cases[i].mirrored,
                                            .has_provisional_messages =
                                                cases[i].has_provisional_messages};
        row.safe = cases[i].stored;
        if (takeover_check_has_pending(&row, &mirror) != cases[i].has_pending)
            fail_msg("%s", cases[i].name);
    }
}

/* The takeover is only in the log, so N3 still has a stream to the owner. */
static void only_a_final_mirror_has_the_count_after_a_takeover(void **state)
{
    struct test *t = *state;
    static const struct {
        const char *name;
        struct live_session mirror;
        bool is_known, must_ask;
    } cases[] = {
        {"with a client", {.epoch = 2, .has_client = true}, false, true},
        {"about to get a client", {.epoch = 2, .is_attaching = true}, false, true},
        {"without a client", {.epoch = 2}, true, true},
        {"acknowledged without a quorum", {.epoch = 2, .local_n = 1}, false, true},
        {"handed over", {.epoch = 2, .is_handed_over = true}, true, false},
        {"claimed again since", {.epoch = 1, .is_handed_over = true}, false, true},
    };
    const struct im_worker *w = im_worker_of(t->c.nodes[N3].im, SPAN(BOB));
    Store__PairTakeover takeover = STORE__PAIR_TAKEOVER__INIT;
    Store__ClusterRecover recover = STORE__CLUSTER_RECOVER__INIT;
    Store__SessionRow row = STORE__SESSION_ROW__INIT;
    row.epoch = 2;
    row.node_id = t->c.nodes[N2].node_id;
    row.node_epoch = 1;
    assert_true(takeover_check_knows_count(w, &row, NULL));
    recover.node_id = takeover.survivor_id = t->c.nodes[N1].node_id;
    recover.takeover = &takeover;
    imworld_commit(&t->c.nodes[N1], STORE_COMMAND(CLUSTER_RECOVER, cluster_recover, &recover));
    assert_false(takeover_check_knows_count(w, &row, NULL));
    for (size_t i = 0; i < COUNT_OF(cases); i++)
        if (takeover_check_knows_count(w, &row, &cases[i].mirror) != cases[i].is_known ||
            takeover_check_must_ask(w, &row, &cases[i].mirror) != cases[i].must_ask)
            fail_msg("%s", cases[i].name);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(h_covers_a_message_behind_an_unconfirmed_status,
                                        imcluster_setup, imcluster_teardown),
        cmocka_unit_test_setup_teardown(a_session_does_not_resume_without_an_overdue_status,
                                        imcluster_setup, imcluster_teardown),
        cmocka_unit_test_setup_teardown(h_covers_a_message_behind_the_initial_presence,
                                        imcluster_setup, imcluster_teardown),
        cmocka_unit_test_setup_teardown(a_session_does_not_resume_without_its_initial_presence,
                                        imcluster_setup, imcluster_teardown),
        cmocka_unit_test_setup_teardown(a_counted_roster_push_is_not_repeated, imcluster_setup,
                                        imcluster_teardown),
        cmocka_unit_test_setup_teardown(a_lost_roster_push_is_repeated, imcluster_setup,
                                        imcluster_teardown),
        cmocka_unit_test_setup_teardown(no_roster_change_is_missed_after_a_trim,
                                        imcluster_setup, imcluster_teardown),
        cmocka_unit_test(stanzas_acknowledged_without_a_quorum_are_pending),
        cmocka_unit_test_setup_teardown(only_a_final_mirror_has_the_count_after_a_takeover,
                                        imcluster_setup, imcluster_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
