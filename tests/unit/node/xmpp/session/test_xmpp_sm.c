/* SPDX-License-Identifier: Apache-2.0 */
/* Timing of XEP-0198 acks, ack requests and keepalives, with the real IM core and a clock that
 * the test advances. Checks that nothing is sent too early run only before the deadline, so a
 * slow machine weakens a test but does not fail it. */
#include "node/xmpp/session/xmpp_sm.h"

#include "node/im/core/im_worker.h"
#include "node/im/stream/outbound_queue.h"
#include "tests/support/poolplug.h"
#include "tests/support/turnedclock.h"
#include "tests/support/xmppworld.h"

enum { SILENCE_MS = 600000, OVERDUE_MS = 60000 }; /* as in cluster_settings_reset() */
#define ALICE "alice@" IMWORLD_DOMAIN
#define SM    "xmlns='urn:xmpp:sm:3'"
#define ASK   "<r " SM "/>"
#define PING  "<iq type='get' id='p'><ping xmlns='urn:xmpp:ping'/></iq>"
/* A request that does not complete until the pool is released. */
#define SLOW                                                                                   \
    "<iq type='set' id='slow'><query xmlns='jabber:iq:register'><username>alice</username>"    \
    "<password>new quiet harbour</password></query></iq>"

static struct imworld world;
static struct xmppclient a, b;
static struct poolplug plug;
static char sm_id[40];

static int flow_test_setup(void **state)
{
    (void)state;
    imworld_make(&world);
    assert_int_equal(pool_new(1, 1, &xmppclient_pool), 0);
    xmppclient_sign_in(&a, &world, "alice", "x");
    return 0;
}

static int flow_test_teardown(void **state)
{
    (void)state;
    xmppclient_done(&a);
    xmppclient_done(&b);
    pool_free(xmppclient_pool);
    xmppclient_pool = NULL;
    imworld_remove(&world);
    return 0;
}

static uint64_t now_ms(void)
{
    return loop_now_ms(im_loop_of(world.im, SPAN(ALICE)));
}

/* Runs the loops until stanzas that have no response have been processed. */
static void arrive(void)
{
    for (int i = 0; i < 10; i++)
        imworld_turn(&world);
}

/* Advances the clock by `ms` plus the timer resolution. */
static void pass(uint64_t ms)
{
    arrive();
    turnedclock_add(ms + WHEEL_GRAIN_MS);
    imworld_turn(&world);
}

/* Advances the clock to just before due_ms and checks that the text has not been received. */
static void lacks_before(uint64_t due_ms, const char *text)
{
    const uint64_t margin_ms = 100; /* for real time that passes meanwhile */
    const uint64_t here_ms = now_ms();
    if (here_ms + margin_ms < due_ms)
        turnedclock_add(due_ms - margin_ms - here_ms);
    arrive();
    if (now_ms() < due_ms)
        xmppclient_lacks(&a, text);
}

static void enable(void)
{
    xmppclient_send(&a, "<enable " SM " resume='true'/>");
    xmppclient_wants(&a, "<enabled " SM);
    xmppclient_wants(&a, "id='");
    (void)snprintf(sm_id, sizeof(sm_id), "%.32s", a.wire.data + a.read);
    xmppclient_forget(&a);
}

/* Sends pings and waits for each result, so all earlier stanzas have been read. */
static void ping(unsigned times)
{
    for (unsigned i = 0; i < times; i++) {
        xmppclient_send(&a, PING);
        xmppclient_wants(&a, "id='p'");
    }
}

/* ---- Sending acks ------------------------------------------------------------------------ */

static void nothing_is_counted_before_enable(void **state)
{
    (void)state;
    xmppclient_send(&a, ASK);
    xmppclient_send(&a, "<a " SM " h='7'/>");
    xmppclient_settle(&a);
    pass(XMPP_SM_ANSWER_MS);
    xmppclient_settle(&a);
    assert_null(strstr(a.wire.data, "<a "));
    assert_false(a.is_shut);
}

static void the_safe_count_is_acknowledged_at_once(void **state)
{
    (void)state;
    enable();
    xmppclient_send(&a, ASK);
    xmppclient_wants(&a, "<a " SM " h='0'/>");
    ping(3);
    xmppclient_send(&a, ASK);
    xmppclient_wants(&a, "<a " SM " h='3'/>");
}

/* An ack waits a limited time for the commit. If it times out, a second ack follows the
 * commit. */
static void an_ack_waits_a_limited_time(void **state)
{
    (void)state;
    enable();
    ping(1);
    poolplug_hold(&plug, &world, xmppclient_pool);
    const uint64_t start_ms = now_ms();
    xmppclient_send(&a, SLOW);
    xmppclient_send(&a, ASK);
    lacks_before(start_ms + XMPP_SM_ANSWER_MS, "<a ");
    pass(XMPP_SM_ANSWER_MS);
    xmppclient_wants(&a, "<a " SM " h='1'/>");
    poolplug_release(&plug, &world);
    xmppclient_wants(&a, "<a " SM " h='2'/>");
    pass(XMPP_SM_ANSWER_MS); /* no further ack follows */
    ping(1);
    xmppclient_lacks(&a, "<a ");
}

/* The commit comes before the timeout, and the ack is sent then. */
static void an_ack_is_sent_with_the_commit(void **state)
{
    (void)state;
    enable();
    poolplug_hold(&plug, &world, xmppclient_pool);
    const uint64_t start_ms = now_ms();
    xmppclient_send(&a, SLOW);
    xmppclient_send(&a, ASK);
    xmppclient_send(&a, ASK);
    lacks_before(start_ms + XMPP_SM_ANSWER_MS, "<a ");
    poolplug_release(&plug, &world);
    xmppclient_wants(&a, "<a " SM " h='1'/>");
}

/* ---- Requesting acks --------------------------------------------------------------------- */

static void an_ack_is_requested_after_a_second(void **state)
{
    (void)state;
    enable();
    const uint64_t start_ms = now_ms();
    ping(2);
    lacks_before(start_ms + XMPP_SM_ASK_MS, ASK);
    pass(XMPP_SM_ASK_MS);
    xmppclient_wants(&a, ASK);
    ping(1);
    pass(XMPP_SM_ASK_MS);
    ping(XMPP_SM_ASK_COUNT);
    xmppclient_lacks(&a, ASK); /* the previous <r/> is still unanswered */
    xmppclient_send(&a, "<a " SM " h='3'/>");
    pass(XMPP_SM_ASK_MS); /* a new <r/> for the remaining stanzas */
    xmppclient_wants(&a, ASK);
    xmppclient_send(&a, "<a " SM " h='35'/>");
    pass(OVERDUE_MS); /* everything is acknowledged */
    arrive();
    xmppclient_lacks(&a, ASK);
    assert_false(a.is_shut);
}

static void an_ack_is_requested_after_many_stanzas(void **state)
{
    (void)state;
    enable();
    const uint64_t start_ms = now_ms();
    ping(XMPP_SM_ASK_COUNT - 1);
    if (now_ms() < start_ms + XMPP_SM_ASK_MS)
        xmppclient_lacks(&a, ASK);
    const uint64_t then_ms = now_ms();
    xmppclient_forget(&a);
    ping(1);
    xmppclient_wants(&a, ASK);
    assert_true(now_ms() < then_ms + OVERDUE_MS);
}

/* Bob sends alice presence, which is the only stanza that she has not acknowledged. */
static void receive_presence(void)
{
    xmppclient_sign_in(&b, &world, "bob", "y");
    enable();
    ping(1);
    xmppclient_send(&a, "<a " SM " h='1'/>");
    arrive();
    xmppclient_send(&b, "<presence to='" ALICE "/x'/>");
    xmppclient_wants(&a, "<presence ");
}

static void the_request_after_presence_is_late(void **state)
{
    (void)state;
    const uint64_t start_ms = now_ms();
    receive_presence();
    const uint64_t written_ms = now_ms();
    lacks_before(start_ms + SESSION_ACK_DELAY_MS - XMPP_SM_ASK_MS - XMPP_SM_JITTER_MS, ASK);
    pass(written_ms + SESSION_ACK_DELAY_MS - XMPP_SM_ASK_MS - now_ms());
    xmppclient_wants(&a, ASK);
    pass(OVERDUE_MS);
    xmppclient_wants(&a, "<connection-timeout ");
}

/* Otherwise the node would keep the rest of a burst in memory for half a minute. */
static void the_request_after_much_presence_is_not_late(void **state)
{
    (void)state;
    receive_presence();
    for (unsigned i = 0; i < 2 * XMPP_SM_ASK_COUNT; i++) {
        xmppclient_send(&b, "<presence to='" ALICE "/x'/>");
        xmppclient_wants(&a, "<presence ");
    }
    xmppclient_forget(&a);
    xmppclient_send(&a, "<a " SM " h='33'/>");
    pass(XMPP_SM_ASK_MS);
    xmppclient_wants(&a, ASK);
}

/* A dead connection is noticed as soon as without that presence. */
static void a_message_does_not_wait_for_the_late_request(void **state)
{
    (void)state;
    receive_presence();
    xmppclient_send(&b, "<message type='chat' to='" ALICE "/x'><body>m</body></message>");
    xmppclient_wants(&a, "<body>m</body>");
    pass(XMPP_SM_ASK_MS);
    xmppclient_wants(&a, ASK);
    pass(OVERDUE_MS);
    xmppclient_wants(&a, "<connection-timeout ");
}

static unsigned times_written(const char *text)
{
    unsigned times = 0;
    for (const char *at = strstr(a.wire.data, text); at; at = strstr(at + 1, text))
        times++;
    return times;
}

/* When an ack opens the send window, queued stanzas are written and a new ack is requested at
 * once. Otherwise a client without resumption would get only one window per second. */
static void an_ack_is_requested_when_the_window_reopens(void **state)
{
    (void)state;
    xmppclient_send(&a, "<enable " SM "/>");
    xmppclient_wants(&a, "<enabled " SM);
    xmppclient_send(&a, "<presence/>");
    xmppclient_wants(&a, "<presence ");
    xmppclient_sign_in(&b, &world, "bob", "y");
    for (unsigned i = 0; i <= OUTBOUND_QUEUE_MESSAGES_MAX; i += XMPP_SM_ASK_COUNT) {
        for (unsigned j = 0; j < XMPP_SM_ASK_COUNT; j++)
            xmppclient_send(&b, "<message type='chat' to='" ALICE "'><body>m</body></message>");
        xmppclient_settle(&b);
    }
    xmppclient_send(&b, "<message type='chat' to='" ALICE "'><body>last</body></message>");
    xmppclient_wants(&a, ASK);
    IMWORLD_UNTIL(&world, times_written("<body>m</body>") == OUTBOUND_QUEUE_MESSAGES_MAX);
    xmppclient_lacks(&a, "last");
    const uint64_t start_ms = now_ms();
    xmppclient_forget(&a);
    xmppclient_send(&a, "<a " SM " h='256'/>");
    xmppclient_wants(&a, ASK);
    xmppclient_wants(&a, "last");
    assert_true(now_ms() < start_ms + XMPP_SM_ASK_MS);
}

/* A client that does not answer <r/> loses its stream but keeps its session. */
static void a_missing_ack_detaches_the_session(void **state)
{
    (void)state;
    enable();
    ping(1);
    pass(XMPP_SM_ASK_MS);
    xmppclient_wants(&a, ASK);
    lacks_before(now_ms() + OVERDUE_MS - XMPP_SM_ASK_MS, "<stream:error>");
    assert_false(a.is_shut);
    pass(OVERDUE_MS);
    xmppclient_wants(&a, "<connection-timeout ");
    assert_true(a.is_shut);
    xmppclient_leave(&a, false);

    xmppclient_open(&b, &world, "alice");
    stream_channel_resume(b.channel, span_text(sm_id), 0);
    IMWORLD_UNTIL(&world, b.answer_count == 1);
    assert_int_equal(b.answer, STREAM_CHANNEL_RESUMED);
    assert_int_equal(b.h, 1);
    xmppclient_wants(&b, "id='p'"); /* the unacknowledged result is resent */
}

/* ---- Confirmation by ping ---------------------------------------------------------------- */

#define CONFIRM                                                                                \
    "id='confirm-delivery' type='get'><query xmlns='http://jabber.org/protocol/disco#info'/>"

static void use_pings(bool has_archive)
{
    world.settings.has_archive = has_archive;
    xmppclient_sign_in(&b, &world, "bob", "y");
}

/* TCP acknowledges the message, as a proxy does. */
static void receive(const char *body)
{
    CLEANUP(strbuf_done) struct strbuf message = {0};
    strbuf_printf(&message, "<message type='chat' to='" ALICE "'><body>%s</body></message>",
                  body);
    xmppclient_send(&b, message.data);
    xmppclient_wants(&a, body);
    stream_channel_drained(a.channel, a.seq);
    arrive();
}

/* Leaves in a.wire everything that the next session gets from the inbox. */
static void log_in_again(bool is_orderly)
{
    xmppclient_leave(&a, is_orderly);
    xmppclient_done(&a);
    xmppclient_sign_in(&a, &world, "alice", "z");
    receive("fence");
}

static void only_an_answered_ping_confirms_an_unarchived_message(void **state)
{
    (void)state;
    use_pings(false);
    receive("first");
    xmppclient_wants(&a, CONFIRM);
    receive("second");
    xmppclient_lacks(&a, CONFIRM);
    xmppclient_send(&a, "<iq type='result' id='confirm-delivery'/>");
    xmppclient_wants(&a, CONFIRM);
    xmppclient_send(&a, "<iq type='result' id='other'/>");
    log_in_again(false);
    assert_int_equal(times_written("<body>first<"), 0);
    assert_int_equal(times_written("<body>second<"), 1);
}

static void a_slow_reader_confirms_a_backlog_in_steps(void **state)
{
    (void)state;
    use_pings(true);
    receive("first");
    for (int i = 0; i < XMPP_SM_PING_COUNT; i++)
        receive("read");
    for (int i = 0; i < XMPP_SM_PING_COUNT + 1; i++)
        receive("waiting");
    for (int i = 0; i < 2; i++) {
        pass(OVERDUE_MS * 3 / 4);
        xmppclient_send(&a, "<iq type='result' id='confirm-delivery'/>");
    }
    pass(OVERDUE_MS * 3 / 4);
    assert_false(a.is_shut);
    pass(OVERDUE_MS / 4);
    xmppclient_wants(&a, "<connection-timeout ");
    log_in_again(false);
    assert_int_equal(times_written("<body>read<"), 0);
    assert_int_equal(times_written("<body>waiting<"), XMPP_SM_PING_COUNT + 1);
}

/* Its confirmation would take the message from the inbox. */
static void a_ping_follows_a_received_carbon(void **state)
{
    struct xmppclient phone;
    (void)state;
    use_pings(false);
    xmppclient_sign_in(&phone, &world, "alice", "phone");
    xmppclient_send(&a, "<iq type='set' id='c'><enable xmlns='urn:xmpp:carbons:2'/></iq>");
    xmppclient_wants(&a, "id='c'");
    xmppclient_send(&b, "<message type='chat' to='" ALICE "/phone'><body>m</body></message>");
    xmppclient_wants(&a, "<received xmlns='urn:xmpp:carbons:2'>");
    xmppclient_wants(&a, CONFIRM);
    xmppclient_done(&phone);
}

static void an_error_answers_the_ping(void **state)
{
    (void)state;
    use_pings(false);
    receive("first");
    xmppclient_wants(&a, CONFIRM);
    xmppclient_send(&a,
                    "<iq type='error' id='confirm-delivery'><error type='cancel'><service-"
                    "unavailable xmlns='urn:ietf:params:xml:ns:xmpp-stanzas'/></error></iq>");
    pass(OVERDUE_MS);
    assert_false(a.is_shut);
    log_in_again(false);
    assert_int_equal(times_written("<body>first<"), 0);
}

static void the_end_of_the_stream_confirms_without_an_answer(void **state)
{
    (void)state;
    use_pings(false);
    receive("first");
    log_in_again(true);
    assert_int_equal(times_written("<body>first<"), 0);
}

static void an_unanswered_ping_ends_the_session(void **state)
{
    (void)state;
    use_pings(false);
    receive("first");
    pass(OVERDUE_MS);
    xmppclient_wants(&a, "<connection-timeout ");
    log_in_again(true);
    assert_int_equal(times_written("<body>first<"), 1);
}

static void stream_management_replaces_the_ping(void **state)
{
    (void)state;
    use_pings(false);
    receive("first");
    enable();
    pass(XMPP_SM_ASK_MS);
    xmppclient_send(&a, "<a " SM " h='0'/>");
    pass(OVERDUE_MS);
    assert_false(a.is_shut);
    receive("second");
    xmppclient_lacks(&a, CONFIRM);
}

static void an_unconfirmed_archived_message_comes_again(void **state)
{
    (void)state;
    use_pings(true);
    receive("first");
    xmppclient_wants(&a, "<stanza-id xmlns='urn:xmpp:sid:0' by='" ALICE "'");
    xmppclient_wants(&a, CONFIRM);
    log_in_again(false);
    assert_int_equal(times_written("<body>first<"), 1);
}

/* ---- Keepalive --------------------------------------------------------------------------- */

static void a_silent_client_is_pinged(void **state)
{
    (void)state;
    uint64_t start_ms = now_ms();
    lacks_before(start_ms + SILENCE_MS, "<ping ");
    start_ms = now_ms();
    ping(1); /* input restarts the idle timer */
    lacks_before(start_ms + SILENCE_MS, "<ping ");
    pass(SILENCE_MS);
    xmppclient_wants(&a, "id='alive' type='get'><ping xmlns='urn:xmpp:ping'/>");
    xmppclient_send(&a, "<iq type='result' id='alive' to='" IMWORLD_DOMAIN "'/>");
    pass(SILENCE_MS);
    xmppclient_wants(&a, "id='alive'"); /* pinged again, even without a reply */
    pass(SILENCE_MS);
    xmppclient_wants(&a, "id='alive'");
    assert_false(a.is_shut);
}

static void a_silent_client_with_acks_gets_an_ack_request(void **state)
{
    (void)state;
    enable();
    pass(SILENCE_MS);
    xmppclient_wants(&a, ASK);
    pass(OVERDUE_MS);
    xmppclient_wants(&a, "<connection-timeout ");
}

int main(void)
{
#define ROW(f) cmocka_unit_test_setup_teardown(f, flow_test_setup, flow_test_teardown)
    const struct CMUnitTest tests[] = {
        ROW(nothing_is_counted_before_enable),
        ROW(the_safe_count_is_acknowledged_at_once),
        ROW(an_ack_waits_a_limited_time),
        ROW(an_ack_is_sent_with_the_commit),
        ROW(an_ack_is_requested_after_a_second),
        ROW(an_ack_is_requested_after_many_stanzas),
        ROW(the_request_after_presence_is_late),
        ROW(the_request_after_much_presence_is_not_late),
        ROW(a_message_does_not_wait_for_the_late_request),
        ROW(an_ack_is_requested_when_the_window_reopens),
        ROW(a_missing_ack_detaches_the_session),
        ROW(only_an_answered_ping_confirms_an_unarchived_message),
        ROW(a_slow_reader_confirms_a_backlog_in_steps),
        ROW(a_ping_follows_a_received_carbon),
        ROW(an_error_answers_the_ping),
        ROW(the_end_of_the_stream_confirms_without_an_answer),
        ROW(an_unanswered_ping_ends_the_session),
        ROW(stream_management_replaces_the_ping),
        ROW(an_unconfirmed_archived_message_comes_again),
        ROW(a_silent_client_is_pinged),
        ROW(a_silent_client_with_acks_gets_an_ack_request),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
