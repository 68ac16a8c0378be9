/* SPDX-License-Identifier: Apache-2.0 */
/* Without a Raft leader, messages are delivered as early copies, before they are committed.
 * Once there is a leader they are stored, and no client receives one twice. */
#include "tests/support/unit.h"

#include <time.h>

#include "base/util/cleanup.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/im/core/user.h"
#include "node/im/message/early_delivery.h"
#include "node/im/session/session.h"
#include "node/im/stream/outbound_queue.h"
#include "node/im/stream/session_input.h"
#include "node/im/sync/im_peer.h"
#include "tests/support/imspool.h"

static int setup(void **state)
{
    imspool_setup(state);
    struct test *t = *state;
    imcluster_sign_in(&t->c, &t->a, N1, "alice", "x");
    imcluster_sign_in(&t->c, &t->b, N2, "bob", "y");
    IMWORLD_UNTIL(&t->c.nodes[N1], t->a.safe == 1 && t->b.safe == 1);
    return 0;
}

/* Keeps the session's messages uncommitted, as when there is neither a leader nor a spool. */
static void set_outage(struct session *s, bool is_on)
{
    struct im_worker *w = session_worker(s);
    w->has_spool = false;
    degraded_mode_close(&w->degraded);
    w->degraded.is_on = is_on;
    if (is_on)
        return;
    degraded_mode_open(&w->degraded, w);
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

static void a_message_is_delivered_early_and_stored_once(void **state)
{
    struct test *t = *state;
    imspool_lose_quorum(t);
    imclient_say(&t->a, BOB, "m");
    imclient_await(&t->b, "M " ALICE "/x m");
    for (int i = 0; i < 50; i++)
        imworld_turn(&t->c.nodes[N1]);
    assert_int_equal(t->a.safe, 1); /* the message is not acknowledged */
    imspool_regain_quorum(t);
    IMWORLD_UNTIL(&t->c.nodes[N1], t->a.safe == 2);
    assert_int_equal(inbox_count(t, BOB), 1);
    assert_int_equal(session_acked(t->b.session, (uint32_t)t->b.seqs[t->b.count - 1]), 0);
    IMWORLD_UNTIL(&t->c.nodes[N1], inbox_count(t, BOB) == 0);
    assert_int_equal(imclient_times(&t->b, "M " ALICE "/x m"), 1);
    imclient_say(&t->a, BOB, "next");
    imclient_await(&t->b, "M " ALICE "/x next");
    assert_int_equal(imclient_times(&t->b, "M " ALICE "/x m"), 1);
}

/* The h of the resume request shows that the client did not receive the early copy. */
static void a_missed_copy_is_delivered_after_a_takeover(void **state)
{
    struct test *t = *state;
    const uint64_t h = t->b.seqs[t->b.count - 1];
    imspool_lose_quorum(t);
    imclient_say(&t->a, BOB, "m");
    imclient_await(&t->b, "M " ALICE "/x m");
    imcluster_kill(&t->c, N2);
    imclient_resume(&t->b2, &t->c.nodes[N3], &t->b, (uint32_t)h);
    assert_int_equal(t->b2.resumed, SESSION_RESUMED);
    imspool_regain_quorum(t);
    imclient_await(&t->b2, "M " ALICE "/x m");
}

/* The sender resumes on another node and does not resend, so a new message gets the number. */
static void a_copy_hides_no_new_message_with_its_number(void **state)
{
    struct test *t = *state;
    const uint64_t h = t->a.seqs[t->a.count - 1];
    imspool_lose_quorum(t);
    imclient_say(&t->a, BOB, "m");
    imclient_await(&t->b, "M " ALICE "/x m");
    imclient_resume(&t->a2, &t->c.nodes[N3], &t->a, (uint32_t)h);
    assert_int_equal(t->a2.resumed_h, 1);
    imclient_say(&t->a2, BOB, "new");
    imclient_await(&t->b, "M " ALICE "/x new");
}

static void say_without_id(struct imclient *c, const char *text)
{
    imclient_send(c, (struct packet){.kind = PACKET_CHAT,
                                     .class = PACKET_ARCHIVED,
                                     .is_important = true,
                                     .to = span_text(BOB),
                                     .body = span_text(text)});
}

static void messages_without_an_id_differ_by_their_body(void **state)
{
    struct test *t = *state;
    const uint64_t h = t->a.seqs[t->a.count - 1];
    imspool_lose_quorum(t);
    say_without_id(&t->a, "m");
    imclient_await(&t->b, "M " ALICE "/x m");
    imclient_resume(&t->a2, &t->c.nodes[N3], &t->a, (uint32_t)h);
    say_without_id(&t->a2, "new");
    imclient_await(&t->b, "M " ALICE "/x new");
}

static void a_message_without_an_id_arrives_once(void **state)
{
    struct test *t = *state;
    imspool_lose_quorum(t);
    say_without_id(&t->a, "m");
    imclient_await(&t->b, "M " ALICE "/x m");
    imspool_regain_quorum(t);
    imclient_say(&t->a, BOB, "next");
    imclient_await(&t->b, "M " ALICE "/x next");
    assert_int_equal(imclient_times(&t->b, "M " ALICE "/x m"), 1);
}

/* Offers Bob the message with this number, as stanza n from a node's spool. */
static bool offer_spooled(struct test *t, unsigned number, uint64_t n, uint64_t node)
{
    char id[16];
    (void)snprintf(id, sizeof(id), "m%u", number);
    const struct packet p = {.from = SPAN(ALICE "/x"),
                             .id = span_text(id),
                             .body = SPAN("m"),
                             .n = n,
                             .spool_node = node,
                             .spool_sequence = n};
    assert_true(early_delivery_follows(t->b.session, &p, 0));
    return early_delivery_begin(t->b.session, &p, &(struct outbound_queue_item){0});
}

/* A search of all earlier copies for each message would take many times the limit. */
static void a_backlog_is_checked_for_two_spools_in_linear_time(void **state)
{
    enum { BACKLOG = 50000, LIMIT_S = 3 };
    const clock_t start = clock();
    for (unsigned i = 1; i <= BACKLOG; i++)
        assert_true(offer_spooled(*state, i, i, 1));
    for (unsigned i = 1; i <= BACKLOG; i++)
        assert_false(offer_spooled(*state, i, BACKLOG + i, 3));
    assert_true(offer_spooled(*state, 1, BACKLOG + 1, 1)); /* the same text, sent twice */
    assert_true(offer_spooled(*state, BACKLOG + 2, BACKLOG + 2, 3));
    assert_in_range((clock() - start) / CLOCKS_PER_SEC, 0, LIMIT_S - 1);
}

/* ---- An early copy that overtakes an older message --------------------------------------- */

enum { IS_ANSWERED = 1, IS_DETACHED = 2 };

/* Flushes the delivery progress of Bob's node to the log and to Alice's node. */
static void notify_all(struct test *t)
{
    struct im_worker *w = session_worker(t->b.session);
    const size_t pending = w->pending;
    progress_flush(&w->progress);
    for (int i = 0; i < 50; i++)
        imworld_turn(&t->c.nodes[N1]);
    IMWORLD_UNTIL(&t->c.nodes[N1], w->pending <= pending);
}

/* Bob has received an early copy, but not a message with a lower log index, which was in flight
 * when his node failed. His other device has acknowledged both, so neither is in the inbox. */
static void miss_an_older_message(struct test *t, unsigned how)
{
    imcluster_sign_in(&t->c, &t->b3, N1, "bob", "z");
    imcluster_sign_in(&t->c, &t->carol, N3, "carol", "x");
    imspool_lose_quorum(t);
    imclient_say(&t->a, BOB, "early");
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
    imspool_regain_quorum(t);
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

static void a_copy_hides_no_message_queued_while_detached(void **state)
{
    miss_an_older_message(*state, IS_DETACHED);
}

static void an_acknowledged_copy_hides_no_older_message(void **state)
{
    miss_an_older_message(*state, IS_ANSWERED | IS_DETACHED);
}

/* A chat state is held behind the preceding message. If the sender resumes on another node and
 * resends both, the old node must not deliver the chat state first. */
static void a_held_stanza_is_dropped_with_its_message(void **state)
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

/* An unfinished stanza keeps the safe count below the refused change. If the following message
 * entered the log now, a node that took over would treat the resent change as already
 * applied. */
static void later_commands_wait_until_a_refusal_is_logged(void **state)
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

/* ---- Presence held behind a message ------------------------------------------------------ */

static void change_blocks(struct imclient *c, bool is_added)
{
    const struct span bob = SPAN(BOB);
    struct session_block_change change = {0};
    *(is_added ? &change.add : &change.remove) = &bob;
    *(is_added ? &change.add_count : &change.remove_count) = 1;
    session_block(c->session, session_count(c->session), &change, SPAN("block"), imclient_done);
    imclient_await(c, is_added ? "B +" BOB : "B -" BOB);
}

/* Alice's presence is held behind her message to Bob, which cannot be stored yet. She then
 * blocks Bob from her other device. */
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

static void held_presence_is_not_sent_after_a_newer_one(void **state)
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

/* Meanwhile her client has logged in again on another node. */
static void held_presence_is_not_sent_if_a_newer_session_exists(void **state)
{
    struct test *t = *state;
    struct live_session *former = &t->a.session->live;
    imcluster_sign_in(&t->c, &t->b3, N1, "bob", "z");
    set_outage(t->a.session, true);
    imclient_say(&t->a, BOB, "m");
    imclient_show(&t->a, PRESENCE_AVAILABLE, 5, NULL);
    imcluster_hear_of(t->a.w, ALICE, "x", 7);
    imclient_await(&t->b3, "P " ALICE "/x available 7");
    user_remove_live(t->a.session->user, former); /* reorder as a resume does */
    user_add_live(t->a.session->user, former);
    set_outage(t->a.session, false);
    imclient_say(&t->a, BOB, "next");
    imclient_await(&t->b3, "M " ALICE "/x next");
    assert_int_equal(imclient_times(&t->b3, "P " ALICE "/x available 5"), 0);
}

static void held_presence_is_sent_after_a_takeover(void **state)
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

static void held_presence_is_not_sent_to_a_blocked_contact(void **state)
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

/* ---- Copies that race with the log ------------------------------------------------------- */

/* Builds the note with which N1's spool sends an early copy of Alice's next message. */
static void make_copy(struct test *t, struct strbuf *ret_note)
{
    const struct live_session *from = &t->a.session->live;
    const struct packet fields = {.kind = PACKET_CHAT,
                                  .from = session_info_address(t->a.session),
                                  .to = SPAN(BOB),
                                  .id = SPAN("m"),
                                  .body = SPAN("m"),
                                  .n = t->a.session->inbound.last_n + 1,
                                  .bound_index = from->bound_index,
                                  .spool_node = t->c.nodes[N1].node_id,
                                  .spool_sequence = 1};
    struct packet *copy = packet_new(&fields);
    memcpy(copy->sender_id, from->id, PACKET_SENDER_SIZE);
    live_session_pack_packet(&t->b.session->live, copy, PACKET_WRAP_NONE, 0, ret_note);
    packet_unref(copy);
}

static void a_copy_that_precedes_the_log_arrives_once(void **state)
{
    struct test *t = *state;
    CLEANUP(strbuf_done) struct strbuf note = {0};
    make_copy(t, &note);
    im_peer_received(t->c.nodes[N2].im, t->c.nodes[N1].node_id, strbuf_span(&note));
    imclient_await(&t->b, "M " ALICE "/x m");
    imclient_say(&t->a, BOB, "m");
    imclient_say(&t->a, BOB, "next");
    imclient_await(&t->b, "M " ALICE "/x next");
    assert_int_equal(imclient_times(&t->b, "M " ALICE "/x m"), 1);
}

/* The node link was slower than the log: a client that has the message gets no early copy. */
static void a_late_copy_is_dropped(void **state)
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

/* The same after the sender has logged out and its session row is deleted. The node that sent
 * the copy may have been partitioned since before the logout. */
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

#define CASE(name) cmocka_unit_test_setup_teardown(name, setup, imspool_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(a_message_is_delivered_early_and_stored_once),
        CASE(a_missed_copy_is_delivered_after_a_takeover),
        CASE(a_copy_hides_no_new_message_with_its_number),
        CASE(messages_without_an_id_differ_by_their_body),
        CASE(a_message_without_an_id_arrives_once),
        CASE(a_backlog_is_checked_for_two_spools_in_linear_time),
        CASE(later_commands_wait_until_a_refusal_is_logged),
        CASE(a_copy_hides_no_older_message),
        CASE(a_copy_hides_no_message_queued_while_detached),
        CASE(an_acknowledged_copy_hides_no_older_message),
        CASE(a_held_stanza_is_dropped_with_its_message),
        CASE(held_presence_is_not_sent_if_a_newer_session_exists),
        CASE(held_presence_is_sent_after_a_takeover),
        CASE(held_presence_is_not_sent_after_a_newer_one),
        CASE(held_presence_is_not_sent_to_a_blocked_contact),
        CASE(a_copy_that_precedes_the_log_arrives_once),
        CASE(a_late_copy_is_dropped),
        CASE(a_copy_of_an_ended_session_is_dropped),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
