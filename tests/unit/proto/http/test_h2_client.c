/* SPDX-License-Identifier: Apache-2.0 */
/* Our client against our server: bodies as they come, windows, early answers, broken ends. */
#include "tests/support/unit.h"

#include "base/util/err.h"
#include "base/util/mem.h"
#include "proto/http/h2_client.h"
#include "proto/http/h2_session.h"

enum { BODY_MAX = 1000 };
static const size_t window = H2_SESSION_WINDOW;

struct wire {
    struct h2_session *server;
    struct h2_client *client;
    struct http_exchange *open;
    bool takes_streams, takes_slowly;
    int requested, cancelled, finished; /* at the server */
    size_t came;                        /* bytes of streamed bodies */
    int ended, rc, status, ponged;      /* at the client */
    struct strbuf answer;
};

static void wire_requested(struct http_exchange *x, void *arg)
{
    struct wire *w = arg;
    w->requested++;
    w->open = x;
}

static bool wire_opened(struct http_exchange *x, void *arg)
{
    struct wire *w = arg;
    if (w->takes_streams)
        w->open = x;
    return w->takes_streams;
}

static void wire_received(struct http_exchange *x, struct span bytes, void *arg)
{
    struct wire *w = arg;
    w->came += bytes.size;
    w->finished += span_is_none(bytes);
    if (!w->takes_slowly)
        http_msg_consumed(x, bytes.size);
}

static void wire_cancelled(struct http_exchange *x, void *arg)
{
    struct wire *w = arg;
    if (w->open == x)
        w->open = NULL;
    w->cancelled++;
}

static void wire_wrote(void *arg)
{
    (void)arg;
}

static void wire_ponged(void *arg)
{
    ((struct wire *)arg)->ponged++;
}

static void wire_open(struct wire *w)
{
    *w = (struct wire){.takes_streams = true};
    const struct http_msg_events events = {.requested = wire_requested,
                                           .opened = wire_opened,
                                           .received = wire_received,
                                           .cancelled = wire_cancelled,
                                           .wrote = wire_wrote,
                                           .arg = w};
    const struct h2_client_events own = {.wrote = wire_wrote, .ponged = wire_ponged, .arg = w};
    w->server = h2_session_new(BODY_MAX, &events);
    w->client = h2_client_new(&own);
}

static void wire_close(struct wire *w)
{
    h2_client_free(w->client);
    h2_session_free(w->server);
    strbuf_done(&w->answer);
}

static void wire_run(struct wire *w)
{
    for (bool is_quiet = false; !is_quiet;) {
        struct strbuf up = {0}, down = {0};
        assert_int_equal(h2_client_fetch(w->client, &up), 0);
        if (up.size)
            assert_int_equal(h2_session_receive(w->server, strbuf_span(&up)), 0);
        assert_int_equal(h2_session_fetch(w->server, &down), 0);
        if (down.size)
            assert_int_equal(h2_client_receive(w->client, strbuf_span(&down)), 0);
        is_quiet = up.size == 0 && down.size == 0;
        strbuf_done(&up);
        strbuf_done(&down);
    }
}

static void request_received(struct h2_request *r, struct span bytes, void *arg)
{
    struct wire *w = arg;
    (void)r;
    strbuf_add(&w->answer, bytes);
}

static void request_ended(struct h2_request *r, const struct http_msg *answer, int rc,
                          void *arg)
{
    struct wire *w = arg;
    (void)r;
    w->status = span_is(http_msg_find(answer, ":status"), "200") ? 200 : -1;
    w->ended++;
    w->rc = rc;
}

static const struct h2_request_events request_events = {.received = request_received,
                                                        .ended = request_ended};

static struct h2_request *wire_request(struct wire *w)
{
    const struct http_msg_field fields[] = {{SPAN(":method"), SPAN("POST")},
                                            {SPAN(":scheme"), SPAN("https")},
                                            {SPAN(":path"), SPAN("/x")},
                                            {SPAN(":authority"), SPAN("n1")}};
    return h2_client_request(w->client, fields, 4, &request_events, w);
}

static void a_body_is_taken_as_it_comes(void **state)
{
    (void)state;
    struct wire w;
    wire_open(&w);
    struct h2_request *r = wire_request(&w);
    wire_run(&w);
    assert_non_null(w.open);
    assert_int_equal(w.requested, 0);
    for (size_t i = 1; i <= 5; i++) { /* far more than BODY_MAX */
        h2_client_send(r, SPAN("0123456789"));
        wire_run(&w);
        assert_int_equal(w.came, 10 * i);
    }
    http_msg_head(w.open, 200, NULL, 0);
    wire_run(&w);
    http_msg_body(w.open, SPAN("so far "));
    wire_run(&w);
    assert_string_equal(w.answer.data, "so far "); /* both directions are open */
    assert_int_equal(w.ended, 0);
    h2_client_finish(r);
    wire_run(&w);
    assert_int_equal(w.finished, 1);
    http_msg_body(w.open, SPAN("done"));
    http_msg_end(w.open, NULL, 0);
    wire_run(&w);
    assert_int_equal(w.ended, 1);
    assert_int_equal(w.rc, 0);
    assert_int_equal(w.status, 200);
    assert_string_equal(w.answer.data, "so far done");
    assert_int_equal(h2_session_stream_count(w.server), 0);
    wire_close(&w);
}

static void the_window_opens_with_what_was_consumed(void **state)
{
    (void)state;
    struct wire w;
    wire_open(&w);
    w.takes_slowly = true;
    struct h2_request *r = wire_request(&w);
    char *large = mem_zeroed(1, 3 * window);
    h2_client_send(r, span_of(large, 3 * window));
    free(large);
    wire_run(&w);
    assert_int_equal(w.came, window);
    assert_int_equal(h2_client_queued(r), 2 * window);
    http_msg_consumed(w.open, window);
    wire_run(&w);
    assert_int_equal(w.came, 2 * window);
    h2_client_cancel(r);
    wire_run(&w);
    assert_int_equal(w.cancelled, 1);
    assert_int_equal(w.ended, 0);

    /* What a dead stream held is given back to the connection: eight more find room. */
    w.takes_slowly = false;
    for (int i = 0; i < 10; i++) {
        large = mem_zeroed(1, window);
        r = wire_request(&w);
        h2_client_send(r, span_of(large, window));
        free(large);
        w.takes_slowly = true;
        const size_t before = w.came;
        wire_run(&w);
        assert_int_equal(w.came - before, window);
        h2_client_cancel(r);
        wire_run(&w);
    }
    wire_close(&w);
}

static void an_early_answer_stops_the_body(void **state)
{
    (void)state;
    struct wire w;
    wire_open(&w);
    struct h2_request *r = wire_request(&w);
    h2_client_send(r, SPAN("one"));
    wire_run(&w);
    http_msg_answer(w.open, 200, "text/plain", SPAN("enough"));
    h2_client_send(r, SPAN("two")); /* crosses it on the wire */
    wire_run(&w);
    assert_int_equal(w.ended, 1);
    assert_int_equal(w.rc, 0);
    assert_int_equal(w.cancelled, 0);
    assert_string_equal(w.answer.data, "enough");
    assert_int_equal(h2_session_stream_count(w.server), 0);
    wire_close(&w);
}

/* Refusing to stream means the whole body, within its limit. */
static void handlers_choose(void **state)
{
    (void)state;
    struct wire w;
    wire_open(&w);
    w.takes_streams = false;
    struct h2_request *r = wire_request(&w);
    h2_client_send(r, SPAN("whole"));
    wire_run(&w);
    assert_int_equal(w.requested, 0);
    h2_client_finish(r);
    wire_run(&w);
    assert_int_equal(w.requested, 1);
    assert_true(span_is(strbuf_span(&w.open->request.body), "whole"));
    http_msg_abort(w.open);
    wire_run(&w);
    assert_int_equal(w.ended, 1);
    assert_int_equal(w.rc, ERR_PROTOCOL);
    wire_close(&w);
}

static void each_end_is_reported_once(void **state)
{
    (void)state;
    struct wire w;
    wire_open(&w);
    h2_client_cancel(wire_request(&w)); /* before anything was sent */
    wire_run(&w);
    assert_int_equal(w.ended, 0);
    assert_int_equal(w.cancelled, 0);

    h2_client_ping(w.client);
    wire_run(&w);
    assert_int_equal(w.ponged, 1);

    (void)wire_request(&w);
    (void)wire_request(&w);
    wire_run(&w);
    h2_client_free(w.client);
    w.client = NULL;
    assert_int_equal(w.ended, 2);
    assert_int_equal(w.rc, ERR_CLOSED);
    wire_close(&w);
}

static void goodbyes_are_heard(void **state)
{
    (void)state;
    struct wire w;
    wire_open(&w);
    struct h2_request *r = wire_request(&w);
    wire_run(&w);
    h2_session_shut(w.server);
    wire_run(&w);
    assert_null(wire_request(&w));
    assert_false(h2_client_is_done(w.client));
    h2_client_finish(r);
    wire_run(&w);
    http_msg_answer(w.open, 200, "text/plain", SPAN("last"));
    wire_run(&w);
    assert_int_equal(w.ended, 1);
    assert_true(h2_client_is_done(w.client));
    wire_close(&w);
}

static void what_is_no_http2_is_refused(void **state)
{
    (void)state;
    struct wire w;
    wire_open(&w);
    struct strbuf goodbye = {0};
    (void)h2_client_receive(w.client, SPAN("HTTP/1.1 400 Bad Request\r\n\r\n"));
    assert_int_equal(h2_client_fetch(w.client, &goodbye), 0);
    assert_true(h2_client_is_done(w.client));
    strbuf_done(&goodbye);
    wire_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_body_is_taken_as_it_comes),
        cmocka_unit_test(the_window_opens_with_what_was_consumed),
        cmocka_unit_test(an_early_answer_stops_the_body),
        cmocka_unit_test(handlers_choose),
        cmocka_unit_test(each_end_is_reported_once),
        cmocka_unit_test(goodbyes_are_heard),
        cmocka_unit_test(what_is_no_http2_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
