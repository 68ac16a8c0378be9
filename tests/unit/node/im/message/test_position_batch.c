/* SPDX-License-Identifier: Apache-2.0 */
/* When and how a worker commits read positions. */
#include "node/im/message/position_batch.h"

#include "node/im/core/im_worker.h"
#include "replication/read/read_conversation.h"
#include "replication/read/read_item.h"
#include "tests/support/imcluster.h"

static bool is_stored(const struct imclient *c, const char *with, const char *payload)
{
    READ_OWNED Store__ItemRow *row = NULL;
    return read_item(im_view(c->w->im), span_text(c->user), SPAN(READ_CONVERSATION_POSITIONS),
                     span_text(with), &row) == 1 &&
           span_is(span_of(row->payload.data, row->payload.len), payload);
}

static void the_furthest_position_of_each_conversation_is_stored(void **state)
{
    struct test *t = *state;
    imclient_bind(&t->a, &t->c.nodes[N1], "alice", "x");
    struct im_worker *w = t->a.session->worker;
    position_batch_add(t->a.session, SPAN(BOB), SPAN("one"), 1);
    position_batch_add(t->a.session, SPAN(BOB), SPAN("three"), 3);
    position_batch_add(t->a.session, SPAN(BOB), SPAN("two"), 2);
    assert_int_equal(w->positions.count, 1);
    assert_int_equal(w->positions.due_ms, im_worker_now_ms(w) + POSITION_BATCH_ALONE_MS);
    imclient_bind(&t->a2, &t->c.nodes[N1], "alice", "y");
    position_batch_add(t->a2.session, SPAN(CAROL), SPAN("one"), 1);
    assert_int_equal(w->positions.due_ms, im_worker_now_ms(w) + POSITION_BATCH_SHARED_MS);
    IMWORLD_UNTIL(t->a.w, is_stored(&t->a, BOB, "three") && is_stored(&t->a, CAROL, "one"));
}

static void a_full_batch_is_proposed_at_once(void **state)
{
    struct test *t = *state;
    char with[16];
    imclient_bind(&t->a, &t->c.nodes[N1], "alice", "x");
    for (size_t i = 1; i <= POSITION_BATCH_MAX; i++) {
        (void)snprintf(with, sizeof(with), "%zu@x", i);
        position_batch_add(t->a.session, span_text(with), SPAN("one"), 1);
        assert_int_equal(t->a.session->worker->positions.count, i % POSITION_BATCH_MAX);
    }
    IMWORLD_UNTIL(t->a.w, is_stored(&t->a, "1@x", "one") && is_stored(&t->a, with, "one"));
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, imcluster_setup, imcluster_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(the_furthest_position_of_each_conversation_is_stored),
        CASE(a_full_batch_is_proposed_at_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
