/* SPDX-License-Identifier: Apache-2.0 */
/* Frames of a WebSocket: what is taken, what is refused and how, wherever the bytes are cut. */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "proto/http/websocket.h"

#define TEXT(literal) literal, sizeof(literal) - 1

enum { MESSAGE_MAX = 300 };

/* The masked form of a frame whose payload is all 'a' would be hard to read, so the table has
 * plain payloads, and frame_add() masks them. */
static void frame_add(struct strbuf *out, const char *head, size_t head_size,
                      struct span payload)
{
    static const char mask[4] = {1, 2, 3, 4};
    strbuf_add(out, span_of(head, head_size));
    strbuf_add(out, span_of(mask, 4));
    for (size_t i = 0; i < payload.size; i++)
        strbuf_add_byte(out, (char)(payload.ptr[i] ^ mask[i % 4]));
}

/* What came out, as text: "text(hi) ping(x) failed(1002)". */
static void log_event(struct strbuf *log, const struct websocket_event *e)
{
    static const char *const names[] = {"text", "ping", "pong", "close", "failed"};
    strbuf_printf(log, "%s%s(", log->size ? " " : "", names[e->kind]);
    if (e->kind == WEBSOCKET_CLOSE || e->kind == WEBSOCKET_FAILED)
        strbuf_printf(log, "%d", (int)e->code);
    else if (e->payload.size > 20)
        strbuf_printf(log, "%zu bytes", e->payload.size);
    else
        strbuf_add(log, e->payload);
    strbuf_add_byte(log, ')');
}

static void read_all(struct span in, size_t step, struct strbuf *log)
{
    struct websocket w = {.message_max = MESSAGE_MAX};
    struct websocket_event e;
    for (size_t at = 0; at < in.size; at += step) {
        websocket_feed(&w, span_first(span_from(in, at), step));
        while (websocket_next(&w, &e) == 1)
            log_event(log, &e);
    }
    assert_true(w.input.size <= step + 14 + WEBSOCKET_CONTROL_MAX);
    websocket_done(&w);
}

static void check(const char *name, const struct strbuf *in, const char *wanted)
{
    static const size_t steps[] = {1, 2, 7, 1 << 20};
    for (size_t i = 0; i < 4; i++) {
        CLEANUP(strbuf_done) struct strbuf log = {0};
        read_all(strbuf_span(in), steps[i], &log);
        if (!span_is(strbuf_span(&log), wanted))
            fail_msg("%s, %zu bytes at a time: %s", name, steps[i], log.data ? log.data : "");
    }
}

/* Up to three frames: head and plain payload each. */
static const struct frames_case {
    const char *name;
    struct {
        const char *head;
        size_t head_size;
        const char *payload;
    } frames[3];
    const char *wanted;
} frames_cases[] = {
    {"one message", {{TEXT("\x81\x82"), "hi"}}, "text(hi)"},
    {"an empty one", {{TEXT("\x81\x80"), ""}}, "text()"},
    {"two", {{TEXT("\x81\x82"), "hi"}, {TEXT("\x81\x83"), "you"}}, "text(hi) text(you)"},
    {"in pieces", {{TEXT("\x01\x82"), "hi"}, {TEXT("\x80\x82"), "gh"}}, "text(high)"},
    {"a ping between the pieces",
     {{TEXT("\x01\x82"), "hi"}, {TEXT("\x89\x81"), "x"}, {TEXT("\x80\x82"), "gh"}},
     "ping(x) text(high)"},
    {"a pong", {{TEXT("\x8a\x80"), ""}}, "pong()"},
    {"a character cut by the pieces",
     {{TEXT("\x01\x81"), "\xc3"}, {TEXT("\x80\x81"), "\xa4"}},
     "text(\xc3\xa4)"},
    {"half a character", {{TEXT("\x81\x81"), "\xc3"}}, "failed(1007)"},
    {"an end", {{TEXT("\x88\x82"), "\x03\xe9"}, {TEXT("\x81\x82"), "hi"}}, "close(1000)"},
    {"an end without a code", {{TEXT("\x88\x80"), ""}}, "close(1000)"},
    {"an end with half a code", {{TEXT("\x88\x81"), "\x03"}}, "close(1002)"},
    {"an end in bad words", {{TEXT("\x88\x83"), "\x03\xe9\xff"}}, "close(1002)"},
    {"binary data", {{TEXT("\x82\x82"), "hi"}}, "failed(1003)"},
    {"no mask", {{TEXT("\x81\x02"), "hi"}}, "failed(1002)"},
    {"compressed", {{TEXT("\xc1\x82"), "hi"}}, "failed(1002)"},
    {"an opcode of tomorrow", {{TEXT("\x83\x82"), "hi"}}, "failed(1002)"},
    {"a control frame of tomorrow", {{TEXT("\x8b\x80"), ""}}, "failed(1002)"},
    {"a ping in pieces", {{TEXT("\x09\x81"), "x"}}, "failed(1002)"},
    {"a ping that is too long", {{TEXT("\x89\xfe\0\x7e"), ""}}, "failed(1002)"},
    {"a piece of nothing", {{TEXT("\x80\x82"), "hi"}}, "failed(1002)"},
    {"a message inside another",
     {{TEXT("\x01\x82"), "hi"}, {TEXT("\x81\x82"), "gh"}},
     "failed(1002)"},
    {"a long form of a short length", {{TEXT("\x81\xfe\0\x02"), "hi"}}, "failed(1002)"},
    {"the longest form of it", {{TEXT("\x81\xff\0\0\0\0\0\0\1\1"), "hi"}}, "failed(1002)"},
    {"2^63 bytes", {{TEXT("\x81\xff\x80\0\0\0\0\0\0\0"), ""}}, "failed(1009)"},
    {"one byte too many", {{TEXT("\x81\xfe\x01\x2d"), ""}}, "failed(1009)"},
};

static void frames(void **state)
{
    (void)state;
    for (size_t i = 0; i < COUNT_OF(frames_cases); i++) {
        const struct frames_case *c = &frames_cases[i];
        CLEANUP(strbuf_done) struct strbuf in = {0};
        for (size_t k = 0; k < 3 && c->frames[k].head; k++)
            frame_add(&in, c->frames[k].head, c->frames[k].head_size,
                      span_text(c->frames[k].payload));
        check(c->name, &in, c->wanted);
    }
}

/* As long as it may be, at once and in pieces; and one byte more in pieces. */
static void the_longest_message(void **state)
{
    char bytes[MESSAGE_MAX];
    (void)state;
    memset(bytes, 'a', sizeof(bytes));
    CLEANUP(strbuf_done) struct strbuf whole = {0}, pieces = {0}, more = {0};
    frame_add(&whole, TEXT("\x81\xfe\x01\x2c"), span_of(bytes, MESSAGE_MAX));
    check("whole", &whole, "text(300 bytes)");
    frame_add(&pieces, TEXT("\x01\xfe\0\xc8"), span_of(bytes, 200));
    strbuf_add(&more, strbuf_span(&pieces));
    frame_add(&pieces, TEXT("\x80\xe4"), span_of(bytes, 100));
    check("pieces", &pieces, "text(300 bytes)");
    frame_add(&more, TEXT("\x80\xe5"), span_of(bytes, 101));
    check("more", &more, "failed(1009)");
}

/* Who does not ask for the next message gets none, and nothing is lost. */
static void one_at_a_time(void **state)
{
    struct websocket w = {.message_max = MESSAGE_MAX};
    struct websocket_event e;
    CLEANUP(strbuf_done) struct strbuf in = {0};
    (void)state;
    frame_add(&in, TEXT("\x81\x81"), SPAN("a"));
    frame_add(&in, TEXT("\x81\x81"), SPAN("b"));
    websocket_feed(&w, strbuf_span(&in));
    assert_int_equal(websocket_next(&w, &e), 1);
    websocket_feed(&w, strbuf_span(&in));
    assert_true(span_is(e.payload, "a"));
    for (const char *wanted = "bab"; *wanted; wanted++) {
        assert_int_equal(websocket_next(&w, &e), 1);
        assert_true(e.payload.size == 1 && e.payload.ptr[0] == *wanted);
    }
    assert_int_equal(websocket_next(&w, &e), 0);
    assert_null(w.input.data); /* an idle one holds nothing */
    assert_null(w.message.data);
    websocket_done(&w);
}

static void what_is_written(void **state)
{
    static const struct {
        size_t size;
        const char *head;
        size_t head_size;
    } sizes[] = {{0, TEXT("\x81\0")},
                 {125, TEXT("\x81\x7d")},
                 {126, TEXT("\x81\x7e\0\x7e")},
                 {65535, TEXT("\x81\x7e\xff\xff")},
                 {65536, TEXT("\x81\x7f\0\0\0\0\0\1\0\0")}};
    static char bytes[65536];
    (void)state;
    for (size_t i = 0; i < COUNT_OF(sizes); i++) {
        CLEANUP(strbuf_done) struct strbuf out = {0};
        websocket_text(&out, span_of(bytes, sizes[i].size));
        assert_int_equal(out.size, sizes[i].head_size + sizes[i].size);
        assert_memory_equal(out.data, sizes[i].head, sizes[i].head_size);
    }
    CLEANUP(strbuf_done) struct strbuf out = {0};
    websocket_pong(&out, SPAN("x"));
    websocket_close(&out, WEBSOCKET_GOING_AWAY);
    assert_true(span_equal(strbuf_span(&out), SPAN("\x8a\1x\x88\2\x03\xe9")));
}

/* The key and its answer are those of RFC 6455, 1.3. */
#define KEY "sec-websocket-key", "dGhlIHNhbXBsZSBub25jZQ=="

static const struct handshake_case {
    const char *name, *method;
    const char *fields[12]; /* name, value, ... */
    int wanted;
} handshakes[] = {
    {"a browser's",
     "GET",
     {"upgrade", "websocket", "connection", "keep-alive, Upgrade", "sec-websocket-version",
      "13", "sec-websocket-protocol", "chat, xmpp", KEY},
     0},
    {"a list over two lines",
     "GET",
     {"upgrade", "WebSocket", "connection", "Upgrade", "sec-websocket-version", "13",
      "sec-websocket-protocol", "chat", "sec-websocket-protocol", "xmpp", KEY},
     0},
    {"posted", "POST", {"upgrade", "websocket"}, 405},
    {"an ordinary request", "GET", {"accept", "*/*"}, 426},
    {"not of the connection",
     "GET",
     {"upgrade", "websocket", "sec-websocket-version", "13", KEY},
     426},
    {"an old version",
     "GET",
     {"upgrade", "websocket", "connection", "Upgrade", "sec-websocket-version", "8", KEY},
     426},
    {"another protocol",
     "GET",
     {"upgrade", "websocket", "connection", "Upgrade", "sec-websocket-version", "13",
      "sec-websocket-protocol", "xmppx", KEY},
     400},
    {"no protocol",
     "GET",
     {"upgrade", "websocket", "connection", "Upgrade", "sec-websocket-version", "13", KEY},
     400},
    {"no key",
     "GET",
     {"upgrade", "websocket", "connection", "Upgrade", "sec-websocket-version", "13",
      "sec-websocket-protocol", "xmpp"},
     400},
    {"a short key",
     "GET",
     {"upgrade", "websocket", "connection", "Upgrade", "sec-websocket-version", "13",
      "sec-websocket-protocol", "xmpp", "sec-websocket-key", "AAAA"},
     400},
};

static void opening_handshake(void **state)
{
    (void)state;
    for (size_t i = 0; i < COUNT_OF(handshakes); i++) {
        const struct handshake_case *c = &handshakes[i];
        CLEANUP(http_msg_done) struct http_msg m = {.method = span_text(c->method)};
        CLEANUP(strbuf_done) struct strbuf accept = {0};
        for (size_t k = 0; k + 1 < COUNT_OF(c->fields) && c->fields[k]; k += 2)
            assert_int_equal(
                http_msg_add(&m, span_text(c->fields[k]), span_text(c->fields[k + 1])), 0);
        const int status = websocket_handshake(&m, "xmpp", &accept);
        if (status != c->wanted ||
            (status == 0 && !span_is(strbuf_span(&accept), "s3pPLMBiTxaQ9kYGzzhZRbK+xOo=")))
            fail_msg("%s: %d %s", c->name, status, accept.data ? accept.data : "");
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(frames),
        cmocka_unit_test(the_longest_message),
        cmocka_unit_test(one_at_a_time),
        cmocka_unit_test(what_is_written),
        cmocka_unit_test(opening_handshake),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
