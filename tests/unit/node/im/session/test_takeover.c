/* SPDX-License-Identifier: Apache-2.0 */
/* Session takeover: a client resumes on another node, with or without a failure of its own
 * node. */
#include "base/sys/faults.h"
#include "base/util/cleanup.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/im/core/user.h"
#include "node/im/session/claim.h"
#include "node/im/session/session.h"
#include "node/im/session/session_teardown.h"
#include "node/im/stream/progress.h"
#include "node/im/sync/feed.h"
#include "node/im/sync/im_peer.h"
#include "replication/replica.h"
#include "tests/support/imcluster.h"

static size_t inbox_count(struct test *t, const char *user)
{
    Store__UserRow *row = NULL;
    assert_int_equal(read_user(im_view(t->c.nodes[N1].im), span_text(user), &row), 1);
    const size_t count = row->inbox_count;
    store__user_row__free_unpacked(row, NULL);
    return count;
}

static void a_session_resumes_after_its_node_fails(void **state)
{
    struct test *t = *state;
    imcluster_sign_in(&t->c, &t->a, N1, "alice", "x");
    imcluster_sign_in(&t->c, &t->b, N2, "bob", "y");
    imclient_await(&t->a, "P " BOB "/y available 0");
    imclient_say(&t->a, BOB, "1");
    imclient_say(&t->a, BOB, "2");
    imclient_await(&t->b, "M " ALICE "/x 2");
    const uint64_t h = t->b.seqs[t->b.count - 1] - 1; /* the client has message 1 but not 2 */
    imclient_say(&t->b, ALICE, "from bob");
    imclient_await(&t->a, "M " BOB "/y from bob");
    IMWORLD_UNTIL(&t->c.nodes[N1], t->b.safe == 2);

    imcluster_kill(&t->c, N2);
    imclient_say(&t->a, BOB, "3");
    IMWORLD_UNTIL(&t->c.nodes[N1], inbox_count(t, BOB) == 3);
    imclient_resume(&t->b2, &t->c.nodes[N3], &t->b, (uint32_t)h);
    assert_int_equal(t->b2.resumed, SESSION_RESUMED);
    assert_int_equal(t->b2.resumed_h, 2);
    imclient_expect(&t->b2, "M " ALICE "/x 2 [late]");
    imclient_expect(&t->b2, "M " ALICE "/x 3 [late]");
    assert_int_equal(t->b2.seqs[0], h + 1);
    imclient_say(&t->a, BOB, "4");
    imclient_await(&t->b2, "M " ALICE "/x 4");
    imclient_say(&t->b2, ALICE, "still here");
    imclient_await(&t->a, "M " BOB "/y still here");
    IMWORLD_UNTIL(&t->c.nodes[N1], t->b2.safe == 3);
    assert_int_equal(imclient_times(&t->a, "P " BOB "/y unavailable"), 0);
    assert_int_equal(imclient_times(&t->a, "P " BOB "/y available 0"), 1);

    /* The previous owner was only partitioned, and now rejoins. */
    imcluster_heal(&t->c, N2);
    IMWORLD_UNTIL(&t->c.nodes[N1], t->b.is_ended);
    imclient_show(&t->b2, PRESENCE_AVAILABLE, 7, NULL);
    imclient_await(&t->a, "P " BOB "/y available 7");
    assert_int_equal(imclient_times(&t->a, "P " BOB "/y unavailable"), 0);
    assert_int_equal(imclient_times(&t->b2, "M " ALICE "/x 2"), 0);
}

/* The store refuses the Progress of a session that was replaced on another node. */
static void an_acknowledgement_outlives_its_replaced_session(void **state)
{
    struct test *t = *state;
    imcluster_sign_in(&t->c, &t->a, N1, "alice", "x");
    imcluster_sign_in(&t->c, &t->b, N2, "bob", "y");
    imcluster_sign_in(&t->c, &t->b2, N2, "bob", "z");
    imclient_say(&t->a, BOB "/y", "m");
    imclient_await(&t->b, "M " ALICE "/x m");

    imcluster_kill(&t->c, N2); /* N2 lags behind */
    imclient_bind(&t->b3, &t->c.nodes[N3], "bob", "y");
    assert_int_equal(session_acked(t->b.session, (uint32_t)session_sent(t->b.session)), 0);
    progress_flush_session(t->b.session);
    assert_int_equal(inbox_count(t, BOB), 1);
    imcluster_heal(&t->c, N2);
    IMWORLD_UNTIL(&t->c.nodes[N1], inbox_count(t, BOB) == 0);
    assert_true(t->b.is_ended);
    assert_int_equal(imclient_times(&t->b2, "M " ALICE "/x m [late]"), 0);
}

/* The contract in feed.h, on which the callers of feed_follow() rely. */
static void following_the_feed_ends_a_session_but_does_not_free_it(void **state)
{
    struct test *t = *state;
    imcluster_sign_in(&t->c, &t->b, N2, "bob", "y");
    const struct session *s = t->b.session;
    struct im_worker *w = s->worker;
    imcluster_kill(&t->c, N2); /* N2 lags behind */
    imclient_bind(&t->b2, &t->c.nodes[N3], "bob", "y");

    feed_follow(w, UINT64_MAX);
    assert_true(t->b.is_ended);
    assert_null(hashmap_find(&w->sessions, span_of(t->b.id, SESSION_ID_SIZE)));
    assert_ptr_equal(LIST_FIRST(&w->leaving), s);
    assert_true(s->is_ending);
    assert_ptr_equal(user_find(w, SPAN(BOB)), s->user);
}

static void a_client_moves_while_its_node_is_up(void **state)
{
    struct test *t = *state;
    imcluster_sign_in(&t->c, &t->a, N1, "alice", "x");
    imcluster_sign_in(&t->c, &t->b, N2, "bob", "y");
    imclient_await(&t->a, "P " BOB "/y available 0");
    const uint64_t h = t->b.seqs[t->b.count - 1];
    imclient_resume(&t->b2, &t->c.nodes[N1], &t->b, (uint32_t)h);
    assert_int_equal(t->b2.resumed, SESSION_RESUMED);
    IMWORLD_UNTIL(&t->c.nodes[N1], t->b.is_ended);
    assert_int_equal(t->b.end, SESSION_END_RESUMED);
    imclient_resume(&t->b3, &t->c.nodes[N2], &t->b2, (uint32_t)h); /* and back to N2 */
    assert_int_equal(t->b3.resumed, SESSION_RESUMED);
    IMWORLD_UNTIL(&t->c.nodes[N1], t->b2.is_ended);
    imclient_say(&t->a, BOB, "m");
    imclient_await(&t->b3, "M " ALICE "/x m");
    assert_int_equal(imclient_times(&t->a, "P " BOB "/y unavailable"), 0);
    assert_int_equal(imclient_times(&t->a, "P " BOB "/y available 0"), 1);
}

/* Changes made while the client was disconnected are sent when it resumes. */
static void a_resumed_client_learns_what_it_missed(void **state)
{
    struct test *t = *state;
    imcluster_sign_in(&t->c, &t->a, N1, "alice", "x");
    imcluster_sign_in(&t->c, &t->a2, N3, "alice", "z");
    imcluster_sign_in(&t->c, &t->b, N2, "bob", "y");
    imclient_await(&t->b, "P " ALICE "/z available 0");
    session_want_roster(t->b.session);
    imworld_turn(&t->c.nodes[N1]);
    const uint64_t h = t->b.seqs[t->b.count - 1];
    imcluster_kill(&t->c, N2);
    imclient_show(&t->a, PRESENCE_AVAILABLE, 9, NULL);
    session_close(t->a2.session);
    imworld_befriend(&t->c.nodes[N1], BOB, CAROL);
    imclient_resume(&t->b2, &t->c.nodes[N3], &t->b, (uint32_t)h);
    assert_int_equal(t->b2.resumed, SESSION_RESUMED);
    imclient_await(&t->b2, "R " CAROL " both");
    IMWORLD_UNTIL(&t->c.nodes[N1], imclient_times(&t->b2, "P " ALICE "/x available 9") &&
                                       imclient_times(&t->b2, "P " ALICE "/z unavailable"));
}

/* The client fetched its roster after the bind, so older changes need no replay. Otherwise each
 * resume in a storm would scan the changes of all users. */
static void changes_older_than_the_bind_are_not_replayed(void **state)
{
    struct test *t = *state;
    imworld_befriend(&t->c.nodes[N1], BOB, CAROL);
    imcluster_sign_in(&t->c, &t->a, N1, "alice", "x");
    imcluster_sign_in(&t->c, &t->b, N2, "bob", "y");
    imclient_await(&t->b, "P " ALICE "/x available 0");
    session_want_roster(t->b.session);
    imworld_turn(&t->c.nodes[N1]);
    const uint64_t h = t->b.seqs[t->b.count - 1];
    imcluster_kill(&t->c, N2);
    imclient_resume(&t->b2, &t->c.nodes[N3], &t->b, (uint32_t)h);
    assert_int_equal(t->b2.resumed, SESSION_RESUMED);
    imclient_say(&t->a, BOB, "fence");
    imclient_await(&t->b2, "M " ALICE "/x fence");
    assert_int_equal(imclient_times(&t->b2, "R " CAROL " both"), 0);
}

/* A presence can refer to a log entry that this node has not applied, and waits only a limited
 * time for it. That entry must still be processed when it is applied. */
static void unapplied_entries_are_not_skipped(void **state)
{
    struct test *t = *state;
    imcluster_sign_in(&t->c, &t->a, N1, "alice", "x");
    imcluster_sign_in(&t->c, &t->b, N2, "bob", "y");
    struct im *im = t->c.nodes[N2].im;
    feed_follow(im_worker_of(im, SPAN(BOB)), replica_applied(im_replica(im)) + 100);
    imclient_say(&t->a, BOB, "1");
    imclient_await(&t->b, "M " ALICE "/x 1");
}

/* A node that was partitioned learns of the new owner over the node link before it applies the
 * claim. */
static void a_moved_session_does_not_appear_unavailable(void **state)
{
    struct test *t = *state;
    imcluster_sign_in(&t->c, &t->a, N2, "alice", "x");
    imcluster_sign_in(&t->c, &t->b, N2, "bob", "y");
    imclient_await(&t->a, "P " BOB "/y available 0");
    session_teardown_moved(t->b.session);
    imclient_say(&t->a, ALICE, "fence");
    imclient_await(&t->a, "M " ALICE "/x fence");
    assert_int_equal(imclient_times(&t->a, "P " BOB "/y unavailable"), 0);
}

/* h covers the refused message, so the client will not resend it. The new node must still
 * deliver the error. */
static void a_stanza_error_survives_a_node_failure(void **state)
{
    struct test *t = *state;
    const struct span alice = SPAN(ALICE);
    imcluster_sign_in(&t->c, &t->b, N2, "bob", "y");
    session_want_blocks(t->b.session);
    session_block(t->b.session, session_count(t->b.session),
                  &(struct session_block_change){.add = &alice, .add_count = 1}, SPAN("block"),
                  imclient_done);
    imclient_await(&t->b, "B +" ALICE);
    const uint64_t h = t->b.seqs[t->b.count - 1];
    imclient_say(&t->b, ALICE, "m");
    imclient_await(&t->b, "E m blocked");
    IMWORLD_UNTIL(&t->c.nodes[N1], t->b.safe == 3);
    imcluster_kill(&t->c, N2);
    imclient_resume(&t->b2, &t->c.nodes[N3], &t->b, (uint32_t)h);
    assert_int_equal(t->b2.resumed_h, 3);
    imclient_await(&t->b2, "E m blocked");
}

/* ---- Recovering the client's last presence ----------------------------------------------- */

/* Builds a presence update from Bob's node, with a new priority or unavailable (-1). */
static void make_note(struct test *t, int priority, struct live_session_after after,
                      struct strbuf *ret_note)
{
    struct live_session later = t->b.session->live;
    struct presence shown = *later.shown;
    shown.priority = priority;
    later.shown = priority < 0 ? NULL : &shown;
    later.is_available = priority >= 0;
    later.version++;
    later.presence_n += priority < 0 ? 2 : 1;
    live_session_pack(&later, NULL, after, ret_note);
}

static void resume_at_n3(struct test *t)
{
    imclient_resume(&t->b2, &t->c.nodes[N3], &t->b, (uint32_t)t->b.seqs[t->b.count - 1]);
    assert_int_equal(t->b2.resumed, SESSION_RESUMED);
}

/* The link between the old and the new node is down, but this is not detected yet. */
static void a_third_node_supplies_the_last_presence(void **state)
{
    struct test *t = *state;
    imcluster_sign_in(&t->c, &t->a, N1, "alice", "x");
    imcluster_sign_in(&t->c, &t->b, N2, "bob", "y");
    t->c.is_deaf[N3][N2] = true;
    imclient_show(&t->b, PRESENCE_AVAILABLE, 7, NULL);
    imclient_await(&t->a, "P " BOB "/y available 7");
    resume_at_n3(t);
    assert_int_equal(t->b2.session->live.shown->priority, 7);
}

static void missing_mirror_is_fetched_from_another_node(void **state)
{
    struct test *t = *state;
    t->c.is_deaf[N3][N2] = true;
    imcluster_sign_in(&t->c, &t->a, N1, "alice", "x");
    imcluster_sign_in(&t->c, &t->b, N2, "bob", "y");
    imclient_await(&t->a, "P " BOB "/y available 0");
    resume_at_n3(t);
    assert_true(t->b2.session->live.is_available);
}

static void resumption_retries_a_refused_read(void **state)
{
    struct test *t = *state;
    imcluster_sign_in(&t->c, &t->a, N1, "alice", "x");
    imcluster_sign_in(&t->c, &t->b, N2, "bob", "y");
    imclient_await(&t->a, "P " BOB "/y available 0");
    assert_int_equal(faults_arm("resumption.read", 1, 2), 0);
    resume_at_n3(t);
    assert_int_equal(faults_passed("resumption.read"), 3);
    faults_reset();
}

/* Bob's request waits at N3 while he gives up, and resumes at N1. */
static void an_abandoned_request_does_not_take_the_session(void **state)
{
    struct test *t = *state;
    struct im_worker *w = im_worker_of(t->c.nodes[N3].im, SPAN(BOB));
    imcluster_sign_in(&t->c, &t->a, N1, "alice", "x");
    imcluster_sign_in(&t->c, &t->b, N2, "bob", "y");
    imclient_await(&t->a, "P " BOB "/y available 0");
    const uint32_t h = (uint32_t)t->b.seqs[t->b.count - 1];
    assert_int_equal(faults_arm("resumption.read", 1, 1), 0);
    session_resume(w, SPAN(BOB), span_of(t->b.id, sizeof(t->b.id)), h, &imclient_front, &t->b3,
                   imclient_resumed, &t->b3.request);
    IMWORLD_UNTIL(&t->c.nodes[N3], faults_passed("resumption.read") == 1);
    faults_reset();
    wheel_cancel(loop_wheel(w->loop), &t->b3.request->retry);

    imclient_resume(&t->b2, &t->c.nodes[N1], &t->b, h);
    assert_int_equal(t->b2.resumed, SESSION_RESUMED);
    loop_timer_after(w->loop, &t->b3.request->retry, 0);
    IMWORLD_UNTIL(&t->c.nodes[N3], t->b3.is_resumed);
    assert_int_equal(t->b3.resumed, SESSION_RESUME_OVERTAKEN);
    imclient_say(&t->a, BOB, "m");
    imclient_await(&t->b2, "M " ALICE "/x m");
}

/* The same request is delayed on its way to N3, and Bob has resumed with a higher h. */
static void a_request_with_an_old_h_does_not_take_the_session(void **state)
{
    struct test *t = *state;
    imcluster_sign_in(&t->c, &t->a, N1, "alice", "x");
    imcluster_sign_in(&t->c, &t->b, N2, "bob", "y");
    imclient_say(&t->a, BOB, "m");
    imclient_await(&t->b, "M " ALICE "/x m");
    const uint32_t h = (uint32_t)t->b.seqs[t->b.count - 1];
    imclient_resume(&t->b2, &t->c.nodes[N1], &t->b, h);
    assert_int_equal(t->b2.resumed, SESSION_RESUMED);
    imclient_resume(&t->b3, &t->c.nodes[N3], &t->b, h - 1);
    assert_int_equal(t->b3.resumed, SESSION_RESUME_OVERTAKEN);
}

static size_t ack_request_count;

static void count_ack_request(void *arg)
{
    (void)arg;
    ack_request_count++;
}

/* Bob resumes at `first` and gets a stanza. Then another request with the same h arrives at N3,
 * on the stream b3. Returns that h. */
static uint32_t resume_twice_with_one_h(struct test *t, size_t first)
{
    static struct frontend frontend;
    frontend = imclient_front;
    frontend.request_ack = count_ack_request;
    ack_request_count = 0;
    struct imworld *node = &t->c.nodes[N3];
    struct im_worker *w = im_worker_of(node->im, SPAN(BOB));
    const struct span id = span_of(t->b.id, sizeof(t->b.id));
    imcluster_sign_in(&t->c, &t->a, N1, "alice", "x");
    imcluster_sign_in(&t->c, &t->b, N2, "bob", "y");
    imclient_await(&t->a, "P " BOB "/y available 0");
    const uint32_t h = (uint32_t)t->b.seqs[t->b.count - 1];
    imclient_resume(&t->b2, &t->c.nodes[first], &t->b, h);
    assert_int_equal(t->b2.resumed, SESSION_RESUMED);
    session_write(t->b2.session, SPAN("an IQ"));
    imclient_await(&t->b2, "an IQ");
    const struct live_session *copy = NULL;
    IMWORLD_UNTIL(node,
                  first == N3 || ((copy = hashmap_find(&w->mirrors, id)) && copy->epoch == 2));

    t->b3.w = node;
    session_resume(w, SPAN(BOB), id, h, &frontend, &t->b3, imclient_resumed, &t->b3.request);
    IMWORLD_UNTIL(node, t->b3.is_resumed);
    assert_int_equal(t->b3.resumed, SESSION_RESUMED);
    imclient_say(&t->a, BOB, "m");
    IMWORLD_UNTIL(node, t->b3.session->outbound.packet_count > 0 || t->b3.count > 0);
    return h;
}

/* The second request was the older one. Bob's h counts the IQ, and must not confirm "m". */
static void resume_after_a_delayed_request(struct test *t, size_t first, size_t node)
{
    resume_twice_with_one_h(t, first);
    const uint32_t h = (uint32_t)t->b2.seqs[t->b2.count - 1];
    IMWORLD_UNTIL(&t->c.nodes[N2], t->b.is_ended);
    imclient_forget(&t->b);
    t->b.is_ended = false;
    imclient_resume(&t->b, &t->c.nodes[node], &t->b2, h);
    assert_int_equal(t->b.resumed, SESSION_RESUMED);
    imclient_await(&t->b, "M " ALICE "/x m [late]");
    assert_int_equal(t->b.seqs[0], h + 1);
}

static void a_delayed_request_loses_no_message(void **state)
{
    resume_after_a_delayed_request(*state, N1, N2);
}

static void the_node_of_a_delayed_request_accepts_a_higher_h(void **state)
{
    resume_after_a_delayed_request(*state, N1, N3);
}

static void a_delayed_request_to_the_owner_loses_no_message(void **state)
{
    resume_after_a_delayed_request(*state, N3, N3);
}

static void a_new_owner_sends_once_its_client_has_answered(void **state)
{
    struct test *t = *state;
    const uint32_t h = resume_twice_with_one_h(t, N1);
    assert_int_equal(ack_request_count, 1);
    assert_int_equal(t->b3.count, 0);
    assert_int_equal(session_acked(t->b3.session, h), 0);
    imclient_await(&t->b3, "M " ALICE "/x m [late]");
}

static void an_answer_with_a_stale_h_counts_too(void **state)
{
    struct test *t = *state;
    const uint32_t h = resume_twice_with_one_h(t, N1);
    assert_int_equal(session_acked(t->b3.session, h - 1), 0);
    imclient_await(&t->b3, "M " ALICE "/x m [late]");
}

/* The presence update has arrived, but is held behind a message that was lost when its node
 * failed. */
static void a_held_presence_update_is_used_on_takeover(void **state)
{
    struct test *t = *state;
    CLEANUP(strbuf_done) struct strbuf note = {0};
    imcluster_sign_in(&t->c, &t->a, N1, "alice", "x");
    imcluster_sign_in(&t->c, &t->b, N2, "bob", "y");
    make_note(t, 7, (struct live_session_after){.n = t->b.session->inbound.last_n + 1}, &note);
    im_peer_received(t->c.nodes[N3].im, t->c.nodes[N2].node_id, strbuf_span(&note));
    imcluster_kill(&t->c, N2);
    resume_at_n3(t);
    assert_int_equal(t->b2.session->live.shown->priority, 7);
}

/* A presence update from the previous owner reaches the given node after the takeover. */
static void hear_late_words(struct test *t, int node)
{
    CLEANUP(strbuf_done) struct strbuf note = {0};
    CLEANUP(strbuf_done) struct strbuf end = {0};
    imcluster_sign_in(&t->c, &t->a, N1, "alice", "x");
    imcluster_sign_in(&t->c, &t->b, N2, "bob", "y");
    IMWORLD_UNTIL(&t->c.nodes[N1], t->b.safe == 1);
    make_note(t, 7, (struct live_session_after){0}, &note);
    make_note(t, -1, (struct live_session_after){0}, &end);
    imcluster_kill(&t->c, N2);
    resume_at_n3(t);
    im_peer_received(t->c.nodes[node].im, t->c.nodes[N2].node_id, strbuf_span(&note));
    imclient_await(&t->a, "P " BOB "/y available 7");
    IMWORLD_UNTIL(&t->c.nodes[N1], t->b2.session->live.shown->priority == 7);
    /* The previous owner's release of the session is not an unavailable presence from the
     * client. */
    im_peer_received(t->c.nodes[node].im, t->c.nodes[N2].node_id, strbuf_span(&end));
    imclient_show(&t->b2, PRESENCE_AVAILABLE, 7, NULL); /* resent: it was not acknowledged */
    imclient_show(&t->b2, PRESENCE_AVAILABLE, 8, NULL);
    imclient_await(&t->a, "P " BOB "/y available 8");
    assert_int_equal(imclient_times(&t->a, "P " BOB "/y unavailable"), 0);
}

static void a_late_update_reaches_the_new_node(void **state)
{
    hear_late_words(*state, N3);
}

static void a_late_update_reaches_a_third_node(void **state)
{
    hear_late_words(*state, N1);
}

static uint64_t stored_epoch(const struct imclient *c)
{
    Store__SessionRow *row = NULL;
    const struct span id = span_of(c->id, sizeof(c->id));
    assert_int_equal(read_session(im_view(c->w->im), id, &row), 1);
    const uint64_t epoch = row->epoch;
    store__session_row__free_unpacked(row, NULL);
    return epoch;
}

/* The client disconnects before its resume is answered. The session has moved to the new node
 * anyway. */
static const struct session *resume_in_vain(struct imclient *c, struct imworld *w,
                                            const struct imclient *former)
{
    struct im_worker *worker = im_worker_of(w->im, span_text(former->user));
    const struct span id = span_of(former->id, sizeof(former->id));
    const uint64_t epoch = stored_epoch(former);
    session_resume(worker, span_text(former->user), id, 0, &imclient_front, c, imclient_resumed,
                   &c->request);
    IMWORLD_UNTIL(w, stored_epoch(former) > epoch);
    session_request_cancel(c->request);
    IMWORLD_UNTIL(w, hashmap_find(&worker->sessions, id));
    return hashmap_find(&worker->sessions, id);
}

/* The new node learns only after the takeover that the client is available. */
static void redelivered_messages_arrive_once(void **state)
{
    struct test *t = *state;
    CLEANUP(strbuf_done) struct strbuf note = {0};
    imcluster_sign_in(&t->c, &t->a, N1, "alice", "x");
    imclient_bind(&t->b, &t->c.nodes[N2], "bob", "y");
    session_enable_acks(t->b.session, true);
    imclient_say(&t->a, BOB, "waits");
    imclient_say(&t->a, ALICE, "fence");
    imclient_await(&t->a, "M " ALICE "/x fence");
    t->c.is_deaf[N3][N1] = t->c.is_deaf[N3][N2] = true;
    imclient_show(&t->b, PRESENCE_AVAILABLE, 0, NULL);
    imclient_say(&t->a, BOB "/y", "m");
    imclient_await(&t->b, "M " ALICE "/x m");
    make_note(t, 7, (struct live_session_after){0}, &note);
    imcluster_kill(&t->c, N2);
    const struct session *s = resume_in_vain(&t->b3, &t->c.nodes[N3], &t->b);
    im_peer_received(t->c.nodes[N3].im, t->c.nodes[N2].node_id, strbuf_span(&note));
    IMWORLD_UNTIL(&t->c.nodes[N3], s->live.is_available);
    imclient_resume(&t->b2, &t->c.nodes[N3], &t->b, 0);
    assert_int_equal(t->b2.resumed, SESSION_RESUMED);
    imclient_say(&t->a, BOB, "later");
    imclient_await(&t->b2, "M " ALICE "/x later");
    assert_int_equal(imclient_times(&t->b2, "M " ALICE "/x waits [late]"), 1);
    assert_int_equal(imclient_times(&t->b2, "M " ALICE "/x m [late]"), 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_session_resumes_after_its_node_fails, imcluster_setup,
                                        imcluster_teardown),
        cmocka_unit_test_setup_teardown(an_acknowledgement_outlives_its_replaced_session,
                                        imcluster_setup, imcluster_teardown),
        cmocka_unit_test_setup_teardown(following_the_feed_ends_a_session_but_does_not_free_it,
                                        imcluster_setup, imcluster_teardown),
        cmocka_unit_test_setup_teardown(a_client_moves_while_its_node_is_up, imcluster_setup,
                                        imcluster_teardown),
        cmocka_unit_test_setup_teardown(a_resumed_client_learns_what_it_missed, imcluster_setup,
                                        imcluster_teardown),
        cmocka_unit_test_setup_teardown(changes_older_than_the_bind_are_not_replayed,
                                        imcluster_setup, imcluster_teardown),
        cmocka_unit_test_setup_teardown(unapplied_entries_are_not_skipped, imcluster_setup,
                                        imcluster_teardown),
        cmocka_unit_test_setup_teardown(a_moved_session_does_not_appear_unavailable,
                                        imcluster_setup, imcluster_teardown),
        cmocka_unit_test_setup_teardown(a_stanza_error_survives_a_node_failure, imcluster_setup,
                                        imcluster_teardown),
        cmocka_unit_test_setup_teardown(a_third_node_supplies_the_last_presence,
                                        imcluster_setup, imcluster_teardown),
        cmocka_unit_test_setup_teardown(missing_mirror_is_fetched_from_another_node,
                                        imcluster_setup, imcluster_teardown),
        cmocka_unit_test_setup_teardown(resumption_retries_a_refused_read, imcluster_setup,
                                        imcluster_teardown),
        cmocka_unit_test_setup_teardown(an_abandoned_request_does_not_take_the_session,
                                        imcluster_setup, imcluster_teardown),
        cmocka_unit_test_setup_teardown(a_request_with_an_old_h_does_not_take_the_session,
                                        imcluster_setup, imcluster_teardown),
        cmocka_unit_test_setup_teardown(a_delayed_request_loses_no_message, imcluster_setup,
                                        imcluster_teardown),
        cmocka_unit_test_setup_teardown(the_node_of_a_delayed_request_accepts_a_higher_h,
                                        imcluster_setup, imcluster_teardown),
        cmocka_unit_test_setup_teardown(a_new_owner_sends_once_its_client_has_answered,
                                        imcluster_setup, imcluster_teardown),
        cmocka_unit_test_setup_teardown(an_answer_with_a_stale_h_counts_too, imcluster_setup,
                                        imcluster_teardown),
        cmocka_unit_test_setup_teardown(a_delayed_request_to_the_owner_loses_no_message,
                                        imcluster_setup, imcluster_teardown),
        cmocka_unit_test_setup_teardown(a_held_presence_update_is_used_on_takeover,
                                        imcluster_setup, imcluster_teardown),
        cmocka_unit_test_setup_teardown(a_late_update_reaches_the_new_node, imcluster_setup,
                                        imcluster_teardown),
        cmocka_unit_test_setup_teardown(a_late_update_reaches_a_third_node, imcluster_setup,
                                        imcluster_teardown),
        cmocka_unit_test_setup_teardown(redelivered_messages_arrive_once, imcluster_setup,
                                        imcluster_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
