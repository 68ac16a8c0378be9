/* SPDX-License-Identifier: Apache-2.0 */
/* Ordering barrier: stanzas between two nodes arrive in the order sent, even if the node link
 * (transient stanzas) or the Raft log (persistent messages) is slow. */
#include "node/im/stream/order_barrier.h"

#include "base/util/cleanup.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/im/im_lifecycle.h"
#include "node/im/stream/pending_op.h"
#include "node/im/sync/im_peer.h"
#include "node/im/sync/live_send.h"
#include "replication/apply/peer/apply_component.h"
#include "replication/read/read_peer.h"
#include "tests/support/outsider.h"
#include "tests/support/turnedclock.h"

/* Alice is on N1 and has a second client on N3. Bob is on N2, Carol on N1. */
static void gather(struct test *t)
{
    imcluster_sign_in(&t->c, &t->a, N1, "alice", "x");
    imcluster_sign_in(&t->c, &t->a2, N3, "alice", "z");
    session_set_carbons(t->a2.session, true);
    imcluster_sign_in(&t->c, &t->b, N2, "bob", "y");
    imcluster_sign_in(&t->c, &t->carol, N1, "carol", "y");
    imclient_await(&t->a, "P " BOB "/y available 0");
}

static void write_on_a_slow_way(struct test *t)
{
    gather(t);
    t->c.is_slow = true;
    imclient_hint(&t->a, BOB, "live");
    imclient_say(&t->a, BOB, "kept");
}

/* Sends messages from Carol through the log and waits for them, so that all earlier log entries
 * have been delivered. */
static void let_the_log_continue(struct test *t, struct imclient *c)
{
    char line[] = "M " CAROL "/y log 0";
    for (int i = 0; i < 3; i++) {
        line[sizeof(line) - 2] = (char)('0' + i);
        imclient_say(&t->carol, c->user, strstr(line, "log"));
        imclient_await(c, line);
    }
}

static void a_message_waits_for_an_earlier_transient_stanza(void **state)
{
    struct test *t = *state;
    write_on_a_slow_way(t);
    let_the_log_continue(t, &t->b);
    assert_int_equal(imclient_times(&t->b, "M " ALICE "/x kept"), 0);
    imcluster_hurry(&t->c);
    imclient_await(&t->b, "M " ALICE "/x live");
    imclient_await(&t->b, "M " ALICE "/x kept");
    IMWORLD_UNTIL(t->a.w, (uint32_t)t->a.safe == 3); /* includes the presence */
}

static void a_stanza_too_large_for_a_link_delays_nothing(void **state)
{
    struct test *t = *state;
    char *text = mem_zeroed(CLUSTER_LIVE_MAX + 1, 1);
    memset(text, 'x', CLUSTER_LIVE_MAX);
    gather(t);
    imclient_hint(&t->a, BOB, text);
    free(text);
    imclient_say(&t->a, BOB, "kept");
    imclient_await(&t->b, "M " ALICE "/x kept");
}

static void messages_to_others_do_not_wait(void **state)
{
    struct test *t = *state;
    gather(t);
    t->c.is_slow = true;
    imclient_hint(&t->a, BOB, "live");
    imclient_say(&t->a, CAROL, "kept");
    imclient_await(&t->carol, "M " ALICE "/x kept");
    assert_int_equal(imclient_times(&t->b, "M " ALICE "/x live"), 0);
    imcluster_hurry(&t->c);
    imclient_await(&t->b, "M " ALICE "/x live");
}

static void the_barrier_times_out(void **state)
{
    struct test *t = *state;
    write_on_a_slow_way(t);
    let_the_log_continue(t, &t->b);
    turnedclock_add(ORDER_BARRIER_MS);
    imclient_await(&t->b, "M " ALICE "/x kept");
    imclient_hint(&t->a, BOB, "live 2");
    turnedclock_add(ORDER_BARRIER_MS);
    imclient_say(&t->a, BOB, "long after it");
    imclient_await(&t->b, "M " ALICE "/x long after it");
    imcluster_hurry(&t->c);
}

static void order_is_kept_after_the_sender_logs_out(void **state)
{
    struct test *t = *state;
    write_on_a_slow_way(t);
    session_close(t->a.session);
    let_the_log_continue(t, &t->b);
    imcluster_hurry(&t->c);
    imclient_await(&t->b, "M " ALICE "/x live");
    imclient_await(&t->b, "M " ALICE "/x kept");
}

/* Carbons also use both the node link and the log. */
static void carbons_keep_their_order(void **state)
{
    struct test *t = *state;
    gather(t);
    t->c.is_slow = true;
    imclient_send(&t->a, (struct packet){.kind = PACKET_CHAT,
                                         .class = PACKET_TRANSIENT,
                                         .is_carbon_sent = true,
                                         .to = SPAN(CAROL),
                                         .body = SPAN("live")});
    imclient_say(&t->a, CAROL, "kept");
    let_the_log_continue(t, &t->a2);
    assert_int_equal(imclient_times(&t->a2, "M " ALICE "/x kept [sent]"), 0);
    imcluster_hurry(&t->c);
    imclient_await(&t->a2, "M " ALICE "/x live [sent]");
    imclient_await(&t->a2, "M " ALICE "/x kept [sent]");
}

static void order_is_kept_to_and_from_components(void **state)
{
    struct test *t = *state;
    struct outsider o;
    gather(t);
    outsider_allow(&t->c.nodes[N1]);
    outsider_open(&o, &t->c.nodes[N2]);
    outsider_reach(&t->a);
    t->c.is_slow = true;
    outsider_say(&o, PACKET_TRANSIENT, ALICE, "live");
    outsider_say(&o, PACKET_ARCHIVED, ALICE, "kept");
    imclient_hint(&t->a, CONTACT, "live");
    imclient_say(&t->a, CONTACT, "kept");
    let_the_log_continue(t, &t->a);
    assert_int_equal(imclient_times(&t->a, "M " CONTACT " kept"), 0);
    assert_false(outsider_knows(&o, "kept"));
    imcluster_hurry(&t->c);
    imclient_await(&t->a, "M " CONTACT " live");
    imclient_await(&t->a, "M " CONTACT " kept");
    outsider_await(&o, "M " ALICE "/x live");
    outsider_await(&o, "M " ALICE "/x kept");
    outsider_close(&o);
}

/* Runs only this node's workers, until they are idle. */
static void turn_alone(struct imworld *w)
{
    for (int i = 0; i < 50 * IMWORLD_WORKERS; i++)
        (void)uv_run(loop_uv(w->loops[i % IMWORLD_WORKERS]), UV_RUN_NOWAIT);
}

/* The component's worker finds the transient stanza in its mailbox, and the message in the
 * store. */
static void a_slow_worker_keeps_the_order_to_a_component(void **state)
{
    struct test *t = *state;
    struct outsider o;
    gather(t);
    outsider_allow(&t->c.nodes[N1]);
    outsider_open(&o, &t->c.nodes[N2]);
    outsider_reach(&t->a);
    imclient_hint(&t->a, CONTACT, "live");
    imclient_say(&t->a, CONTACT, "kept");
    const uint64_t deadline_ms = monoclock_ms() + IMWORLD_DEADLINE_MS;
    for (bool is_queued = false; !is_queued;) {
        CLEANUP(arena_done) struct arena arena = {0};
        assert_true(monoclock_ms() < deadline_ms);
        turn_alone(t->a.w);
        is_queued = read_peer_queue(im_view(o.w->im), apply_component_queue(SPAN(GATE)),
                                    &arena) != NULL;
    }
    outsider_await(&o, "M " ALICE "/x live");
    outsider_await(&o, "M " ALICE "/x kept");
    outsider_close(&o);
}

static bool has_iq_request(const struct session *s)
{
    TAILQ_EACH (op, &s->ops, entry)
        if (op->barrier.out)
            return true;
    return false;
}

/* One node is stalled. Senders on other nodes wait for it once, however many messages they
 * send. */
static void a_slow_node_delays_senders_only_once(void **state)
{
    struct test *t = *state;
    write_on_a_slow_way(t);
    turn_alone(t->a.w);
    turnedclock_add(LIVE_SEND_SLOW_MS + 1);
    const uint64_t from_ms = monoclock_ms();
    for (int i = 0; i < 5; i++) {
        imclient_hint(&t->a, BOB, "live");
        imclient_say(&t->a, BOB, "kept");
    }
    imclient_say(&t->a, CAROL, "to another");
    imclient_await(&t->carol, "M " ALICE "/x to another");
    assert_true(monoclock_ms() < from_ms + 3ULL * ORDER_BARRIER_MS); /* not once per message */
    imcluster_hurry(&t->c);
}

/* Once the transient stanza has arrived, later messages do not wait for stanzas of other
 * senders. */
static void only_the_first_message_waits(void **state)
{
    struct test *t = *state;
    gather(t);
    t->c.is_slow = true;
    imclient_hint(&t->a, BOB, "live");
    imclient_say(&t->a, BOB, "1");
    imclient_say(&t->a, BOB, "2");
    turn_alone(t->a.w);
    imclient_hint(&t->carol, BOB, "live"); /* over the same link */
    turn_alone(t->a.w);
    imcluster_carry_one(&t->c);
    imclient_await(&t->b, "M " ALICE "/x 1");
    assert_false(has_iq_request(t->a.session));
    imclient_await(&t->b, "M " ALICE "/x 2");
    assert_int_equal(imclient_times(&t->b, "M " CAROL "/y live"), 0);
    imcluster_hurry(&t->c);
}

/* A stanza without carbons needs no barrier for the sender's other clients. */
static void iqs_need_no_barrier_for_other_clients(void **state)
{
    struct test *t = *state;
    gather(t);
    t->c.is_slow = true;
    imclient_hint(&t->carol, ALICE "/z", "live"); /* in flight to that client's node */
    turn_alone(t->a.w);
    imclient_request(&t->a, CAROL "/y", "live");
    imclient_say(&t->a, CAROL, "kept");
    turn_alone(t->a.w);
    assert_false(has_iq_request(t->a.session));
    imclient_await(&t->carol, "M " ALICE "/x kept");
    imcluster_hurry(&t->c);
}

/* Bob's node lags, so a transient stanza waits there for a log entry. A session update arrives
 * before the worker reads the change feed. It must not make later messages overtake that
 * stanza. */
static void a_session_update_does_not_reorder_a_held_stanza(void **state)
{
    struct test *t = *state;
    CLEANUP(strbuf_done) struct strbuf output = {0}, news = {0};
    struct imworld *w = &t->c.nodes[N2];
    gather(t);
    turn_alone(t->a.w);
    const uint64_t next = replica_applied(w->replica) + 20; /* leaves room for other entries */
    struct packet *p = packet_new(&(struct packet){.kind = PACKET_CHAT,
                                                   .class = PACKET_TRANSIENT,
                                                   .from = SPAN(ALICE "/x"),
                                                   .to = SPAN(BOB "/y"),
                                                   .body = SPAN("live")});
    live_session_pack_packet(&t->b.session->live, p, PACKET_WRAP_NONE, next, &output);
    packet_unref(p);
    im_peer_received(w->im, 1, strbuf_span(&output));
    turn_alone(w);
    assert_int_equal(imclient_times(&t->b, "M " ALICE "/x live"), 0);
    while (replica_applied(w->replica) < next) {
        imclient_say(&t->a, CAROL, "m");
        imclient_await_stored(&t->a);
    }
    imclient_say(&t->a, BOB, "kept");
    imclient_await_stored(&t->a);
    live_session_pack(&t->a2.session->live, NULL,
                      (struct live_session_after){.index = replica_applied(w->replica)}, &news);
    im_peer_received(w->im, 3, strbuf_span(&news));
    imclient_await(&t->b, "M " ALICE "/x live");
    imclient_await(&t->b, "M " ALICE "/x kept");
}

/* While a message waits at the barrier, its node shuts down and there is no leader. */
static void a_worker_stops_during_a_barrier(void **state)
{
    struct test *t = *state;
    struct imworld *w = &t->c.nodes[N1];
    write_on_a_slow_way(t);
    turn_alone(w);
    for (unsigned i = 0; i < IMWORLD_WORKERS; i++)
        im_lifecycle_close_worker(w->im, i, imworld_worker_closed, w);
    degraded_mode_begin(&im_worker_of(w->im, SPAN(ALICE))->degraded); /* as on ERR_NOT_LEADER */
    imcluster_hurry(&t->c);
    IMWORLD_UNTIL(w, w->closed_count == IMWORLD_WORKERS);
}

static void presence_from_the_server_between_two_messages_stalls_neither(void **state)
{
    struct test *t = *state;
    imcluster_sign_in(&t->c, &t->b, N1, "bob", "y");
    imcluster_sign_in(&t->c, &t->a, N1, "alice", "x");
    imclient_say(&t->a, BOB, "first");
    session_show_again(t->a.session, SPAN("on a call"));
    imclient_say(&t->a, BOB, "second");
    imclient_await(&t->b, "M " ALICE "/x first");
    imclient_expect(&t->b, "P " ALICE "/x available 0");
    imclient_expect(&t->b, "M " ALICE "/x second");
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, imcluster_setup, imcluster_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(
            presence_from_the_server_between_two_messages_stalls_neither, imcluster_setup,
            imcluster_teardown),
        CASE(a_message_waits_for_an_earlier_transient_stanza),
        CASE(messages_to_others_do_not_wait),
        CASE(a_stanza_too_large_for_a_link_delays_nothing),
        CASE(the_barrier_times_out),
        CASE(order_is_kept_after_the_sender_logs_out),
        CASE(carbons_keep_their_order),
        CASE(order_is_kept_to_and_from_components),
        CASE(a_slow_worker_keeps_the_order_to_a_component),
        CASE(a_slow_node_delays_senders_only_once),
        CASE(only_the_first_message_waits),
        CASE(iqs_need_no_barrier_for_other_clients),
        CASE(a_session_update_does_not_reorder_a_held_stanza),
        CASE(a_worker_stops_during_a_barrier),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
