/* SPDX-License-Identifier: Apache-2.0 */
/* Send marks that are stored in the message's own log entry, on three nodes. */
#include "base/util/cleanup.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/im/message/degraded_send.h"
#include "node/im/stream/send_marks.h"
#include "node/im/stream/session_output.h"
#include "replication/replica.h"
#include "tests/support/imcluster.h"

static uint64_t applied(const struct test *t)
{
    return replica_applied(t->c.nodes[N1].replica);
}

static uint64_t mark_of(struct test *t, uint64_t seq)
{
    return read_mark(im_view(t->c.nodes[N1].im), span_of(t->b.id, SESSION_ID_SIZE), seq);
}

static bool is_stored(const struct imclient *c)
{
    return c->session->safe_applied == c->session->inbound.safe &&
           inbound_seq_is_quiet(&c->session->inbound);
}

/* Logs Alice and Bob in, and waits until they see each other and have no pending proposals. */
static void sign_in(struct test *t, int node_of_bob)
{
    imcluster_sign_in(&t->c, &t->a, N1, "alice", "x");
    imcluster_sign_in(&t->c, &t->b, node_of_bob, "bob", "y");
    imclient_await(&t->a, "P " BOB "/y available 0");
    IMWORLD_UNTIL(&t->c.nodes[N1], imclient_times(&t->b, "P " ALICE "/x available 0") > 0);
    IMWORLD_UNTIL(&t->c.nodes[N1], inbound_seq_is_quiet(&t->a.session->inbound) &&
                                       inbound_seq_is_quiet(&t->b.session->inbound));
    progress_flush_session(t->a.session);
    progress_flush_session(t->b.session);
    IMWORLD_UNTIL(&t->c.nodes[N1], is_stored(&t->a) && is_stored(&t->b));
}

/* Returns the number of log entries needed to deliver one message to Bob. */
static uint64_t entries_for_a_message(struct test *t, int node_of_bob)
{
    sign_in(t, node_of_bob);
    const uint64_t before = applied(t);
    imclient_say(&t->a, BOB, "m");
    imclient_await(&t->b, "M " ALICE "/x m");
    assert_int_equal(mark_of(t, session_sent(t->b.session)), before + 1);
    return applied(t) - before;
}

static void one_entry_on_one_node(void **state)
{
    assert_int_equal(entries_for_a_message(*state, N1), 1);
}

static void a_received_message_is_not_repeated_after_two_takeovers(void **state)
{
    struct test *t = *state;
    entries_for_a_message(t, N2);
    assert_true(t->b.session->reservation.was_used);
    const uint32_t h = (uint32_t)session_sent(t->b.session);
    imcluster_kill(&t->c, N2);
    imclient_resume(&t->b2, &t->c.nodes[N3], &t->b, h);
    const uint64_t claimed = replica_applied(im_replica(t->c.nodes[N3].im));
    IMWORLD_UNTIL(&t->c.nodes[N1], replica_applied(im_replica(t->c.nodes[N1].im)) >= claimed);
    imclient_resume(&t->b3, &t->c.nodes[N1], &t->b, h);
    imclient_say(&t->a, BOB, "next");
    imclient_await(&t->b3, "M " ALICE "/x next");
    assert_int_equal(imclient_times(&t->b2, "M " ALICE "/x m [late]"), 0);
    assert_int_equal(imclient_times(&t->b3, "M " ALICE "/x m [late]"), 0);
}

/* The message and the claim may enter the log in either order. Only if the message is first
 * does it get a delay stamp. */
static void a_message_sent_during_a_takeover_arrives_once(void **state)
{
    struct test *t = *state;
    sign_in(t, N2);
    const uint32_t h = (uint32_t)session_sent(t->b.session);
    session_detach(t->b.session);
    t->c.is_deaf[N1][N2] = true; /* the message waits for a reservation */
    imclient_say(&t->a, BOB, "m");
    imclient_resume(&t->b2, &t->c.nodes[N3], &t->b, h);
    assert_int_equal(t->b2.resumed, SESSION_RESUMED);
    t->c.is_deaf[N1][N2] = false;
    IMWORLD_UNTIL(&t->c.nodes[N1], t->a.safe == 2);
    imclient_say(&t->a, BOB, "next");
    imclient_await(&t->b2, "M " ALICE "/x next");
    assert_int_equal(imclient_times(&t->b2, "M " ALICE "/x m") +
                         imclient_times(&t->b2, "M " ALICE "/x m [late]"),
                     1);
}

/* Bob's session reserves a sequence number for a message from Alice, whose node then stalls. */
static uint64_t reserve_and_stall(struct test *t)
{
    sign_in(t, N2);
    imclient_say(&t->a, BOB, "m");
    t->c.is_slow = true;
    IMWORLD_UNTIL(&t->c.nodes[N1], t->c.waiting.size > 0);
    imcluster_kill(&t->c, N1);
    t->c.is_dead[N1] = false; /* its request still arrives */
    imcluster_carry_one(&t->c);
    IMWORLD_UNTIL(&t->c.nodes[N2], t->b.session->reservation.packet && t->c.waiting.size > 0);
    imcluster_hurry(&t->c);
    return session_sent(t->b.session) + 1;
}

static void another_stanza_cancels_the_reservation(void **state)
{
    struct test *t = *state;
    const uint64_t seq = reserve_and_stall(t);
    session_write(t->b.session, SPAN("other"));
    assert_int_equal(session_sent(t->b.session), seq - 1);
    IMWORLD_UNTIL(&t->c.nodes[N2], imclient_times(&t->b, "other") == 1);
    assert_int_equal(session_sent(t->b.session), seq);

    imcluster_kill(&t->c, N2);
    imcluster_heal(&t->c, N1);
    IMWORLD_UNTIL(&t->c.nodes[N1], t->a.safe == 2);
    assert_int_equal(mark_of(t, seq), 0);
    imclient_resume(&t->b2, &t->c.nodes[N3], &t->b, (uint32_t)seq);
    imclient_await(&t->b2, "M " ALICE "/x m [late]");
}

static void without_a_quorum_the_spooled_copy_takes_the_number(void **state)
{
    struct test *t = *state;
    const uint64_t seq = reserve_and_stall(t);
    struct session *s = t->b.session;
    session_write(s, SPAN("other"));
    assert_true(send_marks_degrade(s));
    assert_int_equal(session_sent(s), seq - 1);

    struct packet fields = *s->reservation.packet;
    fields.body = SPAN("m");
    struct packet *copy = packet_new(&fields);
    session_output_packet(s, copy, PACKET_WRAP_NONE, false, false);
    packet_unref(copy);
    assert_true(send_marks_degrade(s));
    assert_int_equal(session_sent(s), seq + 1);
    assert_string_equal(t->b.lines[t->b.count - 2], "M " ALICE "/x m");
    assert_string_equal(t->b.lines[t->b.count - 1], "other");

    imcluster_heal(&t->c, N1);
    imclient_say(&t->a, BOB, "next");
    imclient_await(&t->b, "M " ALICE "/x next");
    assert_int_equal(imclient_times(&t->b, "M " ALICE "/x m"), 1);
}

static void without_a_quorum_or_the_message_the_stream_ends(void **state)
{
    struct test *t = *state;
    const uint64_t seq = reserve_and_stall(t);
    struct session *s = t->b.session;
    assert_true(send_marks_degrade(s));
    s->reservation.degraded_ms -= SEND_MARKS_SPOOL_WAIT_MS;
    assert_true(send_marks_degrade(s)); /* no stanza is queued yet */
    session_write(s, SPAN("other"));
    degraded_send_session(s);
    assert_null(s->frontend);
    assert_false(s->is_ending);
    assert_int_equal(session_sent(s), seq - 1);
}

static void a_message_that_the_log_refuses_releases_its_number(void **state)
{
    struct test *t = *state;
    sign_in(t, N2);
    const uint64_t before = applied(t);
    CLEANUP(mem_release) char *body = mem_zeroed(COMMAND_SIZE_MAX + 1, 1);
    memset(body, 'x', COMMAND_SIZE_MAX);
    imclient_send(&t->a, (struct packet){.kind = PACKET_CHAT,
                                         .class = PACKET_ARCHIVED,
                                         .to = SPAN(BOB),
                                         .id = SPAN("large"),
                                         .body = span_text(body)});
    const struct send_marks_reservation *r = &t->b.session->reservation;
    IMWORLD_UNTIL(&t->c.nodes[N1], r->was_used && !r->packet);
    session_write(t->b.session, SPAN("other"));
    assert_int_equal(imclient_times(&t->b, "other"), 1);
    assert_int_equal(applied(t), before);
}

static void a_late_answer_releases_its_number(void **state)
{
    struct test *t = *state;
    sign_in(t, N2);
    struct packet *p = packet_new(&(struct packet){.kind = PACKET_CHAT, .n = 9});
    const struct send_marks_mark mark = send_marks_reserve(t->b.session, p);
    packet_unref(p);
    assert_int_not_equal(mark.seq, 0);
    hold_queue_reserved(t->a.session->worker, session_info_id(t->a.session), 9, 1, &mark);
    IMWORLD_UNTIL(&t->c.nodes[N1], !t->b.session->reservation.packet);
}

static void an_unanswered_request_falls_back_to_a_separate_mark(void **state)
{
    struct test *t = *state;
    sign_in(t, N2);
    t->c.is_deaf[N1][N2] = true;
    imclient_say(&t->a, BOB, "m");
    imclient_await(&t->b, "M " ALICE "/x m");
    assert_int_equal(mark_of(t, session_sent(t->b.session)), applied(t) - 1);
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, imcluster_setup, imcluster_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(one_entry_on_one_node),
        CASE(a_received_message_is_not_repeated_after_two_takeovers),
        CASE(a_message_sent_during_a_takeover_arrives_once),
        CASE(another_stanza_cancels_the_reservation),
        CASE(without_a_quorum_the_spooled_copy_takes_the_number),
        CASE(without_a_quorum_or_the_message_the_stream_ends),
        CASE(a_message_that_the_log_refuses_releases_its_number),
        CASE(a_late_answer_releases_its_number),
        CASE(an_unanswered_request_falls_back_to_a_separate_mark),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
