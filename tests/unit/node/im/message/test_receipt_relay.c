/* SPDX-License-Identifier: Apache-2.0 */
/* Relayed receipts on three nodes: when they need the log, and when they are acknowledged. */
#include "node/im/message/receipt_relay.h"

#include "node/im/core/im_worker.h"
#include "tests/support/imcluster.h"
#include "tests/support/turnedclock.h"

#define FROM_BOB "M " BOB "/y "

/* Bob, on N2 and N3, sends receipts to Alice on N1. */
static void gather(struct test *t)
{
    imcluster_sign_in(&t->c, &t->a, N1, "alice", "x");
    imcluster_sign_in(&t->c, &t->b2, N3, "bob", "z");
    session_set_carbons(t->b2.session, true);
    imcluster_sign_in(&t->c, &t->b, N2, "bob", "y");
    imclient_await(&t->b, "P " ALICE "/x available 0");
    imclient_await(&t->a, "P " BOB "/y available 0");
    IMWORLD_UNTIL(t->b.w, (uint32_t)t->b.safe == 1);
}

static void send_receipt(struct imclient *c, const char *to, const char *text)
{
    imclient_send(c, (struct packet){.kind = PACKET_CHAT,
                                     .class = PACKET_QUEUE,
                                     .is_receipt = true,
                                     .has_no_content = true,
                                     .is_carbon_sent = true,
                                     .is_carbon_received = true,
                                     .is_important = true,
                                     .to = span_text(to),
                                     .origin_id = SPAN(""),
                                     .body = span_text(text)});
    session_request_ack(c->session);
}

static void acknowledge(const struct imclient *c)
{
    assert_int_equal(session_acked(c->session, (uint32_t)session_sent(c->session)), 0);
}

/* The count of the client's last stanza that has a log entry, or 0. */
static uint32_t last_committed(const struct imclient *c)
{
    Store__SessionRow *row = NULL;
    assert_int_equal(read_session(im_view(c->w->im), span_of(c->id, sizeof(c->id)), &row), 1);
    const uint32_t n = (uint32_t)row->durable_n;
    store__session_row__free_unpacked(row, NULL);
    return n;
}

/* Keeps the session's receipts from timing out, however slow the machine is. */
static void stop_timers(const struct imclient *c)
{
    TAILQ_EACH (op, &c->session->ops, entry)
        wheel_cancel(loop_wheel(op->worker->loop), &op->confirming);
}

static void relay(struct test *t, const char *to, const char *text)
{
    send_receipt(&t->b, to, text);
    stop_timers(&t->b);
}

static void a_confirmed_receipt_has_no_log_entry(void **state)
{
    struct test *t = *state;
    gather(t);
    imcluster_sign_in(&t->c, &t->a2, N2, "alice", "w");
    session_set_carbons(t->a2.session, true);
    relay(t, ALICE "/x", "receipt");
    relay(t, ALICE "/x", "marker");
    imclient_await(&t->a, FROM_BOB "receipt");
    imclient_await(&t->a, FROM_BOB "marker");
    imclient_await(&t->a2, FROM_BOB "marker [received]");
    imworld_set(t->a.w, "fence", "");
    assert_int_equal((uint32_t)t->b.session->inbound.safe, 1);
    acknowledge(&t->a);
    IMWORLD_UNTIL(t->b.w, (uint32_t)t->b.safe == 3);
    imclient_await(&t->b2, FROM_BOB "receipt [sent]");
    imclient_await(&t->b2, FROM_BOB "marker [sent]");
    assert_int_equal(last_committed(&t->b), 0);
    assert_int_equal(imclient_times(&t->a, FROM_BOB "marker"), 1);
}

/* Without a request from the client, its count goes to the mirrors only. */
static void its_count_has_no_log_entry_either(void **state)
{
    struct test *t = *state;
    gather(t);
    relay(t, ALICE "/x", "receipt");
    t->b.session->safe_wanted = 0;
    const uint64_t stored = t->b.session->safe_stored;
    imclient_await(&t->a, FROM_BOB "receipt");
    acknowledge(&t->a);
    IMWORLD_UNTIL(t->b.w, (uint32_t)t->b.safe == 2);
    assert_int_equal(t->b.session->safe_stored, stored);
    imcluster_kill(&t->c, N2);
    imclient_resume(&t->b3, &t->c.nodes[N3], &t->b, 0);
    assert_int_equal(t->b3.resumed_h, 2);
}

static void a_recipient_on_the_same_node_confirms_too(void **state)
{
    struct test *t = *state;
    gather(t);
    imcluster_sign_in(&t->c, &t->carol, N2, "carol", "x");
    relay(t, CAROL, "receipt");
    imclient_await(&t->carol, FROM_BOB "receipt");
    acknowledge(&t->carol);
    IMWORLD_UNTIL(t->b.w, (uint32_t)t->b.safe == 2);
    assert_int_equal(last_committed(&t->b), 0);
}

static void an_unconfirmed_receipt_survives_the_recipients_node(void **state)
{
    struct test *t = *state;
    gather(t);
    const uint32_t h = (uint32_t)session_sent(t->a.session);
    send_receipt(&t->b, ALICE "/x", "receipt");
    imclient_await(&t->a, FROM_BOB "receipt"); /* written, but lost with the connection */
    imcluster_kill(&t->c, N1);
    turnedclock_add(RECEIPT_RELAY_WAIT_MS);
    IMWORLD_UNTIL(t->b.w, (uint32_t)t->b.safe == 2);
    assert_int_equal(last_committed(&t->b), 2);
    imclient_resume(&t->a2, &t->c.nodes[N3], &t->a, h);
    imclient_await(&t->a2, FROM_BOB "receipt [late]");
    imclient_await(&t->b2, FROM_BOB "receipt [sent]");
    assert_int_equal(imclient_times(&t->b2, FROM_BOB "receipt [sent]"), 1);
}

static void offline_and_inactive_recipients_need_no_timeout(void **state)
{
    struct test *t = *state;
    gather(t);
    relay(t, CAROL, "offline");
    IMWORLD_UNTIL(t->b.w, (uint32_t)t->b.safe == 2);
    imcluster_sign_in(&t->c, &t->carol, N3, "carol", "x");
    IMWORLD_UNTIL(t->b.w, imclient_times(&t->carol, FROM_BOB "offline [late]") == 1);
    session_set_active(t->a.session, false);
    relay(t, ALICE, "inactive");
    IMWORLD_UNTIL(t->b.w, (uint32_t)t->b.safe == 3);
    imclient_await(&t->a, FROM_BOB "inactive");
    assert_int_equal(imclient_times(&t->a, FROM_BOB "inactive"), 1);
    assert_int_equal(last_committed(&t->b), 3);
}

static void receipts_do_not_overflow_a_slow_recipient(void **state)
{
    struct test *t = *state;
    gather(t);
    t->a.session->worker->settings.unread_stanzas = 20;
    for (int i = 0; i < 30; i++)
        relay(t, ALICE, "receipt");
    IMWORLD_UNTIL(t->b.w, (uint32_t)t->b.safe == 31);
    imclient_say(&t->b, ALICE, "message");
    imclient_await(&t->a, FROM_BOB "message");
    assert_false(t->a.is_ended);
}

static void a_hung_node_delays_no_message_to_others(void **state)
{
    struct test *t = *state;
    gather(t);
    imcluster_sign_in(&t->c, &t->carol, N2, "carol", "x");
    t->c.is_slow = true;
    relay(t, ALICE, "receipt");
    imclient_say(&t->b, CAROL, "message");
    assert_null(TAILQ_FIRST(&t->b.session->ops)->barrier.out);
    imclient_await(&t->carol, FROM_BOB "message");
    imcluster_hurry(&t->c);
}

static uint64_t newest_for_alice(const struct imclient *c)
{
    uint64_t index = 0;
    int rc = 0;
    READ_EACH (read_inbox, it, im_view(c->w->im), SPAN(ALICE), 0, &rc)
        index = it.index;
    assert_int_equal(rc, 0);
    return index;
}

static void later_stanzas_do_not_wait_for_the_recipient(void **state)
{
    struct test *t = *state;
    gather(t);
    imcluster_sign_in(&t->c, &t->carol, N3, "carol", "x");
    relay(t, ALICE, "first");
    imclient_say(&t->b, CAROL, "message");
    imclient_await(&t->carol, FROM_BOB "message");
    IMWORLD_UNTIL(t->b.w, (uint32_t)t->b.safe == 3);
    relay(t, ALICE, "second");
    imclient_show(&t->b, PRESENCE_AVAILABLE, 5, NULL);
    imclient_await(&t->a, FROM_BOB "second");
    imclient_await(&t->a, "P " BOB "/y available 5");
    IMWORLD_UNTIL(t->b.w, last_committed(&t->b) == 4);
    relay(t, ALICE, "last");
    const uint64_t before = newest_for_alice(&t->b);
    session_close(t->b.session); /* its row goes, so the inbox shows the commit */
    IMWORLD_UNTIL(t->b.w, newest_for_alice(&t->b) > before);
}

static void a_receipt_that_falls_back_arrives_once(void **state)
{
    struct test *t = *state;
    gather(t);
    imcluster_sign_in(&t->c, &t->a2, N2, "alice", "w");
    session_set_carbons(t->a2.session, true);
    relay(t, ALICE "/x", "receipt");
    relay(t, ALICE "/x", "marker");
    imclient_say(&t->b, ALICE "/x", "message");
    imclient_await(&t->a, FROM_BOB "message");
    imclient_await(&t->a2, FROM_BOB "message [received]");
    assert_int_equal(imclient_times(&t->a, FROM_BOB "receipt"), 1);
    assert_int_equal(imclient_times(&t->a, FROM_BOB "marker"), 1);
    assert_int_equal(imclient_times(&t->a2, FROM_BOB "marker [received]"), 1);
    acknowledge(&t->a);
    IMWORLD_UNTIL(t->b.w, newest_for_alice(&t->b) == 0);
}

static void a_resumption_confirms_its_row(void **state)
{
    struct test *t = *state;
    gather(t);
    relay(t, ALICE, "receipt");
    imclient_say(&t->b, ALICE, "message");
    imclient_await(&t->a, FROM_BOB "message");
    imclient_resume(&t->a2, t->a.w, &t->a, (uint32_t)session_sent(t->a.session));
    IMWORLD_UNTIL(t->b.w, newest_for_alice(&t->b) == 0);
}

static void its_unconfirmed_row_goes_to_the_next_session(void **state)
{
    struct test *t = *state;
    gather(t);
    relay(t, ALICE, "receipt");
    imclient_say(&t->b, ALICE, "message");
    imclient_await(&t->a, FROM_BOB "message");
    session_close(t->a.session);
    imcluster_sign_in(&t->c, &t->a2, N1, "alice", "w");
    IMWORLD_UNTIL(t->a2.w, imclient_times(&t->a2, FROM_BOB "receipt [late]") == 1);
}

static void a_chat_state_stays_behind_a_receipt_that_falls_back(void **state)
{
    struct test *t = *state;
    gather(t);
    session_set_active(t->a.session, false);
    relay(t, ALICE, "receipt");
    imclient_hint(&t->b, ALICE, "typing");
    imclient_await(&t->a, FROM_BOB "receipt");
    session_set_active(t->a.session, true);
    imclient_await(&t->a, FROM_BOB "typing");
}

static void a_lost_receipt_takes_a_confirmed_one_to_the_log(void **state)
{
    struct test *t = *state;
    gather(t);
    t->c.is_deaf[N1][N2] = true;
    relay(t, ALICE, "lost");
    for (int i = 0; i < 10; i++)
        imworld_turn(t->a.w);
    t->c.is_deaf[N1][N2] = false;
    relay(t, ALICE, "newer");
    imclient_await(&t->a, FROM_BOB "newer");
    acknowledge(&t->a);
    IMWORLD_UNTIL(t->b.w, TAILQ_TAIL(&t->b.session->ops, entry)->is_confirmed);
    imclient_say(&t->b, ALICE, "message");
    imclient_await(&t->a, FROM_BOB "lost");
    imclient_expect(&t->a, FROM_BOB "newer");
    imclient_expect(&t->a, FROM_BOB "message");
}

static void a_node_that_lacks_earlier_entries_delivers_nothing(void **state)
{
    struct test *t = *state;
    struct packet_row stanza;
    Live__Receipt m = LIVE__RECEIPT__INIT;
    Live__Note note = LIVE__NOTE__INIT;
    gather(t);
    struct im_worker *w = t->a.session->worker;
    packet_borrow_row(&(struct packet){.from = SPAN(BOB "/y"), .body = SPAN("r")}, &stanza);
    m.session_id = (ProtobufCBinaryData){SESSION_ID_SIZE, (uint8_t *)t->a.id};
    m.stanza = &stanza.message;
    note.body_case = LIVE__NOTE__BODY_RECEIPT;
    note.receipt = &m;
    note.after_index = w->feed.position + 1;
    receipt_relay_receive(w, 2, &note);
    assert_int_equal(imclient_times(&t->a, FROM_BOB "r"), 0);
    note.after_index--;
    receipt_relay_receive(w, 2, &note);
    assert_int_equal(imclient_times(&t->a, FROM_BOB "r"), 1);
}

static void a_blocked_sender_gets_the_usual_error(void **state)
{
    struct test *t = *state;
    const struct session_block_change block = {.add = &SPAN(BOB), .add_count = 1};
    gather(t);
    session_block(t->a.session, session_count(t->a.session), &block, SPAN("b"), imclient_done);
    IMWORLD_UNTIL(t->a.w, TAILQ_EMPTY(&t->a.session->ops));
    relay(t, ALICE, "receipt");
    imclient_await(&t->b, "E receipt service-unavailable");
    assert_int_equal(imclient_times(&t->a, FROM_BOB "receipt"), 0);
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, imcluster_setup, imcluster_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(a_confirmed_receipt_has_no_log_entry),
        CASE(its_count_has_no_log_entry_either),
        CASE(a_recipient_on_the_same_node_confirms_too),
        CASE(an_unconfirmed_receipt_survives_the_recipients_node),
        CASE(offline_and_inactive_recipients_need_no_timeout),
        CASE(receipts_do_not_overflow_a_slow_recipient),
        CASE(a_hung_node_delays_no_message_to_others),
        CASE(later_stanzas_do_not_wait_for_the_recipient),
        CASE(a_receipt_that_falls_back_arrives_once),
        CASE(a_resumption_confirms_its_row),
        CASE(its_unconfirmed_row_goes_to_the_next_session),
        CASE(a_chat_state_stays_behind_a_receipt_that_falls_back),
        CASE(a_lost_receipt_takes_a_confirmed_one_to_the_log),
        CASE(a_node_that_lacks_earlier_entries_delivers_nothing),
        CASE(a_blocked_sender_gets_the_usual_error),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
