/* SPDX-License-Identifier: Apache-2.0 */
/* Waiting for the change feed: session updates from other nodes, and feed_barrier. */
#include "base/util/container_of.h"
#include "node/im/sync/feed.h"

#include "base/util/cleanup.h"
#include "node/im/core/im_worker.h"
#include "node/im/sync/feed_barrier.h"
#include "tests/support/imcluster.h"

/* Commits a setting while only the first node runs. */
static void set_on_first_node(struct test *t)
{
    t->c.nodes[N1].next = NULL;
    imworld_set(&t->c.nodes[N1], "roster.max", "7");
    imcluster_ring(&t->c);
}

static void a_held_update_is_released_after_the_feed_was_followed(void **state)
{
    struct test *t = *state;
    struct imworld *w = &t->c.nodes[N2];
    struct im_worker *worker = im_worker_of(w->im, SPAN(BOB));
    CLEANUP(strbuf_done) struct strbuf note = {0};
    /* Stream management stays off, because its log entries would wake the worker again. */
    imclient_bind(&t->a, w, "alice", "x");
    imclient_show(&t->a, PRESENCE_AVAILABLE, 0, NULL);
    imclient_bind(&t->b, &t->c.nodes[N1], "bob", "y");
    imclient_show(&t->b, PRESENCE_AVAILABLE, 0, NULL);
    imclient_await(&t->a, "P " BOB "/y available 0");
    const uint64_t index = replica_applied(w->replica) + 10; /* beyond any background entry */
    struct live_session later = t->b.session->live;
    struct presence shown = *later.shown;
    shown.priority = 7;
    later.shown = &shown;
    later.version += 10;
    later.presence_n++;
    live_session_pack(&later, NULL, (struct live_session_after){.index = index}, &note);
    im_peer_received(w->im, 1, strbuf_span(&note));
    IMWORLD_UNTIL(w, worker->live_receive.sessions.deadline_ms);
    wheel_cancel(loop_wheel(worker->loop), &worker->live_receive.sessions.timer);
    while (replica_applied(w->replica) < index)
        set_on_first_node(t);
    feed_follow(worker, UINT64_MAX);
    imclient_await(&t->a, "P " BOB "/y available 7");
}

struct barrier_end {
    struct message message;
    struct im *im;
    unsigned count;
    uint64_t position; /* the lowest feed position of all workers */
};

static void barrier_ended(struct message *m, void *owner)
{
    struct barrier_end *end = CONTAINER_OF(m, struct barrier_end, message);
    (void)owner;
    end->count++;
    end->position = UINT64_MAX;
    for (unsigned i = 0; i < IMWORLD_WORKERS; i++)
        if (end->im->workers[i]->feed.position < end->position)
            end->position = end->im->workers[i]->feed.position;
}

static void filler_delivered(struct message *m, void *owner)
{
    (void)owner;
    free(m);
}

static void fill_mailbox(struct loop *loop)
{
    for (;;) {
        struct message *m = mem_zeroed(1, sizeof(*m));
        m->deliver = filler_delivered;
        if (loop_post(loop, m) < 0) {
            free(m);
            return;
        }
    }
}

static void a_barrier_waits_for_a_worker_with_a_full_mailbox(void **state)
{
    struct test *t = *state;
    struct imworld *w = &t->c.nodes[N2];
    struct barrier_end end = {.message.deliver = barrier_ended, .im = w->im};
    set_on_first_node(t);
    const uint64_t index = replica_applied(w->replica);
    fill_mailbox(w->loops[1]);
    feed_barrier_wait(w->im, w->loops[0], &end.message);
    for (int i = 0; i < 10; i++)
        (void)uv_run(loop_uv(w->loops[0]), UV_RUN_NOWAIT);
    assert_int_equal(end.count, 0);
    IMWORLD_UNTIL(w, end.count > 0);
    assert_int_equal(end.count, 1);
    assert_true(end.position >= index);
}

static void a_barrier_does_not_wait_for_a_stopped_worker(void **state)
{
    struct test *t = *state;
    struct imworld *w = &t->c.nodes[N2];
    struct im_worker *worker = w->im->workers[1];
    struct barrier_end end = {.message.deliver = barrier_ended, .im = w->im};
    struct loop *stopped = NULL;
    assert_int_equal(loop_new("stopped", 1, &stopped), 0);
    loop_stop(stopped);
    loop_run(stopped);
    worker->loop = stopped;
    feed_barrier_wait(w->im, w->loops[0], &end.message);
    worker->loop = w->loops[1];
    IMWORLD_UNTIL(w, end.count == 1);
    loop_free(stopped);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_held_update_is_released_after_the_feed_was_followed,
                                        imcluster_setup, imcluster_teardown),
        cmocka_unit_test_setup_teardown(a_barrier_waits_for_a_worker_with_a_full_mailbox,
                                        imcluster_setup, imcluster_teardown),
        cmocka_unit_test_setup_teardown(a_barrier_does_not_wait_for_a_stopped_worker,
                                        imcluster_setup, imcluster_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
