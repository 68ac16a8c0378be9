/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <arpa/inet.h>
#include <unistd.h>

#include "base/event/loop.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "cluster/services/http/httpd.h"

#define GET(path)   "GET " path " HTTP/1.1\r\nhost: x\r\n\r\n"
#define LAST(path)  "GET " path " HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\r\n"
#define POST(heads) "POST /echo HTTP/1.1\r\nhost: x\r\nconnection: close\r\n" heads "\r\n"

/* The server runs on a thread of its own; the test is a blocking client. */
struct bench {
    struct message close;
    struct loop *loop;
    struct httpd *server;
    struct wheel_timer timer;
    struct httpd_request *held;
    int signal[2]; /* a byte for each request that is held */
    bool was_answered_at_close;
};

static void echo(struct httpd_request *request)
{
    httpd_reply(request, 200, "text/plain",
                request->rest.size ? request->rest : strbuf_span(&request->message.body));
}

static void too_large(struct httpd_request *request)
{
    httpd_reply_text(request, 413, "the route's own words");
}

static void split_header(struct httpd_request *request)
{
    httpd_add_header(request, "location", SPAN("a\r\nset-cookie: b"));
    httpd_reply(request, 302, NULL, SPAN_NONE);
}

static void release(struct wheel_timer *timer, void *arg)
{
    struct bench *b = arg;
    (void)timer;
    httpd_reply_text(STEAL(b->held), 200, "later");
}

static void hold(struct httpd_request *request)
{
    struct bench *b = request->context;
    b->held = request;
    if (span_is(request->rest, "briefly"))
        wheel_set(loop_wheel(b->loop), &b->timer, 0);
    assert_int_equal(write(b->signal[1], "", 1), 1);
}

static const struct httpd_route routes[] = {
    {"POST", "/echo", echo, 8, .too_large = too_large},
    {.method = "GET", .path = "/say/*", .handle = echo},
    {.method = "GET", .path = "/hold/*", .handle = hold},
    {.method = "GET", .path = "/split", .handle = split_header},
    {0},
};

static void bench_start(struct bench *b, uint32_t request_ms, uint32_t idle_ms)
{
    *b = (struct bench){.timer = {.expired = release, .arg = b}};
    assert_int_equal(pipe(b->signal), 0);
    assert_int_equal(loop_new("httpd", 16, &b->loop), 0);
    const struct httpd_mount mount = {"test", routes, b};
    const struct httpd_config config = {.loop = b->loop,
                                        .address = "127.0.0.1",
                                        .mounts = &mount,
                                        .mount_count = 1,
                                        .connections_max = 100,
                                        .connections_per_address_max = 20,
                                        .request_ms = request_ms,
                                        .idle_ms = idle_ms};
    assert_int_equal(httpd_open(&config, &b->server), 0);
    assert_int_equal(loop_start(b->loop), 0);
}

static void bench_closed(void *arg)
{
    struct bench *b = arg;
    b->was_answered_at_close = b->held == NULL;
    loop_stop(b->loop);
}

static void bench_close(struct message *message, void *owner)
{
    struct bench *b = CONTAINER_OF(message, struct bench, close);
    (void)owner;
    if (b->held)
        loop_timer_after(b->loop, &b->timer, 50);
    httpd_close(b->server, bench_closed, b);
}

static void bench_stop(struct bench *b)
{
    b->close.deliver = bench_close;
    assert_int_equal(loop_post(b->loop, &b->close), 0);
    loop_join(b->loop);
    loop_free(b->loop);
    assert_true(b->was_answered_at_close);
    assert_int_equal(close(b->signal[0]) | close(b->signal[1]), 0);
}

static int bench_send(const struct bench *b, const char *text)
{
    const struct sockaddr_in to = {.sin_family = AF_INET,
                                   .sin_port = htons(httpd_port(b->server)),
                                   .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    const int fd = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(connect(fd, (const struct sockaddr *)&to, sizeof(to)), 0);
    assert_int_equal(send(fd, text, strlen(text), MSG_NOSIGNAL), strlen(text));
    return fd;
}

/* Reads until the server closes. The caller frees the text. */
static char *read_all(int fd)
{
    struct strbuf text = {0};
    char piece[1024];
    for (ssize_t size = 0; (size = read(fd, piece, sizeof(piece))) > 0;)
        strbuf_add(&text, span_of(piece, (size_t)size));
    assert_int_equal(close(fd), 0);
    return strbuf_steal(&text);
}

static void requests_get_their_replies(void **state)
{
    static const struct {
        const char *request, *wanted[3]; /* in this order */
    } rows[] = {
        {LAST("/say/hello?x"), {"200 OK", "content-length: 5", "\r\n\r\nhello"}},
        {LAST("/nothing"), {"404"}},
        {LAST("/echo"), {"405", "allow: POST"}},
        {LAST("/split"), {"500", "invalid header"}},
        {GET("/hold/briefly") GET("/say/2nd") LAST("/say/3rd"), {"later", "2nd", "3rd"}},
        {POST("transfer-encoding: chunked\r\n") "2\r\nab\r\n1\r\nc\r\n0\r\n\r\n",
         {"200", "\nabc"}},
        {POST("expect: 100-continue\r\ncontent-length: 2\r\n") "ab",
         {"100 Continue", "200", "\nab"}},
        {POST("content-length: 9\r\n") "123456789", {"413", "own words"}},
        {POST("transfer-encoding: chunked\r\n") "9\r\n123456789\r\n0\r\n\r\n",
         {"413", "own words"}},
        {POST("content-length: 99999999999\r\n"), {"413", "own words"}},
        {"GET / HTTP/1.1\r\n\r\n", {"400"}},
    };
    struct bench b;
    (void)state;
    bench_start(&b, 600000, 600000);
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        CLEANUP(mem_release) char *text = read_all(bench_send(&b, rows[i].request));
        const char *at = text;
        for (size_t k = 0; at && k < 3 && rows[i].wanted[k]; k++)
            at = strstr(at, rows[i].wanted[k]);
        if (!at)
            fail_msg("row %zu: %s", i, text);
    }
    bench_stop(&b);
}

static void slow_and_idle_clients_are_closed(void **state)
{
    struct bench b;
    (void)state;
    bench_start(&b, 50, 600000);
    CLEANUP(mem_release)
    char *slow = read_all(bench_send(&b, POST("content-length: 5\r\n") "12"));
    assert_string_equal(slow, "");
    bench_stop(&b);
    bench_start(&b, 600000, 50);
    CLEANUP(mem_release) char *idle = read_all(bench_send(&b, GET("/say/once")));
    assert_non_null(strstr(idle, "once"));
    bench_stop(&b);
}

static void one_address_is_limited(void **state)
{
    struct bench b;
    int open[20];
    (void)state;
    bench_start(&b, 600000, 600000);
    for (size_t i = 0; i < COUNT_OF(open); i++)
        open[i] = bench_send(&b, "");
    CLEANUP(mem_release) char *refused = read_all(bench_send(&b, ""));
    assert_string_equal(refused, "");
    bench_stop(&b);
    for (size_t i = 0; i < COUNT_OF(open); i++)
        assert_int_equal(close(open[i]), 0);
}

static void a_request_outlives_its_client(void **state)
{
    struct bench b;
    char byte = 0;
    (void)state;
    bench_start(&b, 600000, 600000);
    const int fd = bench_send(&b, GET("/hold/"));
    assert_int_equal(read(b.signal[0], &byte, 1), 1);
    assert_int_equal(close(fd), 0);
    bench_stop(&b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(requests_get_their_replies),
        cmocka_unit_test(slow_and_idle_clients_are_closed),
        cmocka_unit_test(one_address_is_limited),
        cmocka_unit_test(a_request_outlives_its_client),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
