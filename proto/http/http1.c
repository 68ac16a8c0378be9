/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/http/http1.h"

#include <llhttp.h>
#include <stdio.h>

#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"

enum {
    LEADING_LINES_MAX = 4,    /* empty lines before a request (RFC 9112, 2.2) */
    INPUT_SLACK = 64 * 1024,  /* pipelined behind a request that is being served */
    OVERHEAD_MAX = 16 * 1024, /* allowed chunk sizes, extensions and trailers ... */
    DISCARD_MAX = 32 << 20,   /* bytes; see http1_discard_body() */
    OVERHEAD_FACTOR = 8       /* ... plus this times the body, so one-byte chunks pass */
};

enum http1_phase { PHASE_HEAD, PHASE_BODY, PHASE_SERVING, PHASE_DONE, PHASE_SWITCHED };

struct http1 {
    struct http_exchange exchange;
    struct http_msg_events events;
    size_t body_max;
    llhttp_t parser;
    llhttp_settings_t settings;
    enum http1_phase phase;
    int leading_lines; /* empty lines since the last request */
    int refusal;       /* HTTP error status set by a callback, or 0 */
    bool is_head_done, is_complete, is_keep_alive, is_receiving, is_continue_due;
    bool is_cancellable;
    bool is_too_big;  /* the body is too large to buffer */
    bool is_taken;    /* the handler streams the body */
    size_t body_size; /* body bytes so far */
    size_t unread;    /* bytes to discard before the connection closes */
    struct strbuf in, out;
    size_t body_wire_size; /* bytes of the body phase, framing included */
    struct strbuf target, name, value;
    bool is_value; /* value, not name, was appended to last */
    int answer_status;
    bool is_streamed; /* the response head is sent, with the handler's length */
    bool is_chunked;  /* the same with chunked encoding instead of a length */
    struct strbuf answer_head, answer_body;
};

static struct http1 *http1_of(struct http_exchange *x)
{
    return CONTAINER_OF(x, struct http1, exchange);
}

/* ---- llhttp callbacks -------------------------------------------------------------------- */

static int http1_flush_field(struct http1 *h)
{
    int rc = 0;
    if (h->name.size > 0)
        rc = http_msg_add(&h->exchange.request, strbuf_span(&h->name), strbuf_span(&h->value));
    strbuf_clear(&h->name);
    strbuf_clear(&h->value);
    h->is_value = false;
    return rc;
}

static int http1_on_url(llhttp_t *parser, const char *at, size_t size)
{
    struct http1 *h = parser->data;
    strbuf_add(&h->target, span_of(at, size));
    return 0;
}

static int http1_on_field(llhttp_t *parser, const char *at, size_t size)
{
    struct http1 *h = parser->data;
    if (h->is_head_done)
        return 0; /* a trailer: dropped */
    if (h->is_value && http1_flush_field(h) < 0) {
        h->refusal = 431;
        return -1;
    }
    strbuf_add(&h->name, span_of(at, size));
    return 0;
}

static int http1_on_value(llhttp_t *parser, const char *at, size_t size)
{
    struct http1 *h = parser->data;
    if (h->is_head_done)
        return 0;
    h->is_value = true;
    strbuf_add(&h->value, span_of(at, size));
    return 0;
}

/* The methods that may be served; llhttp also accepts those of RTSP and ICE. */
static const char *http1_method(const llhttp_t *parser)
{
    switch (parser->method) {
    case HTTP_GET:
        return "GET";
    case HTTP_HEAD:
        return "HEAD";
    case HTTP_POST:
        return "POST";
    case HTTP_PUT:
        return "PUT";
    case HTTP_DELETE:
        return "DELETE";
    case HTTP_PATCH:
        return "PATCH";
    case HTTP_OPTIONS:
        return "OPTIONS";
    case HTTP_TRACE: /* so that a route can refuse it with 405 */
        return "TRACE";
    default:
        return NULL;
    }
}

/* Rejects requests that llhttp accepts but this server does not. Returns an HTTP status, or
 * 0. */
static int http1_judge(struct http1 *h, const llhttp_t *parser)
{
    struct http_msg *m = &h->exchange.request;
    if (parser->http_major != 1 || parser->http_minor > 1)
        return 505;
    const char *method = http1_method(parser);
    if (!method)
        return 501;
    m->method = span_text(method);
    if (http_msg_set_target(m, strbuf_span(&h->target)) < 0)
        return 400;
    if (http_msg_count(m, "host") > 1 ||
        (parser->http_minor == 1 && !http_msg_count(m, "host")))
        return 400; /* RFC 9112, 3.2 */
    m->authority = http_msg_find(m, "host");

    const size_t codings = http_msg_count(m, "transfer-encoding");
    if (codings > 1 || (codings && parser->http_minor == 0))
        return 400;
    const struct span coding = http_msg_find(m, "transfer-encoding");
    if (codings && (coding.size != 7 || strncasecmp(coding.ptr, "chunked", 7) != 0))
        return 501;
    if (http_msg_count(m, "content-length") > 1)
        return 400;
    h->is_too_big = !codings && parser->content_length > h->body_max;
    return 0;
}

static int http1_on_head(llhttp_t *parser)
{
    struct http1 *h = parser->data;
    if (http1_flush_field(h) < 0)
        h->refusal = 431;
    else
        h->refusal = http1_judge(h, parser);
    if (h->refusal)
        return -1;
    h->is_head_done = true;
    h->exchange.version = 10 + parser->http_minor;
    h->is_continue_due = parser->http_minor == 1 &&
                         span_is(http_msg_find(&h->exchange.request, "expect"), "100-continue");
    return 0;
}

static int http1_on_body(llhttp_t *parser, const char *at, size_t size)
{
    struct http1 *h = parser->data;
    h->body_size += size;
    if (h->is_taken) {
        if (h->phase == PHASE_BODY) /* otherwise already answered */
            h->events.received(&h->exchange, span_of(at, size), h->events.arg);
        return 0;
    }
    if (size > h->body_max - h->exchange.request.body.size) {
        h->refusal = 413;
        return -1;
    }
    http_msg_add_body(&h->exchange.request, span_of(at, size));
    return 0;
}

static int http1_on_complete(llhttp_t *parser)
{
    struct http1 *h = parser->data;
    h->is_complete = true;
    h->unread = 0;
    h->is_keep_alive = llhttp_should_keep_alive(parser);
    return HPE_PAUSED;
}

/* ---- Responses --------------------------------------------------------------------------- */

static void http1_next(struct http1 *h);

/* RFC 9110, 8.6: with 1xx, 204 and 304, Content-Length is forbidden or has another meaning. */
static bool http1_has_length(int status)
{
    return status >= 200 && status != 204 && status != 304;
}

/* Writes the response head, with Content-Length unless length is empty. */
static void http1_write_head(struct http1 *h, struct span length)
{
    strbuf_printf(&h->out, "HTTP/1.1 %d %s\r\n", h->answer_status,
                  http_msg_reason(h->answer_status));
    strbuf_add(&h->out, strbuf_span(&h->answer_head));
    if (length.size)
        strbuf_printf(&h->out, "content-length: %.*s\r\n", SPAN_ARG(length));
    if (!h->is_keep_alive && h->answer_status != 101)
        strbuf_add(&h->out, SPAN("connection: close\r\n"));
    strbuf_add(&h->out, SPAN("\r\n"));
}

static void http1_add_field(struct http1 *h, struct http_msg_field field)
{
    strbuf_add(&h->answer_head, field.name);
    strbuf_add(&h->answer_head, SPAN(": "));
    strbuf_add(&h->answer_head, field.value);
    strbuf_add(&h->answer_head, SPAN("\r\n"));
}

static void http1_head(struct http_exchange *x, int status, const struct http_msg_field *fields,
                       size_t count)
{
    struct http1 *h = http1_of(x);
    struct span length = SPAN_NONE;
    char hsts[HTTP_MSG_HSTS_SIZE];
    if (h->events.answered)
        h->events.answered(x, status, h->events.arg);
    h->answer_status = status;
    h->is_chunked = false;
    for (size_t i = 0; i < count; i++) {
        if (span_is(fields[i].name, "content-length")) {
            length = fields[i].value;
            continue;
        }
        h->is_chunked = h->is_chunked || span_is(fields[i].name, "transfer-encoding");
        http1_add_field(h, fields[i]);
    }
    if (h->events.hsts_s)
        http1_add_field(h, http_msg_hsts(h->events.hsts_s, hsts));
    h->is_streamed = length.size > 0 || h->is_chunked;
    if (h->is_streamed)
        http1_write_head(h, length);
}

static void http1_body(struct http_exchange *x, struct span bytes)
{
    struct http1 *h = http1_of(x);
    if (!h->is_streamed) {
        strbuf_add(&h->answer_body, bytes);
    } else if (h->is_chunked && bytes.size) {
        strbuf_printf(&h->out, "%zx\r\n", bytes.size);
        strbuf_add(&h->out, bytes);
        strbuf_add(&h->out, SPAN("\r\n"));
        if (!h->is_receiving)
            h->events.wrote(h->events.arg);
    } else if (!span_is(x->request.method, "HEAD")) {
        strbuf_add(&h->out, bytes);
    }
}

/* Writes the rest of the response and returns the next phase. */
static enum http1_phase http1_write_answer(struct http1 *h)
{
    char length[24] = "";
    if (!h->is_streamed && http1_has_length(h->answer_status))
        (void)snprintf(length, sizeof(length), "%zu", h->answer_body.size);
    if (!h->is_streamed)
        http1_write_head(h, span_text(length));
    if (length[0] && !span_is(h->exchange.request.method, "HEAD"))
        strbuf_add(&h->out, strbuf_span(&h->answer_body));
    if (h->is_chunked)
        strbuf_add(&h->out, SPAN("0\r\n\r\n"));
    if (h->answer_status == 101)
        return PHASE_SWITCHED;
    return h->is_keep_alive ? PHASE_HEAD : PHASE_DONE;
}

static void http1_end(struct http_exchange *x, const struct http_msg_field *trailers,
                      size_t count)
{
    struct http1 *h = http1_of(x);
    (void)trailers;
    (void)count;
    h->phase = http1_write_answer(h);
    h->is_cancellable = false;
    http_msg_done(&x->request);
    if (h->is_receiving)
        return; /* the loop in http1_receive() continues */
    if (h->phase == PHASE_HEAD)
        http1_next(h);
    h->events.wrote(h->events.arg);
}

static void http1_reset(struct http_exchange *x)
{
    struct http1 *h = http1_of(x);
    h->is_cancellable = false;
    h->phase = PHASE_DONE;
    if (!h->is_receiving)
        h->events.wrote(h->events.arg);
}

static size_t http1_queued(struct http_exchange *x)
{
    return http1_of(x)->out.size;
}

static const struct http_exchange_ops http1_ops = {.head = http1_head,
                                                   .body = http1_body,
                                                   .end = http1_end,
                                                   .reset = http1_reset,
                                                   .queued = http1_queued};

/* Responds with an error status and ends the connection. */
static int http1_refuse(struct http1 *h, int status)
{
    strbuf_printf(&h->out, "HTTP/1.1 %d %s\r\ncontent-length: 0\r\nconnection: close\r\n\r\n",
                  status, http_msg_reason(status));
    h->phase = PHASE_DONE;
    return status == 413 || status == 431 ? ERR_TOO_BIG : ERR_PROTOCOL;
}

/* ---- Reading -------------------------------------------------------------------------- */

/* Validates the request head through its empty line, without relying on llhttp. Returns its
 * size, 0 if more bytes are needed, or a negative HTTP status. */
static int http1_scan(struct span in)
{
    size_t line = 0, lines = 0;
    for (size_t i = 0; i < in.size; i++) {
        const char c = in.ptr[i];
        if (i >= HTTP_MSG_HEAD_MAX)
            return -431;
        if (c == '\0' || (c == '\n' && (i == 0 || in.ptr[i - 1] != '\r')))
            return -400;
        if (i > 0 && in.ptr[i - 1] == '\r' && c != '\n')
            return -400;
        if (i == line && (c == ' ' || c == '\t' || c == ':'))
            return -400;
        if (c != '\n')
            continue;
        if (i - line == 1)
            return (int)i + 1;
        if (++lines > HTTP_MSG_FIELDS_MAX + 1)
            return -431;
        line = i + 1;
    }
    return 0;
}

static void http1_begin(struct http1 *h)
{
    llhttp_init(&h->parser, HTTP_REQUEST, &h->settings);
    h->parser.data = h;
    h->is_head_done = h->is_complete = h->is_continue_due = h->is_value = false;
    h->is_keep_alive = h->is_streamed = h->is_taken = h->is_too_big = false;
    h->body_wire_size = h->body_size = h->unread = 0;
    strbuf_clear(&h->target);
    strbuf_clear(&h->name);
    strbuf_clear(&h->value);
    strbuf_clear(&h->answer_head);
    strbuf_clear(&h->answer_body);
    http_msg_done(&h->exchange.request);
    h->exchange.user = NULL;
    h->exchange.is_head_sent = false;
    h->refusal = 0;
    h->leading_lines = 0;
}

/* Feeds llhttp. Returns bytes used, or a negative HTTP status. */
static long http1_feed(struct http1 *h, struct span bytes)
{
    const llhttp_errno_t rc = llhttp_execute(&h->parser, bytes.ptr, bytes.size);
    if (h->refusal)
        return -h->refusal;
    if (rc == HPE_OK)
        return (long)bytes.size;
    if (h->is_complete && (rc == HPE_PAUSED || rc == HPE_PAUSED_UPGRADE))
        return llhttp_get_error_pos(&h->parser) - bytes.ptr;
    return -400;
}

/* Reads a request head if it is complete. Returns 1 to continue, 0 if more bytes are needed, or
 * an error. */
static int http1_read_head(struct http1 *h)
{
    while (h->in.size >= 2 && memcmp(h->in.data, "\r\n", 2) == 0) {
        if (h->leading_lines++ == LEADING_LINES_MAX)
            return http1_refuse(h, 400);
        strbuf_consume(&h->in, 2);
    }
    if (h->in.size == 0 || (h->in.size == 1 && h->in.data[0] == '\r'))
        return 0;
    const int size = http1_scan(strbuf_span(&h->in));
    if (size < 0)
        return http1_refuse(h, -size);
    if (size == 0)
        return 0;

    http1_begin(h);
    const long used = http1_feed(h, span_of(h->in.data, (size_t)size));
    if (used < 0)
        return http1_refuse(h, (int)-used);
    if (!h->is_head_done)
        return http1_refuse(h, 400);
    strbuf_consume(&h->in, (size_t)size);
    h->phase = PHASE_BODY;
    if (!h->is_complete && h->events.opened) {
        h->is_cancellable = true;
        h->is_taken = h->events.opened(&h->exchange, h->events.arg);
        if (h->phase != PHASE_BODY)
            return 1; /* already answered; the body is not needed */
        h->is_cancellable = h->is_taken;
    }
    if (h->is_too_big && !h->is_taken)
        return http1_refuse(h, 413);
    if (h->is_continue_due && !h->is_complete)
        strbuf_add(&h->out, SPAN("HTTP/1.1 100 Continue\r\n\r\n"));
    return 1;
}

static int http1_read_body(struct http1 *h)
{
    if (!h->is_complete) {
        if (h->in.size == 0)
            return 0;
        const long used = http1_feed(h, strbuf_span(&h->in));
        if (used < 0)
            return http1_refuse(h, (int)-used);
        strbuf_consume(&h->in, (size_t)used);
        h->body_wire_size += (size_t)used;
        if (h->body_wire_size > OVERHEAD_MAX + (OVERHEAD_FACTOR + 1) * h->body_size)
            return http1_refuse(h, 400);
        if (!h->is_complete)
            return 0;
    }
    h->phase = PHASE_SERVING;
    h->is_cancellable = true;
    if (h->is_taken)
        h->events.received(&h->exchange, SPAN_NONE, h->events.arg);
    else
        h->events.requested(&h->exchange, h->events.arg);
    return 1;
}

/* Parses the buffered input, serving one request at a time. */
static int http1_read(struct http1 *h)
{
    h->is_receiving = true;
    int rc = 1;
    while (rc > 0 && (h->phase == PHASE_HEAD || h->phase == PHASE_BODY))
        rc = h->phase == PHASE_HEAD ? http1_read_head(h) : http1_read_body(h);
    h->is_receiving = false;
    return rc < 0 ? rc : 0;
}

static void http1_next(struct http1 *h)
{
    (void)http1_read(h); /* an error leaves its response and PHASE_DONE */
}

struct http1 *http1_new(size_t body_max, const struct http_msg_events *events)
{
    struct http1 *h = mem_zeroed(1, sizeof(*h));
    h->body_max = body_max;
    h->events = *events;
    h->exchange.ops = &http1_ops;
    llhttp_settings_init(&h->settings);
    h->settings.on_url = http1_on_url;
    h->settings.on_header_field = http1_on_field;
    h->settings.on_header_value = http1_on_value;
    h->settings.on_headers_complete = http1_on_head;
    h->settings.on_body = http1_on_body;
    h->settings.on_message_complete = http1_on_complete;
    return h;
}

void http1_free(struct http1 *h)
{
    if (!h)
        return;
    if (h->is_cancellable)
        h->events.cancelled(&h->exchange, h->events.arg);
    http_msg_done(&h->exchange.request);
    strbuf_done(&h->in);
    strbuf_done(&h->out);
    strbuf_done(&h->target);
    strbuf_done(&h->name);
    strbuf_done(&h->value);
    strbuf_done(&h->answer_head);
    strbuf_done(&h->answer_body);
    free(h);
}

int http1_receive(struct http1 *h, struct span bytes)
{
    h->unread -= MIN(h->unread, bytes.size);
    if (h->phase == PHASE_DONE)
        return 0; /* discard input after the last response */
    if (h->in.size + bytes.size > HTTP_MSG_HEAD_MAX + h->body_max + INPUT_SLACK)
        return ERR_TOO_BIG;
    strbuf_add(&h->in, bytes);
    return http1_read(h);
}

void http1_discard_body(struct http1 *h)
{
    /* llhttp counts content_length down. */
    const uint64_t rest = h->parser.flags & F_CHUNKED ? DISCARD_MAX : h->parser.content_length;

    if (!h->is_complete && rest <= DISCARD_MAX)
        h->unread = rest - MIN(rest, h->in.size);
}

bool http1_is_discarding(const struct http1 *h)
{
    return h->unread > 0;
}

void http1_set_body_max(struct http1 *h, size_t body_max)
{
    const size_t size = http1_body_size(h);
    h->body_max = MAX(body_max, size);
}

size_t http1_body_size(const struct http1 *h)
{
    return h->exchange.request.body.size;
}

void http1_fetch(struct http1 *h, struct strbuf *out)
{
    strbuf_add(out, strbuf_span(&h->out));
    strbuf_clear(&h->out);
}

bool http1_is_done(const struct http1 *h)
{
    return h->phase == PHASE_DONE && h->unread == 0;
}

struct span http1_rest(const struct http1 *h)
{
    return h->phase == PHASE_SWITCHED ? strbuf_span(&h->in) : SPAN_NONE;
}

bool http1_is_busy(const struct http1 *h)
{
    return h->phase == PHASE_SERVING;
}
