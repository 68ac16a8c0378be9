/* SPDX-License-Identifier: Apache-2.0 */
/* Answers reach a new session of Alice, although they enter at node 3, which does not know it.
 */
#include "node/im/core/im_worker.h"
#include "node/im/core/user.h"
#include "node/im/message/delivery.h"
#include "tests/support/imcluster.h"

static struct im_worker *entry_worker(struct test *t)
{
    return im_worker_of(t->c.nodes[N3].im, SPAN(ALICE));
}

static void enter(struct test *t, enum packet_kind kind, const char *to, const char *text)
{
    struct packet *p = packet_new(&(struct packet){
        .kind = kind, .from = SPAN(CAROL), .to = span_text(to), .body = span_text(text)});
    delivery_live(entry_worker(t), SPAN(ALICE), p, 0);
    packet_unref(p);
}

static void enter_bounce(struct test *t)
{
    struct packet *p = packet_new(&(struct packet){.kind = PACKET_IQ_GET,
                                                   .from = SPAN(ALICE "/x"),
                                                   .to = SPAN(CAROL),
                                                   .id = SPAN("ask"),
                                                   .body = SPAN("ask")});
    delivery_bounced(entry_worker(t), SPAN(ALICE), p, "service-unavailable");
    packet_unref(p);
}

static void expect_each_answer_once(struct test *t)
{
    enter(t, PACKET_IQ_RESULT, ALICE "/other", "foreign");
    enter(t, PACKET_NORMAL, ALICE "/x", "result");
    enter(t, PACKET_ERROR, ALICE "/x", "error");
    enter(t, PACKET_IQ_ERROR, ALICE "/x", "refusal");
    enter_bounce(t);
    enter(t, PACKET_IQ_RESULT, ALICE "/x", "reply");
    imclient_await(&t->a, "M " CAROL " reply");
    assert_int_equal(imclient_times(&t->a, "M " CAROL " foreign"), 0);
    assert_int_equal(imclient_times(&t->a, "M " CAROL " result"), 1);
    assert_int_equal(imclient_times(&t->a, "M " CAROL " error"), 1);
    assert_int_equal(imclient_times(&t->a, "M " CAROL " refusal"), 1);
    assert_int_equal(imclient_times(&t->a, "E ask service-unavailable"), 1);
}

static void bind_unnoticed(struct test *t, int node)
{
    t->c.is_deaf[N3][node] = true;
    imclient_bind(&t->a, &t->c.nodes[node], "alice", "x");
}

/* Gives node 3 the mirror of a session that node 2 does not have. */
static void add_stale_mirror(struct test *t, const char *resource)
{
    imcluster_hear_of(&t->c.nodes[N3], ALICE, resource, 0);
    IMWORLD_UNTIL(&t->c.nodes[N3], hashmap_count(&entry_worker(t)->mirrors) == 1);
}

static void without_a_mirror(void **state)
{
    bind_unnoticed(*state, N1);
    expect_each_answer_once(*state);
}

static void with_a_former_session_on_the_same_node(void **state)
{
    bind_unnoticed(*state, N2);
    add_stale_mirror(*state, "x");
    expect_each_answer_once(*state);
}

static void with_a_former_session_on_another_node(void **state)
{
    bind_unnoticed(*state, N1);
    add_stale_mirror(*state, "x");
    expect_each_answer_once(*state);
}

static void with_a_former_session_of_another_resource(void **state)
{
    bind_unnoticed(*state, N2);
    add_stale_mirror(*state, "y");
    expect_each_answer_once(*state);
}

static void another_device_gets_no_archive_result(void **state)
{
    struct test *t = *state;
    imcluster_sign_in(&t->c, &t->a2, N3, "alice", "phone");
    bind_unnoticed(t, N1);
    expect_each_answer_once(t);
    enter(t, PACKET_NORMAL, ALICE, "for all");
    imclient_await(&t->a2, "M " CAROL " for all");
    assert_int_equal(imclient_times(&t->a2, "M " CAROL " result"), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(without_a_mirror, imcluster_setup, imcluster_teardown),
        cmocka_unit_test_setup_teardown(with_a_former_session_on_the_same_node, imcluster_setup,
                                        imcluster_teardown),
        cmocka_unit_test_setup_teardown(with_a_former_session_on_another_node, imcluster_setup,
                                        imcluster_teardown),
        cmocka_unit_test_setup_teardown(with_a_former_session_of_another_resource,
                                        imcluster_setup, imcluster_teardown),
        cmocka_unit_test_setup_teardown(another_device_gets_no_archive_result, imcluster_setup,
                                        imcluster_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
