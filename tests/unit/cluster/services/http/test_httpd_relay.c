/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/event/loop.h"
#include "base/util/container_of.h"
#include "cluster/services/http/httpd_relay.h"
#include "proto/http/http1.h"

#define POST(size, body)                                                                       \
    "POST /echo HTTP/1.1\r\nhost: x\r\ncontent-length: " #size "\r\n\r\n" body

enum relay_fault { RELAY_NO_FAULT, RELAY_CLIENT_GONE, RELAY_CLOSED, RELAY_FULL, RELAY_DROPPED };

/* Both sides share one loop, so the order of events is fixed. */
struct bench {
    struct message start;
    struct wheel_timer end;
    struct httpd_relay relay;
    struct httpd *server;
    struct httpd_relay_call *call;
    struct http1 *http;
    struct strbuf out;
    const char *request;
    enum relay_fault fault;
};

static void echo(struct httpd_request *request)
{
    httpd_add_header(request, "x-family",
                     request->peer.ss_family == AF_INET6 ? SPAN("6") : SPAN("?"));
    httpd_reply(request, 200, "text/plain", strbuf_span(&request->message.body));
}

static void answered(void *arg)
{
    ((struct bench *)arg)->call = NULL;
}

static void requested(struct http_exchange *x, void *arg)
{
    struct bench *b = arg;
    const struct sockaddr_storage peer = {.ss_family = AF_INET6};
    b->call = httpd_relay_send(
        &b->relay, x, (struct httpd_relay_body){.is_dropped = b->fault == RELAY_DROPPED}, &peer,
        answered, b);
}

static void cancelled(struct http_exchange *x, void *arg)
{
    (void)x;
    httpd_relay_cancel(((struct bench *)arg)->call);
}

static void wrote(void *arg)
{
    struct bench *b = arg;
    http1_fetch(b->http, &b->out);
}

static void closed(void *arg)
{
    loop_stop(arg);
}

static void end(struct wheel_timer *timer, void *arg)
{
    struct bench *b = arg;
    (void)timer;
    httpd_close(b->server, closed, b->relay.loop);
}

static void start(struct message *message, void *owner)
{
    struct bench *b = CONTAINER_OF(message, struct bench, start);
    (void)owner;
    assert_int_equal(http1_receive(b->http, span_text(b->request)), 0);
    wrote(b);
    if (b->fault == RELAY_CLIENT_GONE) {
        http1_free(b->http);
        b->http = NULL;
    }
    b->relay.server = b->fault == RELAY_CLOSED ? NULL : b->server;
    loop_timer_after(b->relay.loop, &b->end, 1);
}

static void every_request_is_answered_or_dropped_and_uncounted(void **state)
{
    static const struct httpd_route routes[] = {{"POST", "/echo", echo, .body_max = 4}, {0}};
    static const struct httpd_mount mount = {.name = "test", .routes = routes};
    static const struct {
        const char *name, *request;
        enum relay_fault fault;
        const char *expected; /* NULL: no response */
    } rows[] = {
        {"the address", POST(1, "a"), RELAY_NO_FAULT, "x-family: 6"},
        {"pipelining", POST(1, "a") POST(2, "bc"), RELAY_NO_FAULT, "\r\n\r\nbc"},
        {"the route's limit", POST(5, "abcde"), RELAY_NO_FAULT, "HTTP/1.1 413"},
        {"a client that is gone", POST(1, "a"), RELAY_CLIENT_GONE, NULL},
        {"a server that closes", POST(1, "a"), RELAY_CLOSED, "HTTP/1.1 503"},
        {"overload", POST(1, "a"), RELAY_FULL, "HTTP/1.1 503"},
        {"a dropped body", POST(1, "a"), RELAY_DROPPED, "HTTP/1.1 503"},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        const uint64_t size = rows[i].fault == RELAY_FULL ? HTTPD_RELAY_SIZE_MAX : 0;
        struct bench b = {.start.deliver = start,
                          .end = {.expired = end, .arg = &b},
                          .request = rows[i].request,
                          .fault = rows[i].fault};
        const struct http_msg_events events = {
            .requested = requested, .cancelled = cancelled, .wrote = wrote, .arg = &b};
        assert_int_equal(loop_new("relay", 16, &b.relay.loop), 0);
        const struct httpd_config config = {
            .loop = b.relay.loop, .mounts = &mount, .mount_count = 1};
        assert_int_equal(httpd_open(&config, &b.server), 0);
        atomic_cell_set(&b.relay.size[false], size);
        b.http = http1_new(100, &events);
        assert_int_equal(loop_post(b.relay.loop, &b.start), 0);
        loop_run(b.relay.loop);
        if (rows[i].expected ? !strstr(strbuf_span(&b.out).ptr, rows[i].expected)
                             : b.out.size > 0)
            fail_msg("%s: %s", rows[i].name, strbuf_span(&b.out).ptr);
        assert_int_equal(atomic_cell_get(&b.relay.size[false]), size);
        http1_free(b.http);
        strbuf_done(&b.out);
        loop_free(b.relay.loop);
    }
}

static void bodies_are_cut_or_dropped_and_uncounted(void **state)
{
    static const char bytes[HTTPD_BODY_DEFAULT];
    struct httpd_relay relay = {0};
    struct httpd_relay_body body = {0};
    struct http_exchange x = {0};
    (void)state;
    for (size_t i = 0; i < HTTPD_RELAY_BODY_MAX / sizeof(bytes) + 2; i++)
        httpd_relay_add_body(&relay, &body, &x, span_of(bytes, sizeof(bytes)));
    assert_int_equal(x.request.body.size, HTTPD_RELAY_BODY_MAX + 1);
    httpd_relay_end_body(&relay, &body);
    assert_false(body.is_dropped);
    assert_int_equal(atomic_cell_get(&relay.unfinished_size[false]), 0);

    atomic_cell_set(&relay.unfinished_size[false], HTTPD_RELAY_SIZE_MAX);
    for (size_t chunks = 1; chunks <= 3; chunks++) {
        http_msg_done(&x.request);
        body = (struct httpd_relay_body){0};
        for (size_t i = 0; i < chunks; i++)
            httpd_relay_add_body(&relay, &body, &x, span_of(bytes, sizeof(bytes)));
        assert_int_equal(x.request.body.size, chunks == 1 ? sizeof(bytes) : 0);
        httpd_relay_end_body(&relay, &body);
        assert_int_equal(body.is_dropped, chunks > 1);
        assert_int_equal(atomic_cell_get(&relay.unfinished_size[false]), HTTPD_RELAY_SIZE_MAX);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_request_is_answered_or_dropped_and_uncounted),
        cmocka_unit_test(bodies_are_cut_or_dropped_and_uncounted)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
