/* SPDX-License-Identifier: Apache-2.0 */
/* A session that is not resumed ends, and its messages reach the user's other clients. */
#include "node/im/core/im_worker.h"
#include "node/im/core/user.h"
#include "tests/support/imcluster.h"

static struct im_worker *bobs_worker(struct test *t, int node)
{
    return im_worker_of(t->c.nodes[node].im, SPAN(BOB));
}

/* Makes the worker behave as the survivor of a pair. The fixture always has a leader. */
static void lose_quorum(struct im_worker *w)
{
    degraded_mode_close(&w->degraded);
    w->degraded.is_on = w->degraded.is_total = true;
}

static void bind_as(struct imclient *c, struct imworld *w, const char *user,
                    const char *resource, const struct imclient *former, uint64_t h)
{
    const struct session_options options = {.user = span_text(user),
                                            .resource = span_text(resource),
                                            .abandoned_id =
                                                span_of(former->id, SESSION_ID_SIZE),
                                            .abandoned_h = (uint32_t)h};
    c->w = w;
    session_bind(im_worker_of(w->im, options.user), &options, &imclient_front, c,
                 imclient_bound, &c->request);
    IMWORLD_UNTIL(w, c->is_bound);
    assert_int_equal(c->bound_rc, 0);
    imclient_show(c, PRESENCE_AVAILABLE, 0, NULL);
}

static void bind_after_refusal(struct imclient *c, struct imworld *w, const char *user,
                               const struct imclient *former, uint64_t h)
{
    bind_as(c, w, user, "new", former, h);
}

/* Bob is sent two messages on N2. Returns the h that counts the first. */
static uint64_t send_two(struct test *t)
{
    imcluster_sign_in(&t->c, &t->a, N1, "alice", "x");
    imcluster_sign_in(&t->c, &t->b, N2, "bob", "y");
    imclient_say(&t->a, BOB "/y", "1");
    imclient_say(&t->a, BOB "/y", "2");
    imclient_await(&t->b, "M " ALICE "/x 2");
    return t->b.seqs[t->b.read - 1] - 1;
}

/* A delayed request with an inline bind arrives after Bob has resumed at N1. */
static void an_overtaken_request_does_not_end_the_session(void **state)
{
    struct test *t = *state;
    const uint32_t h = (uint32_t)send_two(t);
    imclient_resume(&t->b2, &t->c.nodes[N1], &t->b, h + 1);
    assert_int_equal(t->b2.resumed, SESSION_RESUMED);
    imclient_resume(&t->b3, &t->c.nodes[N3], &t->b, h);
    if (t->b3.resumed == SESSION_RESUME_BUSY) /* as in xmpp_session.c */
        bind_after_refusal(&t->b3, &t->c.nodes[N3], BOB, &t->b, h);
    else
        imcluster_sign_in(&t->c, &t->b3, N3, "bob", "new");
    imclient_say(&t->a, BOB "/y", "3");
    imclient_await(&t->b2, "M " ALICE "/x 3");
}

static void its_messages_reach_a_client_on_another_node(void **state)
{
    struct test *t = *state;
    imcluster_sign_in(&t->c, &t->b2, N3, "bob", "other");
    imcluster_sign_in(&t->c, &t->b3, N1, "bob", "third");
    send_two(t);
    imclient_say(&t->a, BOB "/third", "in flight");
    imclient_await(&t->b3, "M " ALICE "/x in flight");
    session_close(t->b.session);
    imclient_await(&t->b2, "M " ALICE "/x 1 [late]");
    imclient_await(&t->b2, "M " ALICE "/x 2 [late]");
    imclient_say(&t->a, BOB, "last");
    imclient_await(&t->b2, "M " ALICE "/x last");
    assert_int_equal(imclient_times(&t->b2, "M " ALICE "/x in flight [late]"), 0);
}

static void check_bind_without_a_quorum(struct test *t, int node)
{
    const uint64_t h = send_two(t);
    struct im_worker *w = bobs_worker(t, node);
    feed_follow(w, UINT64_MAX);
    lose_quorum(w);
    bind_after_refusal(&t->b2, &t->c.nodes[node], BOB, &t->b, h);
    assert_null(user_live(t->b2.session->user, SPAN("y")));
    imclient_await(&t->b2, "M " ALICE "/x 2 [late]");

    degraded_mode_open(&w->degraded, w);
    imclient_await(&t->a, "P " BOB "/y unavailable");
    IMWORLD_UNTIL(t->a.w, t->b.is_ended && session_epoch(t->b2.session) == 1);
    imclient_say(&t->a, BOB "/y", "last");
    imclient_await(&t->b2, "M " ALICE "/x last");
    assert_int_equal(imclient_times(&t->b2, "M " ALICE "/x 1 [late]"), 0);
    assert_int_equal(imclient_times(&t->b2, "M " ALICE "/x 2 [late]"), 1);
}

static void a_bind_ends_the_session_of_another_node(void **state)
{
    check_bind_without_a_quorum(*state, N3);
}

static void a_bind_ends_the_session_of_this_node(void **state)
{
    check_bind_without_a_quorum(*state, N2);
}

/* The node applies the messages only after the bind, as one that lags does. */
static void later_messages_wait_for_the_end(void **state)
{
    struct test *t = *state;
    struct im_worker *w = bobs_worker(t, N3);
    imclient_bind(&t->a, &t->c.nodes[N1], "alice", "x");
    imclient_bind(&t->b, &t->c.nodes[N2], "bob", "y");
    session_enable_acks(t->b.session, true);
    lose_quorum(w);
    bind_after_refusal(&t->b2, &t->c.nodes[N3], BOB, &t->b, 1);
    imclient_say(&t->a, BOB "/y", "1");
    imclient_say(&t->a, BOB "/y", "2");
    IMWORLD_UNTIL(t->a.w, t->b.count == 2 && t->b2.session->deferred_count == 2);
    degraded_mode_open(&w->degraded, w);
    imclient_await(&t->b2, "M " ALICE "/x 2 [late]");
    assert_int_equal(imclient_times(&t->b2, "M " ALICE "/x 1 [late]"), 0);
}

/* Two clients of Bob give up their sessions at N3. Only the second has the first message. */
static void another_client_gets_what_an_ended_session_had(void **state)
{
    struct test *t = *state;
    struct im_worker *w = bobs_worker(t, N3);
    imclient_bind(&t->a, &t->c.nodes[N1], "alice", "x");
    imclient_bind(&t->a2, &t->c.nodes[N2], "bob", "z");
    imclient_bind(&t->b, &t->c.nodes[N2], "bob", "y");
    session_enable_acks(t->b.session, true);
    lose_quorum(w);
    bind_as(&t->b3, &t->c.nodes[N3], BOB, "other", &t->a2, 0);
    bind_after_refusal(&t->b2, &t->c.nodes[N3], BOB, &t->b, 1);
    imclient_say(&t->a, BOB "/y", "1");
    imclient_say(&t->a, BOB "/y", "2");
    IMWORLD_UNTIL(t->a.w, t->b.count == 2 && t->b3.session->deferred_count == 2);
    degraded_mode_open(&w->degraded, w);
    imclient_await(&t->b3, "M " ALICE "/x 2 [late]");
    assert_int_equal(imclient_times(&t->b3, "M " ALICE "/x 1 [late]"), 1);
}

static void the_session_of_another_user_stays(void **state)
{
    struct test *t = *state;
    const uint64_t h = send_two(t);
    bind_after_refusal(&t->carol, &t->c.nodes[N2], CAROL, &t->b, h);
    bind_after_refusal(&t->a2, &t->c.nodes[N3], ALICE, &t->b, h);
    imclient_say(&t->a, BOB, "last");
    imclient_await(&t->b, "M " ALICE "/x last");
    assert_non_null(hashmap_find(&bobs_worker(t, N3)->mirrors, session_info_id(t->b.session)));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(an_overtaken_request_does_not_end_the_session,
                                        imcluster_setup, imcluster_teardown),
        cmocka_unit_test_setup_teardown(its_messages_reach_a_client_on_another_node,
                                        imcluster_setup, imcluster_teardown),
        cmocka_unit_test_setup_teardown(a_bind_ends_the_session_of_another_node,
                                        imcluster_setup, imcluster_teardown),
        cmocka_unit_test_setup_teardown(a_bind_ends_the_session_of_this_node, imcluster_setup,
                                        imcluster_teardown),
        cmocka_unit_test_setup_teardown(later_messages_wait_for_the_end, imcluster_setup,
                                        imcluster_teardown),
        cmocka_unit_test_setup_teardown(another_client_gets_what_an_ended_session_had,
                                        imcluster_setup, imcluster_teardown),
        cmocka_unit_test_setup_teardown(the_session_of_another_user_stays, imcluster_setup,
                                        imcluster_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
