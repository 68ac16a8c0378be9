/* SPDX-License-Identifier: Apache-2.0 */
/* Joins wait for a quorum, within a limit. */
#include "node/im/core/im_worker.h"
#include "node/im/message/set_aside.h"
#include "node/im/room/rooms.h"
#include "node/im/stream/input_order.h"
#include "tests/support/imcluster.h"

#define SERVICE "@conference." IMWORLD_DOMAIN

static void join(struct imclient *c, int number)
{
    char name[64];
    (void)snprintf(name, sizeof(name), "%d" SERVICE, number);
    const struct rooms_entry entry = {.room = span_text(name),
                                      .nick = SPAN("Al"),
                                      .password = SPAN(""),
                                      .body = SPAN(""),
                                      .is_joining = true};
    rooms_enter(c->session, session_count(c->session), &entry, SPAN("join"), imclient_done);
}

static struct im_worker *lose_quorum(struct test *t)
{
    imclient_bind(&t->a, &t->c.nodes[N1], "alice", "x");
    struct im_worker *w = session_worker(t->a.session);
    degraded_mode_close(&w->degraded);
    w->degraded.is_on = true;
    return w;
}

static void joins_wait_up_to_the_limit_and_delay_nothing(void **state)
{
    struct test *t = *state;
    struct im_worker *w = lose_quorum(t);
    struct session *s = t->a.session;
    for (int i = 0; i < SET_ASIDE_COUNT_MAX; i++)
        join(&t->a, i);
    assert_int_equal(t->a.count, 0);
    join(&t->a, SET_ASIDE_COUNT_MAX);
    assert_int_equal(t->a.count, 1);
    for (int i = 0; i < 5000; i++)
        session_handled(s, session_count(s));
    assert_true(s->inbound.capacity < 5000);
    assert_false(t->a.is_window_closed);
    assert_int_equal(input_order_pending(s, 0), 0);
    assert_int_equal(inbound_seq_safe_past(&s->inbound, 0), s->inbound.last_n);

    degraded_mode_open(&w->degraded, w);
    IMWORLD_UNTIL(t->a.w, inbound_seq_is_quiet(&s->inbound) && s->occupancies);
    assert_int_equal(s->inbound.aside_count, 0);
}

static void joins_and_leaves_keep_their_order(void **state)
{
    struct test *t = *state;
    struct im_worker *w = lose_quorum(t);
    struct session *s = t->a.session;
    join(&t->a, 1);
    join(&t->a, 2);
    rooms_leave(s, session_count(s), SPAN_NONE, SPAN(""), SPAN_NONE, NULL);
    join(&t->a, 2);
    degraded_mode_open(&w->degraded, w);
    IMWORLD_UNTIL(t->a.w, inbound_seq_is_quiet(&s->inbound));
    feed_follow(w, UINT64_MAX);
    assert_true(span_is_none(rooms_nick(s, SPAN("1" SERVICE))));
    assert_true(span_is(rooms_nick(s, SPAN("2" SERVICE)), "Al"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(joins_wait_up_to_the_limit_and_delay_nothing,
                                        imcluster_setup, imcluster_teardown),
        cmocka_unit_test_setup_teardown(joins_and_leaves_keep_their_order, imcluster_setup,
                                        imcluster_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
