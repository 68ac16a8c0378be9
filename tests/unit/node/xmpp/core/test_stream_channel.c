/* SPDX-License-Identifier: Apache-2.0 */
/* A stream channel between two loops on separate threads, and within one loop: ordering, a full
 * mailbox, and closing. */
#include "base/util/container_of.h"
#include "node/xmpp/core/stream_channel.h"

#include "base/event/loop.h"
#include "base/event/wheel.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "tests/support/xml_text.h"

enum { LINE_STANZAS = 500, LINE_MAILBOX = 32 };

/* Both ends of one channel: lower is the connection, upper the session. Each field belongs to
 * the thread of its end. */
struct lineworld {
    struct loop *lower_loop, *upper_loop;
    struct stream_channel *channel;
    struct message join;      /* posted from the lower to the upper loop */
    struct message begin;     /* starts the lower end on its loop */
    struct wheel_timer again; /* retries after a full mailbox */

    /* State of the lower end */
    struct arena arena;
    struct xml_node *node;
    int sent, full_count;
    int written; /* writes received from the upper end */
    bool is_answered, is_paused, is_shut, is_released;

    /* State of the upper end */
    int arrived, drained;
    bool is_gone, is_order_broken;
};

/* ---- Upper ---------------------------------------------------------------------------- */

static void upper_bind(void *arg, struct span resource, unsigned options)
{
    struct lineworld *w = arg;
    assert_true(span_is(resource, "desk"));
    assert_int_equal(options, STREAM_CHANNEL_OPTION_BIND2 | STREAM_CHANNEL_OPTION_CARBONS);
    const struct stream_channel_answer answer = {
        .kind = STREAM_CHANNEL_BOUND, .address = SPAN("a@d/desk"), .enabled = SPAN("<on/>")};
    stream_channel_answer(w->channel, &answer);
}

static void upper_resume(void *arg, struct span previd, uint32_t h)
{
    (void)arg, (void)previd, (void)h;
    fail();
}

static void upper_stanza(void *arg, struct arena *arena, struct xml_node *node)
{
    struct lineworld *w = arg;
    CLEANUP(arena_done) struct arena own = *arena;
    *arena = (struct arena){0};
    char text[16];
    (void)snprintf(text, sizeof(text), "%d", w->arrived);
    if (!span_is(xml_node_attr(node, "id"), text))
        w->is_order_broken = true;
    w->arrived++;
    stream_channel_write(w->channel, (uint64_t)w->arrived, span_text(text));
    if (w->arrived == LINE_STANZAS) {
        stream_channel_pause(w->channel, true);
        stream_channel_shut(w->channel, SPAN("bye"));
    }
}

static void upper_drained(void *arg, uint64_t seq)
{
    struct lineworld *w = arg;
    w->drained = (int)seq;
}

static void upper_gone(void *arg, bool is_orderly)
{
    struct lineworld *w = arg;
    assert_true(is_orderly);
    w->is_gone = true;
    stream_channel_release(w->channel);
}

static const struct stream_channel_upper upper_end = {.bind = upper_bind,
                                                      .resume = upper_resume,
                                                      .stanza = upper_stanza,
                                                      .drained = upper_drained,
                                                      .gone = upper_gone};

static void upper_joins(struct message *message, void *owner)
{
    struct lineworld *w = CONTAINER_OF(message, struct lineworld, join);
    (void)owner;
    stream_channel_join(w->channel, &upper_end, w);
}

/* ---- Lower ---------------------------------------------------------------------------- */

static void lower_send(struct lineworld *w)
{
    while (w->sent < LINE_STANZAS) {
        if (!w->node) {
            char text[32];
            (void)snprintf(text, sizeof(text), "<message id='%d'/>", w->sent);
            w->node = xml_text_parse(&w->arena, text);
        }
        const int rc = stream_channel_stanza(w->channel, &w->arena, w->node);
        if (rc == ERR_FULL) { /* we still own the stanza: retry it */
            w->full_count++;
            loop_timer_after(w->lower_loop, &w->again, 1);
            return;
        }
        assert_int_equal(rc, 0);
        w->node = NULL;
        w->sent++;
    }
}

static void lower_sends_again(struct wheel_timer *timer, void *arg)
{
    (void)timer;
    lower_send(arg);
}

static void lower_answered(void *arg, const struct stream_channel_answer *answer)
{
    struct lineworld *w = arg;
    assert_int_equal(answer->kind, STREAM_CHANNEL_BOUND);
    assert_true(span_is(answer->address, "a@d/desk"));
    w->is_answered = true;
    lower_send(w);
}

static void lower_write(void *arg, uint64_t seq, struct span bytes)
{
    struct lineworld *w = arg;
    char text[16];
    (void)snprintf(text, sizeof(text), "%d", w->written);
    assert_true(span_is(bytes, text));
    assert_int_equal(seq, ++w->written);
}

static void lower_pause(void *arg, bool is_paused)
{
    struct lineworld *w = arg;
    w->is_paused = is_paused;
}

static void lower_shut(void *arg, struct span last)
{
    struct lineworld *w = arg;
    assert_true(span_is(last, "bye"));
    assert_true(w->is_paused);
    w->is_shut = true;
    stream_channel_drained(w->channel, (uint64_t)w->written);
    stream_channel_gone(w->channel, true);
}

static void lower_released(void *arg)
{
    struct lineworld *w = arg;
    w->is_released = true;
    loop_stop(w->lower_loop);
    if (w->upper_loop != w->lower_loop)
        loop_stop(w->upper_loop);
}

static const struct stream_channel_lower lower_end = {.answered = lower_answered,
                                                      .write = lower_write,
                                                      .pause = lower_pause,
                                                      .shut = lower_shut,
                                                      .released = lower_released};

static void lower_begins(struct message *message, void *owner)
{
    struct lineworld *w = CONTAINER_OF(message, struct lineworld, begin);
    (void)owner;
    w->channel = stream_channel_new(w->lower_loop, &lower_end, w, w->upper_loop);
    assert_int_equal(loop_post(w->upper_loop, &w->join), 0);
    stream_channel_bind(w->channel, SPAN("desk"),
                        STREAM_CHANNEL_OPTION_BIND2 | STREAM_CHANNEL_OPTION_CARBONS);
    assert_false(w->is_answered); /* the callback is never synchronous */
}

static void line_run(bool has_two_threads)
{
    struct lineworld w = {.join.deliver = upper_joins, .begin.deliver = lower_begins};
    w.again = (struct wheel_timer){.expired = lower_sends_again, .arg = &w};
    assert_int_equal(loop_new("lower", LINE_MAILBOX, &w.lower_loop), 0);
    w.upper_loop = w.lower_loop;
    if (has_two_threads)
        assert_int_equal(loop_new("upper", LINE_MAILBOX, &w.upper_loop), 0);
    assert_int_equal(loop_post(w.lower_loop, &w.begin), 0);
    if (has_two_threads)
        assert_int_equal(loop_start(w.upper_loop), 0);
    loop_run(w.lower_loop);
    if (has_two_threads) {
        loop_join(w.upper_loop);
        loop_free(w.upper_loop);
    }
    loop_free(w.lower_loop);
    arena_done(&w.arena);

    assert_true(w.is_released && w.is_gone && w.is_shut);
    assert_int_equal(w.arrived, LINE_STANZAS);
    assert_int_equal(w.written, LINE_STANZAS);
    assert_int_equal(w.drained, LINE_STANZAS);
    assert_false(w.is_order_broken);
    if (has_two_threads)
        print_message("the mailbox was full %d times\n", w.full_count);
}

static void between_two_threads(void **state)
{
    (void)state;
    line_run(true);
}

static void on_one_loop(void **state)
{
    (void)state;
    line_run(false);
}

static void a_channel_that_was_never_joined(void **state)
{
    (void)state;
    struct loop *loop = NULL;
    assert_int_equal(loop_new("lower", LINE_MAILBOX, &loop), 0);
    stream_channel_free(stream_channel_new(loop, &lower_end, NULL, loop));
    loop_stop(loop);
    loop_run(loop);
    loop_free(loop);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(between_two_threads),
        cmocka_unit_test(on_one_loop),
        cmocka_unit_test(a_channel_that_was_never_joined),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
