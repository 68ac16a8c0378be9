/* SPDX-License-Identifier: Apache-2.0 */
/* While no node leads people talk by early copies; when one leads again the messages are
 * stored, and nobody is sent one twice. */
#include "node/im/message/early_delivery.h"

#include "base/util/cleanup.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/im/core/user.h"
#include "node/im/message/degraded_send.h"
#include "node/im/session/session.h"
#include "node/im/stream/session_input.h"
#include "node/im/sync/im_peer.h"
#include "tests/support/imcluster.h"

static int setup(void **state)
{
    imcluster_setup(state);
    struct test *t = *state;
    imcluster_sign_in(&t->c, &t->a, N1, "alice", "x");
    imcluster_sign_in(&t->c, &t->b, N2, "bob", "y");
    IMWORLD_UNTIL(&t->c.nodes[N1], t->a.safe == 1 && t->b.safe == 1);
    return 0;
}

/* As if no node led, for one worker; the replica of this world always has a leader. */
static void set_outage(struct session *s, bool is_on)
{
    struct im_worker *w = session_worker(s);
    degraded_mode_close(&w->outage);
    w->outage.is_on = is_on;
    if (is_on)
        return;
    degraded_mode_open(&w->outage, w);
    session_input_pump(s);
}

static size_t inbox_count(struct test *t, const char *user)
{
    Store__UserRow *row = NULL;
    assert_int_equal(read_user(im_view(t->c.nodes[N1].im), span_text(user), &row), 1);
    const size_t count = row->inbox_count;
    store__user_row__free_unpacked(row, NULL);
    return count;
}

static void a_message_goes_early_and_is_stored_once(void **state)
{
    struct test *t = *state;
    set_outage(t->a.session, true);
    imclient_say(&t->a, BOB, "m");
    degraded_send_session(t->a.session);
    degraded_send_session(t->a.session); /* it is said once */
    imclient_await(&t->b, "M " ALICE "/x m");
    for (int i = 0; i < 50; i++)
        imworld_turn(&t->c.nodes[N1]);
    assert_int_equal(t->a.safe, 1); /* nothing acknowledges it */
    set_outage(t->a.session, false);
    IMWORLD_UNTIL(&t->c.nodes[N1], t->a.safe == 2);
    assert_int_equal(inbox_count(t, BOB), 1);
    assert_int_equal(session_acked(t->b.session, (uint32_t)t->b.seqs[t->b.count - 1]), 0);
    IMWORLD_UNTIL(&t->c.nodes[N1], inbox_count(t, BOB) == 0);
    assert_int_equal(imclient_times(&t->b, "M " ALICE "/x m"), 1);
    imclient_say(&t->a, BOB, "next");
    imclient_await(&t->b, "M " ALICE "/x next");
    assert_int_equal(imclient_times(&t->b, "M " ALICE "/x m"), 1);
}

/* The recipient goes on at another node before the message is stored, and has the copy. */
static void who_had_the_copy_gets_no_second_one_elsewhere(void **state)
{
    struct test *t = *state;
    set_outage(t->a.session, true);
    imclient_say(&t->a, BOB, "m");
    degraded_send_session(t->a.session);
    imclient_await(&t->b, "M " ALICE "/x m");
    for (int i = 0; i < 50; i++) /* the sender hears of it */
        imworld_turn(&t->c.nodes[N1]);
    const uint64_t h = t->b.seqs[t->b.count - 1];
    imcluster_kill(&t->c, N2);
    imclient_resume(&t->b2, &t->c.nodes[N3], &t->b, (uint32_t)h);
    assert_int_equal(t->b2.resumed, SESSION_RESUMED);
    set_outage(t->a.session, false);
    IMWORLD_UNTIL(&t->c.nodes[N1], t->a.safe == 2);
    imclient_say(&t->a, BOB, "next");
    imclient_await(&t->b2, "M " ALICE "/x next");
    assert_int_equal(imclient_times(&t->b2, "M " ALICE "/x m"), 0);
    IMWORLD_UNTIL(&t->c.nodes[N1], inbox_count(t, BOB) == 1); /* the next one's */
}

/* It does not have the copy: the number it tells says so. */
static void who_missed_the_copy_gets_the_message(void **state)
{
    struct test *t = *state;
    const uint64_t h = t->b.seqs[t->b.count - 1];
    set_outage(t->a.session, true);
    imclient_say(&t->a, BOB, "m");
    degraded_send_session(t->a.session);
    imclient_await(&t->b, "M " ALICE "/x m");
    for (int i = 0; i < 50; i++)
        imworld_turn(&t->c.nodes[N1]);
    imcluster_kill(&t->c, N2);
    imclient_resume(&t->b2, &t->c.nodes[N3], &t->b, (uint32_t)h);
    assert_int_equal(t->b2.resumed, SESSION_RESUMED);
    set_outage(t->a.session, false);
    imclient_await(&t->b2, "M " ALICE "/x m");
}

/* ---- A copy that is there before an older message ------------------------------------------
 */

enum { IS_ANSWERED = 1, IS_DETACHED = 2 };

/* What Bob's node knows the log knows, and Alice. */
static void notify_all(struct test *t)
{
    struct im_worker *w = session_worker(t->b.session);
    const size_t pending = w->pending;
    progress_flush(&w->progress);
    for (int i = 0; i < 50; i++)
        imworld_turn(&t->c.nodes[N1]);
    IMWORLD_UNTIL(&t->c.nodes[N1], w->pending <= pending);
}

/* Bob has an early copy, and not a message that is older by the log: that was on its way when
 * his node died. His other device has both, so no inbox keeps them. */
static void miss_an_older_message(struct test *t, unsigned how)
{
    imcluster_sign_in(&t->c, &t->b3, N1, "bob", "z");
    imcluster_sign_in(&t->c, &t->carol, N3, "carol", "x");
    set_outage(t->a.session, true);
    imclient_say(&t->a, BOB, "early");
    degraded_send_session(t->a.session);
    imclient_await(&t->b, "M " ALICE "/x early");
    imclient_await(&t->b3, "M " ALICE "/x early");
    const uint64_t h = t->b.seqs[t->b.count - 1];
    if (how & IS_ANSWERED)
        assert_int_equal(session_acked(t->b.session, (uint32_t)h), 0);
    notify_all(t);
    if (how & IS_DETACHED)
        session_detach(t->b.session);
    imclient_say(&t->carol, BOB, "older");
    imclient_await(&t->b3, "M " CAROL "/x older");
    if (!(how & IS_DETACHED))
        imclient_await(&t->b, "M " CAROL "/x older");
    set_outage(t->a.session, false);
    IMWORLD_UNTIL(&t->c.nodes[N1], t->a.safe == 2);
    const uint64_t other_h = t->b3.seqs[t->b3.count - 1];
    assert_int_equal(session_acked(t->b3.session, (uint32_t)other_h), 0);
    IMWORLD_UNTIL(&t->c.nodes[N1], inbox_count(t, BOB) == 0);
    notify_all(t);
    imcluster_kill(&t->c, N2);
    imclient_resume(&t->b2, &t->c.nodes[N3], &t->b, (uint32_t)h);
    assert_int_equal(t->b2.resumed, SESSION_RESUMED);
    imclient_say(&t->carol, BOB, "next");
    imclient_await(&t->b2, "M " CAROL "/x next");
    assert_int_equal(imclient_times(&t->b2, "M " CAROL "/x older [late]"), 1);
    assert_int_equal(imclient_times(&t->b2, "M " ALICE "/x early [late]"), 0);
}

static void a_copy_hides_no_older_message(void **state)
{
    miss_an_older_message(*state, 0);
}

static void nor_one_that_waited_for_the_client(void **state)
{
    miss_an_older_message(*state, IS_DETACHED);
}

static void nor_does_a_copy_that_was_answered(void **state)
{
    miss_an_older_message(*state, IS_ANSWERED | IS_DETACHED);
}

/* A chat state waits for the message before it. When their sender goes on elsewhere, and says
 * both again, the former node does not let it go first. */
static void what_waits_for_a_message_goes_with_it(void **state)
{
    struct test *t = *state;
    const uint64_t h = t->a.seqs[t->a.count - 1];
    set_outage(t->a.session, true);
    imclient_say(&t->a, BOB, "m");
    imclient_hint(&t->a, BOB, "hint");
    imclient_resume(&t->a2, &t->c.nodes[N3], &t->a, (uint32_t)h);
    assert_int_equal(t->a2.resumed_h, 1);
    IMWORLD_UNTIL(&t->c.nodes[N1], t->a.is_ended);
    imclient_say(&t->a2, BOB, "m");
    imclient_hint(&t->a2, BOB, "hint");
    imclient_await(&t->b, "M " ALICE "/x m");
    imclient_await(&t->b, "M " ALICE "/x hint");
    assert_int_equal(imclient_times(&t->b, "M " ALICE "/x hint"), 1);
}

/* A stanza that is still open keeps the safe count below the refused change. If the message
 * after it went into the log now, the next node would take the resent change for done. */
static void the_log_is_not_ahead_of_a_refusal_that_it_lacks(void **state)
{
    struct test *t = *state;
    const struct span bob = SPAN(BOB);
    char refusal[32];
    const uint64_t open = session_count(t->a.session);
    set_outage(t->a.session, true);
    session_block(t->a.session, session_count(t->a.session),
                  &(struct session_block_change){.add = &bob, .add_count = 1}, SPAN("block"),
                  imclient_done);
    (void)snprintf(refusal, sizeof(refusal), "W block %d", ERR_NOT_LEADER);
    imclient_await(&t->a, refusal);
    set_outage(t->a.session, false);
    imclient_say(&t->a, CAROL, "m");
    assert_int_equal(t->a.session->inbound.flight_count, 0);
    session_handled(t->a.session, open);
    IMWORLD_UNTIL(&t->c.nodes[N1], inbox_count(t, CAROL) == 1);
    IMWORLD_UNTIL(&t->c.nodes[N1], t->a.safe == 4);
}

/* ---- Presence that waits for a message ------------------------------------------------------
 */

static void change_blocks(struct imclient *c, bool is_added)
{
    const struct span bob = SPAN(BOB);
    struct session_block_change change = {0};
    *(is_added ? &change.add : &change.remove) = &bob;
    *(is_added ? &change.add_count : &change.remove_count) = 1;
    session_block(c->session, session_count(c->session), &change, SPAN("block"), imclient_done);
    imclient_await(c, is_added ? "B +" BOB : "B -" BOB);
}

/* Alice is shown to Bob behind her message, which cannot be stored yet, and blocks him from her
 * other device. */
static void block_who_is_to_see(struct test *t)
{
    imcluster_sign_in(&t->c, &t->b3, N1, "bob", "z");
    imcluster_sign_in(&t->c, &t->a2, N2, "alice", "z");
    session_want_blocks(t->a2.session);
    imclient_await(&t->b3, "P " ALICE "/x available 0");
    set_outage(t->a.session, true);
    imclient_say(&t->a, BOB, "m");
    imclient_show(&t->a, PRESENCE_AVAILABLE, 5, NULL);
    change_blocks(&t->a2, true);
    imclient_await(&t->b3, "P " ALICE "/x unavailable");
}

static void held_presence_is_not_shown_after_a_newer_one(void **state)
{
    struct test *t = *state;
    block_who_is_to_see(t);
    imclient_show(&t->a, PRESENCE_AVAILABLE, 7, NULL);
    change_blocks(&t->a2, false);
    imclient_await(&t->b3, "P " ALICE "/x available 7");
    set_outage(t->a.session, false);
    imclient_say(&t->a, BOB, "next");
    imclient_await(&t->b3, "M " ALICE "/x next");
    assert_int_equal(imclient_times(&t->b3, "P " ALICE "/x available 5"), 0);
}

/* Her client has signed in anew at another node meanwhile. */
static void held_presence_is_not_shown_beside_a_newer_session(void **state)
{
    struct test *t = *state;
    struct live_session *former = &t->a.session->live;
    imcluster_sign_in(&t->c, &t->b3, N1, "bob", "z");
    set_outage(t->a.session, true);
    imclient_say(&t->a, BOB, "m");
    imclient_show(&t->a, PRESENCE_AVAILABLE, 5, NULL);
    imcluster_hear_of(t->a.w, ALICE, "x", 7);
    imclient_await(&t->b3, "P " ALICE "/x available 7");
    user_remove_live(t->a.session->user, former); /* a resume puts it first */
    user_add_live(t->a.session->user, former);
    set_outage(t->a.session, false);
    imclient_say(&t->a, BOB, "next");
    imclient_await(&t->b3, "M " ALICE "/x next");
    assert_int_equal(imclient_times(&t->b3, "P " ALICE "/x available 5"), 0);
}

static void held_presence_is_shown_when_its_client_goes_on_elsewhere(void **state)
{
    struct test *t = *state;
    imcluster_sign_in(&t->c, &t->b3, N1, "bob", "z");
    session_enable_acks(t->a.session, true);
    set_outage(t->a.session, true);
    imclient_say(&t->a, BOB, "m");
    imclient_show(&t->a, PRESENCE_AVAILABLE, 5, NULL);
    imclient_resume(&t->a2, &t->c.nodes[N2], &t->a, (uint32_t)t->a.seqs[t->a.count - 1]);
    assert_int_equal(t->a2.resumed, SESSION_RESUMED);
    imclient_await(&t->b3, "P " ALICE "/x available 5");
}

static void held_presence_is_not_shown_to_who_is_blocked(void **state)
{
    struct test *t = *state;
    block_who_is_to_see(t);
    set_outage(t->a.session, false);
    imclient_await(&t->a, "E m blocked");
    imcluster_sign_in(&t->c, &t->carol, N1, "carol", "x");
    imclient_say(&t->carol, BOB, "fence");
    imclient_await(&t->b3, "M " CAROL "/x fence");
    assert_int_equal(imclient_times(&t->b3, "P " ALICE "/x available 5"), 0);
}

/* ---- Copies that are late -------------------------------------------------------------------
 */

/* An early copy of what Alice says next, on its way to Bob. */
static void make_copy(struct test *t, struct strbuf *ret_note)
{
    const struct live_session *from = &t->a.session->live;
    const struct packet fields = {.kind = PACKET_CHAT,
                                  .from = session_info_address(t->a.session),
                                  .to = SPAN(BOB),
                                  .body = SPAN("m"),
                                  .n = t->a.session->inbound.last_n + 1,
                                  .bound_index = from->bound_index};
    struct packet *copy = packet_new(&fields);
    memcpy(copy->sender_id, from->id, PACKET_SENDER_SIZE);
    live_session_pack_packet(&t->b.session->live, copy, PACKET_WRAP_NONE, 0, ret_note);
    packet_unref(copy);
}

/* The link was slower than the log: who has the message gets no copy. */
static void a_copy_that_comes_late_is_dropped(void **state)
{
    struct test *t = *state;
    CLEANUP(strbuf_done) struct strbuf note = {0};
    make_copy(t, &note);
    imclient_say(&t->a, BOB, "m");
    imclient_await(&t->b, "M " ALICE "/x m");
    im_peer_received(t->c.nodes[N2].im, t->c.nodes[N1].node_id, strbuf_span(&note));
    imclient_say(&t->a, BOB, "next");
    imclient_await(&t->b, "M " ALICE "/x next");
    assert_int_equal(imclient_times(&t->b, "M " ALICE "/x m"), 1);
}

static bool is_in_log(struct test *t, const char *id)
{
    Store__SessionRow *row = NULL;
    const int rc = read_session(im_view(t->c.nodes[N1].im), span_of(id, SESSION_ID_SIZE), &row);
    if (rc == 1)
        store__session_row__free_unpacked(row, NULL);
    return rc == 1;
}

/* The same after the sender has signed out: the log knows nothing of the session any more. Who
 * still serves it may have been cut off since before. */
static void a_copy_of_an_ended_session_is_dropped(void **state)
{
    struct test *t = *state;
    CLEANUP(strbuf_done) struct strbuf note = {0};
    make_copy(t, &note);
    imclient_say(&t->a, BOB, "m");
    imclient_await(&t->b, "M " ALICE "/x m");
    session_close(t->a.session);
    IMWORLD_UNTIL(&t->c.nodes[N1], !is_in_log(t, t->a.id));
    im_peer_received(t->c.nodes[N2].im, t->c.nodes[N1].node_id, strbuf_span(&note));
    imcluster_sign_in(&t->c, &t->a2, N1, "alice", "z");
    imclient_say(&t->a2, BOB, "next");
    imclient_await(&t->b, "M " ALICE "/z next");
    assert_int_equal(imclient_times(&t->b, "M " ALICE "/x m"), 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_message_goes_early_and_is_stored_once, setup,
                                        imcluster_teardown),
        cmocka_unit_test_setup_teardown(who_had_the_copy_gets_no_second_one_elsewhere, setup,
                                        imcluster_teardown),
        cmocka_unit_test_setup_teardown(who_missed_the_copy_gets_the_message, setup,
                                        imcluster_teardown),
        cmocka_unit_test_setup_teardown(the_log_is_not_ahead_of_a_refusal_that_it_lacks, setup,
                                        imcluster_teardown),
        cmocka_unit_test_setup_teardown(a_copy_hides_no_older_message, setup,
                                        imcluster_teardown),
        cmocka_unit_test_setup_teardown(nor_one_that_waited_for_the_client, setup,
                                        imcluster_teardown),
        cmocka_unit_test_setup_teardown(nor_does_a_copy_that_was_answered, setup,
                                        imcluster_teardown),
        cmocka_unit_test_setup_teardown(what_waits_for_a_message_goes_with_it, setup,
                                        imcluster_teardown),
        cmocka_unit_test_setup_teardown(held_presence_is_not_shown_beside_a_newer_session,
                                        setup, imcluster_teardown),
        cmocka_unit_test_setup_teardown(
            held_presence_is_shown_when_its_client_goes_on_elsewhere, setup,
            imcluster_teardown),
        cmocka_unit_test_setup_teardown(held_presence_is_not_shown_after_a_newer_one, setup,
                                        imcluster_teardown),
        cmocka_unit_test_setup_teardown(held_presence_is_not_shown_to_who_is_blocked, setup,
                                        imcluster_teardown),
        cmocka_unit_test_setup_teardown(a_copy_that_comes_late_is_dropped, setup,
                                        imcluster_teardown),
        cmocka_unit_test_setup_teardown(a_copy_of_an_ended_session_is_dropped, setup,
                                        imcluster_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
