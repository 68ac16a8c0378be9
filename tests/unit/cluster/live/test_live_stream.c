/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/err.h"
#include "base/util/mem.h"
#include "cluster/link/link_batch.h"
#include "cluster/live/live_stream.h"

/* ---- The sender -------------------------------------------------------------------------- */

static void post_fill(struct cluster_post *p, size_t count, size_t size, bool wants_taken)
{
    char *bytes = mem_zeroed(1, size);
    *p = (struct cluster_post){.wants_taken = wants_taken};
    for (size_t i = 0; i < count; i++)
        link_batch_add(&p->batch, LINK_BATCH_LIVE, span_of(bytes, size));
    free(bytes);
}

/* Queues a post on the stream, and drops the poster's own reference. */
static int stream_post(struct live_stream *s, struct cluster_post *p,
                       struct live_post_done_queue *done_queue)
{
    struct live_post *shared = live_post_new(p, done_queue);
    const int rc = live_stream_add(s, shared);
    live_post_offered(shared, true);
    return rc;
}

/* Sends one frame, and returns its size. */
static size_t stream_send_frame(struct live_stream *s)
{
    struct strbuf out = {0};
    const bool exists = live_stream_next(s, &out);
    const size_t size = out.size;
    assert_int_equal(exists, size > 0);
    if (exists)
        live_stream_went(s, size);
    strbuf_done(&out);
    return size;
}

static int returned(struct live_post_done_queue *done_queue, bool is_taken)
{
    bool was_taken = false;
    int count = 0;
    while (live_post_next_home(done_queue, &was_taken)) {
        assert_int_equal(was_taken, is_taken);
        count++;
    }
    return count;
}

static void a_large_post_is_sent_in_several_frames(void **state)
{
    enum { COUNT = 300, SIZE = 1000 };
    const size_t field = SIZE + 3, all = COUNT * field;
    (void)state;
    struct live_stream s = {0};
    struct live_post_done_queue done_queue = {0};
    struct cluster_post large, small;
    post_fill(&large, COUNT, SIZE, true);
    post_fill(&small, 1, 1, false);
    live_stream_begin(&s, 1, LIVE_STREAM_WINDOW);
    assert_int_equal(stream_post(&s, &large, &done_queue), 0);
    assert_int_equal(stream_post(&s, &small, &done_queue), 0);
    const size_t whole = LIVE_STREAM_FRAME_SIZE / field * field; /* messages are not split */
    size_t sent = 0;
    for (size_t size; (size = stream_send_frame(&s)) > 0; sent += size)
        assert_true(size == whole || !s.first);
    assert_int_equal(sent, all + 3);
    assert_int_equal(returned(&done_queue, false), 1); /* the small one has been sent */
    live_stream_was_taken(&s, all - 1);
    assert_int_equal(returned(&done_queue, true), 0);
    live_stream_was_taken(&s, sent + 1); /* more than was sent: ignored */
    assert_int_equal(returned(&done_queue, true), 0);
    live_stream_was_taken(&s, all);
    assert_int_equal(returned(&done_queue, true), 1);
    strbuf_done(&large.batch);
    strbuf_done(&small.batch);
    live_stream_end(&s);
}

static void data_in_flight_is_limited_to_the_window(void **state)
{
    enum { SIZE = 100000 };
    (void)state;
    struct live_stream s = {0};
    struct live_post_done_queue done_queue = {0};
    struct cluster_post p;
    post_fill(&p, 30, SIZE, false); /* each message is larger than a frame */
    live_stream_begin(&s, 1, LIVE_STREAM_WINDOW);
    assert_int_equal(stream_post(&s, &p, &done_queue), 0);
    size_t frames = 0;
    while (stream_send_frame(&s) > 0)
        frames++;
    assert_int_equal(frames, 11); /* the last one begins within the window */
    live_stream_was_taken(&s, s.sent - LIVE_STREAM_WINDOW);
    assert_int_equal(stream_send_frame(&s), 0);
    live_stream_was_taken(&s, s.sent - LIVE_STREAM_WINDOW + 1);
    assert_int_not_equal(stream_send_frame(&s), 0);
    assert_int_equal(stream_send_frame(&s), 0);
    live_stream_end(&s);
    assert_int_equal(returned(&done_queue, false), 1);
    assert_int_equal(s.queued, 0);
    strbuf_done(&p.batch);
}

static void the_queue_has_a_limit(void **state)
{
    enum { COUNT = 64, SIZE = 1024 * 1024 - 4 };
    (void)state;
    struct live_stream s = {0};
    struct live_post_done_queue done_queue = {0};
    struct cluster_post p[COUNT], more;
    live_stream_begin(&s, 1, LIVE_STREAM_WINDOW);
    for (size_t i = 0; i < COUNT; i++) {
        post_fill(&p[i], 1, SIZE, i % 2);
        assert_int_equal(stream_post(&s, &p[i], &done_queue), 0);
    }
    assert_int_equal(s.queued, LIVE_STREAM_QUEUE_MAX);
    post_fill(&more, 1, 1, false);
    assert_int_equal(stream_post(&s, &more, &done_queue), ERR_FULL);
    assert_int_equal(returned(&done_queue, false), 1);
    more.to = 7; /* a unicast post may exceed the limit: its sender waits */
    assert_int_equal(stream_post(&s, &more, &done_queue), 0);
    live_stream_end(&s);
    assert_int_equal(returned(&done_queue, false), COUNT + 1);
    strbuf_done(&more.batch);
    for (size_t i = 0; i < COUNT; i++)
        strbuf_done(&p[i].batch);
}

/* ---- The receiver ------------------------------------------------------------------------ */

struct receive_case {
    const char *name;
    struct live_stream_receiver before;
    uint64_t epoch, run, position;
    enum live_stream_news want;
    uint64_t position_after;
};

/* Each frame has ten bytes of messages. */
static const struct receive_case cases[] = {
    {"the very first frame", {0}, 1, 1, 0, LIVE_STREAM_BEGAN, 10},
    {"the start of the first run was missed", {0}, 1, 1, 5, LIVE_STREAM_LOST, 0},
    {"the next frame", {2, 3, 50, false}, 2, 3, 50, LIVE_STREAM_NEXT, 60},
    {"a duplicate", {2, 3, 50, false}, 2, 3, 40, LIVE_STREAM_OLD, 50},
    {"a gap", {2, 3, 50, false}, 2, 3, 51, LIVE_STREAM_LOST, 50},
    {"the next frame, after a gap", {2, 3, 50, true}, 2, 3, 50, LIVE_STREAM_LOST, 50},
    {"a new run", {2, 3, 50, true}, 2, 4, 0, LIVE_STREAM_BEGAN, 10},
    {"a new run without its beginning", {2, 3, 50, false}, 2, 4, 50, LIVE_STREAM_LOST, 0},
    {"a former run", {2, 3, 50, false}, 2, 2, 50, LIVE_STREAM_OLD, 50},
    {"a former run's beginning", {2, 3, 50, false}, 2, 2, 0, LIVE_STREAM_OLD, 50},
    {"a new epoch", {2, 3, 50, false}, 3, 1, 0, LIVE_STREAM_BEGAN, 10},
    {"a former epoch", {2, 3, 50, false}, 1, 9, 0, LIVE_STREAM_OLD, 50},
};

static void receive_case_holds(void **state)
{
    const struct receive_case *c = *state;
    struct live_stream_receiver h = c->before;
    const struct live_frame frame = {.epoch = c->epoch,
                                     .run = c->run,
                                     .position = c->position,
                                     .messages = SPAN("0123456789")};
    assert_int_equal(live_stream_receive(&h, &frame), c->want);
    assert_int_equal(h.is_lost, c->want == LIVE_STREAM_LOST);
    if (!h.is_lost)
        assert_int_equal(h.position, c->position_after);
    assert_true(h.epoch >= c->before.epoch);
}

int main(void)
{
    struct CMUnitTest rows[COUNT_OF(cases) + 3];
    for (size_t i = 0; i < COUNT_OF(cases); i++)
        rows[i] = (struct CMUnitTest){.name = cases[i].name,
                                      .test_func = receive_case_holds,
                                      .initial_state = (void *)&cases[i]};
    rows[COUNT_OF(cases)] =
        (struct CMUnitTest)cmocka_unit_test(a_large_post_is_sent_in_several_frames);
    rows[COUNT_OF(cases) + 1] =
        (struct CMUnitTest)cmocka_unit_test(data_in_flight_is_limited_to_the_window);
    rows[COUNT_OF(cases) + 2] = (struct CMUnitTest)cmocka_unit_test(the_queue_has_a_limit);
    return cmocka_run_group_tests(rows, NULL, NULL);
}
