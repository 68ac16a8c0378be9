/* SPDX-License-Identifier: Apache-2.0 */
/* The web listener over loopback sockets: host metadata, the WebSocket upgrade and login, and
 * the errors that end a stream. */
#include "node/xmpp/web/c2s_web.h"

#include "tests/support/c2sworld.h"

#define FRAMING "xmlns='urn:ietf:params:xml:ns:xmpp-framing'"
#define OPEN    "<open " FRAMING " to='" IMWORLD_DOMAIN "' version='1.0'/>"
#define CLOSE   "<close " FRAMING "/>"
#define CLIENT  "xmlns='jabber:client'"
#define UPGRADE                                                                                \
    "GET " C2S_WEB_PATH " HTTP/1.1\r\nHost: d\r\nUpgrade: websocket\r\n"                       \
    "Connection: Upgrade\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Protocol: xmpp\r\n"     \
    "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n"

enum { FRAME_TEXT = 0x81, FRAME_PING = 0x89, FRAME_CLOSE = 0x88 };

/* ---- The WebSocket client ---------------------------------------------------------------- */

/* The mask is zeros, so the payload goes out as it is. */
static void web_send(struct caller *c, unsigned kind, struct span payload)
{
    CLEANUP(strbuf_done) struct strbuf frame = {0};
    assert_true(payload.size <= UINT16_MAX);
    strbuf_add_byte(&frame, (char)kind);
    if (payload.size < 126) {
        strbuf_add_byte(&frame, (char)(0x80U | payload.size));
    } else {
        strbuf_add_byte(&frame, (char)0xfe);
        strbuf_add_byte(&frame, (char)(payload.size >> 8));
        strbuf_add_byte(&frame, (char)(payload.size & 0xffU));
    }
    strbuf_add(&frame, SPAN("\0\0\0\0"));
    strbuf_add(&frame, payload);
    caller_send_bytes(c, strbuf_span(&frame));
}

static void web_say(struct caller *c, const char *message)
{
    web_send(c, FRAME_TEXT, span_text(message));
}

static void web_connect(struct caller *c)
{
    listener_kind = C2S_LISTENER_WEB;
    caller_connect(c);
    caller_secure(c);
}

static void web_begin(struct caller *c)
{
    web_connect(c);
    caller_send(c, UPGRADE);
    caller_wants(c, "HTTP/1.1 101 ");
    caller_wants(c, "s3pPLMBiTxaQ9kYGzzhZRbK+xOo=");
    caller_wants(c, "\r\n\r\n");
    web_say(c, OPEN);
    caller_wants(c, "<open " FRAMING);
    caller_wants(c, "<stream:features xmlns:stream='http://etherx.jabber.org/streams'>");
    caller_wants(c, "</stream:features>");
}

static void web_sign_in(struct caller *c)
{
    web_begin(c);
    web_say(c, "<auth " SASL " mechanism='PLAIN'>AGFsaWNlAHNlY3JldA==</auth>");
    caller_wants(c, "<success " SASL);
    web_say(c, OPEN);
    caller_wants(c, "<bind ");
    caller_wants(c, "</stream:features>");
    web_say(c, "<iq " CLIENT " type='set' id='b'>" BIND "</iq>");
    caller_wants(c, "<iq " CLIENT " type='result' id='b'>");
    caller_wants(c, "<jid>alice@" IMWORLD_DOMAIN "/x</jid>");
}

/* ---- Tests ---------------------------------------------------------------------------- */

static void a_complete_session(void **state)
{
    struct caller c;
    (void)state;
    web_sign_in(&c);
    web_say(&c, "<iq " CLIENT " type='get' id='p'>" PING "</iq>");
    caller_wants(&c, "<iq " CLIENT);
    caller_wants(&c, "id='p'");
    web_send(&c, FRAME_PING, SPAN("are you there"));
    caller_wants(&c, "\x8a\x0d"
                     "are you there");
    web_say(&c, "<enable xmlns='urn:xmpp:sm:3' resume='true'/>");
    caller_wants(&c, "<enabled xmlns='urn:xmpp:sm:3'");
    web_say(&c, "<presence " CLIENT "/>");
    web_say(&c, "<message " CLIENT " to='alice@" IMWORLD_DOMAIN "'><body>me</body></message>");
    caller_wants(&c, "<body>me</body>");
    web_say(&c, CLOSE);
    caller_wants(&c, CLOSE "\x88\x02\x03\xe8");
    caller_wants_end(&c);
    caller_leave(&c);
}

/* Uses memmem() because a frame header can contain a zero byte. */
static bool web_heard(const struct caller *c, const char *text)
{
    return memmem(c->in.data, c->in.size, text, strlen(text)) != NULL;
}

/* Browser scripts cannot do TLS channel binding, but some clients would try if it were
 * offered. */
static void channel_binding_is_not_offered(void **state)
{
    struct caller c;
    (void)state;
    web_begin(&c);
    assert_true(web_heard(&c, "<mechanism>SCRAM-SHA-256</mechanism>"));
    assert_false(web_heard(&c, "-PLUS") || web_heard(&c, "<channel-binding"));
    caller_leave(&c);
}

static const struct web_request {
    const char *name, *sent;
    const char *wanted[3];
} requests[] = {
    {"host-meta",
     "GET /.well-known/host-meta HTTP/1.1\r\nHost: d\r\n\r\n",
     {"HTTP/1.1 200 ", "access-control-allow-origin: *\r\n",
      "href='wss://one." IMWORLD_DOMAIN ":5443" C2S_WEB_PATH "'"}},
    {"host-meta as JSON",
     "GET /.well-known/host-meta.json HTTP/1.1\r\nHost: d\r\n\r\n",
     {"HTTP/1.1 200 ", "content-type: application/json\r\n",
      "\"href\": \"wss://one." IMWORLD_DOMAIN ":5443" C2S_WEB_PATH "\""}},
    {"CORS preflight",
     "OPTIONS /.well-known/host-meta HTTP/1.1\r\nHost: d\r\n\r\n",
     {"HTTP/1.1 204 ", "access-control-allow-origin: *\r\n"}},
    {"POST to host-meta",
     "POST /.well-known/host-meta HTTP/1.1\r\nHost: d\r\nContent-Length: 0\r\n\r\n",
     {"HTTP/1.1 405 "}},
    {"unknown path", "GET /../etc/passwd HTTP/1.1\r\nHost: d\r\n\r\n", {"HTTP/1.1 404 "}},
    {"GET without an upgrade",
     "GET " C2S_WEB_PATH " HTTP/1.1\r\nHost: d\r\n\r\n",
     {"HTTP/1.1 426 ", "sec-websocket-version: 13\r\n"}},
    {"not HTTP", "<stream:stream>\r\n\r\n", {"HTTP/1.1 400 "}},
};

static void http_requests_get_the_expected_response(void **state)
{
    struct caller c;
    (void)state;
    redirect = (struct redirect){
        .self = 1,
        .nodes = {{.id = 1, .name = "one", .address = "192.0.2.1", .port = 1, .tls_port = 2}},
        .count = 1};
    for (size_t i = 0; i < COUNT_OF(requests); i++) {
        print_message("%s\n", requests[i].name);
        web_connect(&c);
        caller_send(&c, requests[i].sent);
        for (size_t k = 0; k < 3 && requests[i].wanted[k]; k++)
            caller_wants(&c, requests[i].wanted[k]);
        caller_leave(&c);
    }
    web_connect(&c); /* several requests on one connection */
    caller_send(&c, requests[0].sent);
    caller_wants(&c, "</XRD>");
    caller_send(&c, requests[1].sent);
    caller_wants(&c, "]}");
    caller_leave(&c);
}

/* Each row ends the stream with an XMPP stream error and a WebSocket close code. */
static const struct web_fatal {
    const char *name;
    bool is_signed_in;
    unsigned kind;
    const char *sent;
    size_t filler; /* bytes of x that follow */
    const char *condition, *code;
} fatal[] = {
    {"a stanza before authentication", false, FRAME_TEXT, "<message " CLIENT "/>", 0,
     "not-authorized", "\x88\x02\x03\xe8"},
    {"oversized frame before authentication", false, FRAME_TEXT, "", SIGN_IN_MAX + 1,
     "policy-violation", "\x88\x02\x03\xf1"},
    {"oversized frame after authentication", true, FRAME_TEXT, "", STANZA_MAX + 1,
     "policy-violation", "\x88\x02\x03\xf1"},
    {"two elements", true, FRAME_TEXT, "<presence " CLIENT "/><presence " CLIENT "/>", 0,
     "bad-format", "\x88\x02\x03\xe8"},
    {"a document type", true, FRAME_TEXT, "<!DOCTYPE a [<!ENTITY b 'c'>]>", 0, "stream:error",
     "\x88\x02\x03\xe8"},
    {"a second <open/>", true, FRAME_TEXT, OPEN, 0, "policy-violation", "\x88\x02\x03\xe8"},
    {"binary data", true, 0x82, "<presence " CLIENT "/>", 0, "bad-format", "\x88\x02\x03\xeb"},
    {"bad UTF-8", true, FRAME_TEXT, "<a>\xff</a>", 0, "not-well-formed", "\x88\x02\x03\xef"},
};

static void invalid_input_causes_a_stream_error(void **state)
{
    (void)state;
    for (size_t i = 0; i < COUNT_OF(fatal); i++) {
        const struct web_fatal *f = &fatal[i];
        CLEANUP(strbuf_done) struct strbuf text = {0};
        struct caller c;
        print_message("%s\n", f->name);
        strbuf_add_text(&text, f->sent);
        for (size_t x = 0; x < f->filler; x++)
            strbuf_add_byte(&text, 'x');
        if (f->is_signed_in)
            web_sign_in(&c);
        else
            web_begin(&c);
        web_send(&c, f->kind, strbuf_span(&text));
        caller_wants(&c, f->condition);
        caller_wants(&c, CLOSE);
        caller_wants(&c, f->code);
        caller_wants_end(&c);
        caller_leave(&c);
    }
}

static void a_websocket_close_frame_ends_the_stream(void **state)
{
    struct caller c;
    (void)state;
    web_sign_in(&c);
    web_send(&c, FRAME_CLOSE, SPAN("\x03\xe9"));
    caller_wants(&c, "\x88\x02\x03\xe8");
    caller_wants_end(&c);
    assert_null(strstr(c.in.data, "<close "));
    caller_leave(&c);
}

static void slow_requests_time_out(void **state)
{
    struct c2s_limits hasty = limits;
    struct caller c;
    (void)state;
    hasty.sign_in_ms = 200;
    c2s_service_set_limits(service, &hasty);
    web_connect(&c);
    caller_send(&c, "GET / HTTP/1.1\r\nHost:");
    caller_wants_end(&c);
    caller_leave(&c);
    c2s_service_set_limits(service, &limits);
}

static void closing_the_service_sends_system_shutdown(void **state)
{
    struct caller c, other;
    (void)state;
    web_begin(&c);
    web_connect(&other); /* not upgraded yet */
    c2s_service_close(service, c2s_test_closed, NULL);
    caller_wants(&c, "<system-shutdown ");
    caller_wants_end(&c);
    caller_wants_end(&other);
    caller_drop(&c);
    caller_drop(&other);
    c2s_test_reopen();
}

/* All tests share one fixture, because setup takes longer than the tests. The last test closes
 * the service. */
int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_complete_session),
        cmocka_unit_test(channel_binding_is_not_offered),
        cmocka_unit_test(http_requests_get_the_expected_response),
        cmocka_unit_test(invalid_input_causes_a_stream_error),
        cmocka_unit_test(a_websocket_close_frame_ends_the_stream),
        cmocka_unit_test(slow_requests_time_out),
        cmocka_unit_test(closing_the_service_sends_system_shutdown),
    };
    return cmocka_run_group_tests(tests, c2s_setup, c2s_teardown);
}
