/* SPDX-License-Identifier: Apache-2.0 */
/* Session mirrors: users on different nodes exchange presence and messages. */
#include "node/im/core/live_session.h"
#include "node/im/core/user.h"
#include "node/im/session/session.h"
#include "tests/support/imcluster.h"
#include "tests/support/turnedclock.h"

/* ---- Tests ------------------------------------------------------------------------------- */

static void contacts_on_two_nodes_see_each_other(void **state)
{
    struct test *t = *state;
    imcluster_sign_in(&t->c, &t->a, N1, "alice", "x");
    imcluster_sign_in(&t->c, &t->b, N2, "bob", "y");
    imclient_await(&t->a, "P " BOB "/y available 0");
    imclient_await(&t->b, "P " ALICE "/x available 0");
    imclient_show(&t->b, PRESENCE_AVAILABLE, 5, NULL);
    imclient_await(&t->a, "P " BOB "/y available 5");
    imclient_show(&t->b, PRESENCE_UNAVAILABLE, 0, NULL);
    imclient_await(&t->a, "P " BOB "/y unavailable");
    session_close(t->a.session);
    imclient_show(&t->b, PRESENCE_AVAILABLE, 0, NULL);
    imclient_await(&t->b, "P " BOB "/y available 0");
    assert_int_equal(imclient_times(&t->a, "P " BOB "/y unavailable"), 1);
}

/* Carol's node caches Alice's subscribers at her first presence, and must notice changes. */
static void a_mirror_follows_changes_of_subscribers(void **state)
{
    struct test *t = *state;
    struct imworld *w = &t->c.nodes[N1];
    imcluster_sign_in(&t->c, &t->carol, N2, "carol", "y");
    imcluster_sign_in(&t->c, &t->b, N2, "bob", "y");
    imcluster_sign_in(&t->c, &t->a, N1, "alice", "x");
    imclient_await(&t->b, "P " ALICE "/x available 0");
    imworld_befriend(w, ALICE, CAROL);
    imclient_await(&t->carol, "P " ALICE "/x available 0");
    imclient_show(&t->a, PRESENCE_AVAILABLE, 1, NULL);
    imclient_await(&t->carol, "P " ALICE "/x available 1");

    imworld_subscribe(w, ALICE, CAROL, STORE__SUBSCRIBE_KIND__SUBSCRIBE_DENY);
    imclient_await(&t->carol, "P " ALICE "/x unavailable");
    imclient_show(&t->a, PRESENCE_UNAVAILABLE, 0, NULL);
    imclient_await(&t->b, "P " ALICE "/x unavailable");
    assert_int_equal(imclient_times(&t->carol, "P " ALICE "/x unavailable"), 1);
}

static void persistent_and_transient_stanzas_arrive(void **state)
{
    struct test *t = *state;
    imcluster_sign_in(&t->c, &t->a, N1, "alice", "x");
    imcluster_sign_in(&t->c, &t->a2, N3, "alice", "z");
    session_set_carbons(t->a2.session, true);
    imcluster_sign_in(&t->c, &t->b, N2, "bob", "y");
    imclient_await(&t->a, "P " BOB "/y available 0");
    imclient_say(&t->a, BOB, "kept");
    imclient_await(&t->b, "M " ALICE "/x kept");
    imclient_await(&t->a2, "M " ALICE "/x kept [sent]");
    imclient_hint(&t->a, BOB, "hint");
    imclient_await(&t->b, "M " ALICE "/x hint");
    imclient_request(&t->a, BOB "/y", "ask");
    imclient_await(&t->b, "M " ALICE "/x ask");
    imclient_request(&t->a, BOB "/nobody", "ask");
    imclient_await(&t->a, "E ask service-unavailable");
    session_close(t->b.session);
    imclient_request(&t->a, BOB "/y", "late");
    imclient_await(&t->a, "E late service-unavailable");
}

static void directed_presence_is_undone_everywhere(void **state)
{
    struct test *t = *state;
    imcluster_sign_in(&t->c, &t->a, N1, "alice", "x");
    imcluster_sign_in(&t->c, &t->b, N2, "carol", "y");
    imclient_show(&t->a, PRESENCE_AVAILABLE, 3, CAROL);
    imclient_await(&t->b, "P " ALICE "/x available 3");
    session_close(t->a.session);
    imclient_await(&t->b, "P " ALICE "/x unavailable");
}

static void a_resource_is_taken_over_from_another_node(void **state)
{
    struct test *t = *state;
    imcluster_sign_in(&t->c, &t->a, N1, "alice", "x");
    imcluster_sign_in(&t->c, &t->b, N2, "bob", "y");
    imclient_await(&t->a, "P " BOB "/y available 0");
    imcluster_sign_in(&t->c, &t->b2, N3, "bob", "y");
    IMWORLD_UNTIL(&t->c.nodes[N1], t->b.is_ended);
    assert_int_equal(t->b.end, SESSION_END_REPLACED);
    imclient_await(&t->a, "P " BOB "/y available 0");
    assert_int_equal(imclient_times(&t->a, "P " BOB "/y unavailable"), 0);
    imclient_say(&t->a, BOB "/y", "m");
    imclient_await(&t->b2, "M " ALICE "/x m");
}

/* The client logs in again on a node that has no mirror of its old session: the failed node's
 * updates reached only the other nodes. */
static void take_over_unheard_of(struct test *t)
{
    imcluster_sign_in(&t->c, &t->a, N1, "alice", "x");
    t->c.is_deaf[N3][N1] = t->c.is_deaf[N3][N2] = true;
    imcluster_sign_in(&t->c, &t->b, N2, "bob", "y");
    imclient_await(&t->a, "P " BOB "/y available 0");
    imcluster_kill(&t->c, N2);
    imclient_bind(&t->b2, &t->c.nodes[N3], "bob", "y");
    t->c.is_deaf[N3][N1] = false;
    session_set_carbons(t->b2.session, true); /* a second update before any presence */
    imclient_say(&t->b2, ALICE, "m");
    imclient_await(&t->a, "M " BOB "/y m");
    assert_int_equal(imclient_times(&t->a, "P " BOB "/y unavailable"), 0);
}

static void a_session_unknown_to_the_new_node_is_replaced(void **state)
{
    struct test *t = *state;
    take_over_unheard_of(t);
    imclient_show(&t->b2, PRESENCE_AVAILABLE, 5, NULL);
    imclient_await(&t->a, "P " BOB "/y available 5");
    assert_int_equal(imclient_times(&t->a, "P " BOB "/y unavailable"), 0);
}

static void a_replacing_session_without_presence_becomes_unavailable(void **state)
{
    struct test *t = *state;
    take_over_unheard_of(t);
    turnedclock_add(LIVE_SESSION_SUCCESSOR_MS);
    imclient_await(&t->a, "P " BOB "/y unavailable");
    assert_int_equal(imclient_times(&t->a, "P " BOB "/y unavailable"), 1);
}

/* A bind completes after it was cancelled. Meanwhile the client has logged in on another node
 * while there was no leader, so the log does not have that session yet. */
static void a_cancelled_bind_does_not_replace_a_newer_session(void **state)
{
    struct test *t = *state;
    struct imworld *w = &t->c.nodes[N1];
    imcluster_sign_in(&t->c, &t->a, N1, "alice", "x");
    imcluster_hear_of(w, BOB, "y", 0);
    imclient_await(&t->a, "P " BOB "/y available 0");
    const uint64_t before = replica_applied(w->replica);
    imclient_start_bind(&t->b, w, "bob", "y");
    session_request_cancel(t->b.request);
    IMWORLD_UNTIL(w, replica_applied(w->replica) >= before + 2); /* claim and end */
    imclient_say(&t->a, ALICE, "later");
    imclient_await(&t->a, "M " ALICE "/x later");
    assert_int_equal(imclient_times(&t->a, "P " BOB "/y unavailable"), 0);
}

/* In the log, the cancelled bind has replaced the session on the failed node. */
static void a_cancelled_bind_ends_the_session_that_it_replaced(void **state)
{
    struct test *t = *state;
    struct imworld *w = &t->c.nodes[N1];
    imcluster_sign_in(&t->c, &t->a, N1, "alice", "x");
    imcluster_sign_in(&t->c, &t->b2, N2, "bob", "y");
    imclient_await(&t->a, "P " BOB "/y available 0");
    imcluster_kill(&t->c, N2);
    imclient_start_bind(&t->b, w, "bob", "y");
    session_request_cancel(t->b.request);
    imclient_await(&t->a, "P " BOB "/y unavailable");
}

/* Bob's client gives up a bind at N1, where its former session is, and binds at N2. */
static void a_refused_bind_leaves_the_presence_to_the_newer_session(void **state)
{
    struct test *t = *state;
    struct imworld *w = &t->c.nodes[N1];
    imcluster_sign_in(&t->c, &t->a, N1, "alice", "x");
    imcluster_sign_in(&t->c, &t->b, N1, "bob", "y");
    imclient_await(&t->a, "P " BOB "/y available 0");
    imcluster_kill(&t->c, N1);
    imclient_bind(&t->b2, &t->c.nodes[N2], "bob", "y");
    imclient_start_bind(&t->b3, w, "bob", "y");
    session_request_cancel(t->b3.request);
    imcluster_heal(&t->c, N1);
    imcluster_follow(&t->c);
    IMWORLD_UNTIL(w, t->b.is_ended);
    imclient_show(&t->b2, PRESENCE_AVAILABLE, 5, NULL);
    imclient_await(&t->a, "P " BOB "/y available 5");
    assert_int_equal(imclient_times(&t->a, "P " BOB "/y unavailable"), 0);
}

static void a_malformed_update_makes_no_mirror(void **state)
{
    static const struct {
        const char *id, *address;
    } rows[] = {
        {"too long for a session", BOB "/a"},
        {"without resource", BOB},
        {"of another user.", CAROL "/c"},
    };
    struct test *t = *state;
    struct imworld *w = &t->c.nodes[N1];
    struct im_worker *worker = im_worker_of(w->im, SPAN(BOB));
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        CLEANUP(strbuf_done) struct strbuf packed = {0};
        Live__Session m = LIVE__SESSION__INIT;
        Live__Note note = LIVE__NOTE__INIT;
        m.session_id = (ProtobufCBinaryData){strlen(rows[i].id), UNCONST(rows[i].id)};
        m.address = UNCONST(rows[i].address);
        m.node_id = 2;
        m.node_epoch = m.version = 1;
        note.body_case = LIVE__NOTE__BODY_SESSION;
        note.session = &m;
        live_session_pack_for(SPAN(BOB), &note, &packed);
        im_peer_received(w->im, m.node_id, strbuf_span(&packed));
    }
    imcluster_hear_of(w, BOB, "good", 0);
    IMWORLD_UNTIL(w, user_find(worker, SPAN(BOB)));
    const struct live_session *l = user_find(worker, SPAN(BOB))->live_sessions;
    assert_string_equal(l->address, BOB "/good");
    assert_null(l->next);
    assert_null(user_find(worker, SPAN(CAROL)));
}

static void presence_out_of_range_is_refused(void **state)
{
    static const struct {
        Live__Presence presence;
        bool is_valid;
    } rows[] = {
        {{.priority = -128}, true},
        {{.priority = -129}, false},
        {{.priority = 127}, true},
        {{.priority = 128}, false},
        {{.kind = PRESENCE_PROBE, .temporary = PRESENCE_TEMPORARY_END}, true},
        {{.kind = PRESENCE_KINDS}, false},
        {{.temporary = PRESENCE_TEMPORARY_END + 1}, false},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        Live__Presence m = rows[i].presence;
        m.from = m.to = m.id = m.lang = UNCONST(BOB);
        struct presence *p = live_session_presence(&m);
        assert_int_equal(p != NULL, rows[i].is_valid);
        presence_unref(p);
    }
}

static void a_released_message_is_left_to_its_addressee_on_another_node(void **state)
{
    static const char message[] = "M " ALICE "/x m [late]";
    struct test *t = *state;
    imclient_bind(&t->a, &t->c.nodes[N1], "alice", "x");
    imclient_say(&t->a, BOB "/y", "m");
    imclient_await_stored(&t->a);
    imcluster_sign_in(&t->c, &t->b, N1, "bob", "first");
    IMWORLD_UNTIL(t->b.w, imclient_times(&t->b, message) == 1);
    imcluster_sign_in(&t->c, &t->b2, N1, "bob", "second");
    imcluster_sign_in(&t->c, &t->b3, N2, "bob", "y");
    imclient_await(&t->b2, "P " BOB "/y available 0");
    session_close(t->b.session);
    imclient_say(&t->a, BOB "/second", "last");
    imclient_await(&t->b2, "M " ALICE "/x last");
    assert_int_equal(imclient_times(&t->b2, message), 0);
    session_close(t->b3.session);
    imclient_await(&t->b2, message);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(contacts_on_two_nodes_see_each_other, imcluster_setup,
                                        imcluster_teardown),
        cmocka_unit_test_setup_teardown(a_mirror_follows_changes_of_subscribers,
                                        imcluster_setup, imcluster_teardown),
        cmocka_unit_test_setup_teardown(persistent_and_transient_stanzas_arrive,
                                        imcluster_setup, imcluster_teardown),
        cmocka_unit_test_setup_teardown(directed_presence_is_undone_everywhere, imcluster_setup,
                                        imcluster_teardown),
        cmocka_unit_test_setup_teardown(a_resource_is_taken_over_from_another_node,
                                        imcluster_setup, imcluster_teardown),
        cmocka_unit_test_setup_teardown(a_session_unknown_to_the_new_node_is_replaced,
                                        imcluster_setup, imcluster_teardown),
        cmocka_unit_test_setup_teardown(
            a_replacing_session_without_presence_becomes_unavailable, imcluster_setup,
            imcluster_teardown),
        cmocka_unit_test_setup_teardown(a_cancelled_bind_does_not_replace_a_newer_session,
                                        imcluster_setup, imcluster_teardown),
        cmocka_unit_test_setup_teardown(a_cancelled_bind_ends_the_session_that_it_replaced,
                                        imcluster_setup, imcluster_teardown),
        cmocka_unit_test_setup_teardown(a_refused_bind_leaves_the_presence_to_the_newer_session,
                                        imcluster_setup, imcluster_teardown),
        cmocka_unit_test_setup_teardown(a_malformed_update_makes_no_mirror, imcluster_setup,
                                        imcluster_teardown),
        cmocka_unit_test(presence_out_of_range_is_refused),
        cmocka_unit_test_setup_teardown(
            a_released_message_is_left_to_its_addressee_on_another_node, imcluster_setup,
            imcluster_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
