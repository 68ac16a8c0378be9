/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/http/h2_session.h"

#include <assert.h>
#include <nghttp2/nghttp2.h>
#include <stdio.h>

#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/list.h"
#include "base/util/mem.h"
#include "proto/http/h2_transfer.h"

struct h2_session {
    nghttp2_session *session;
    struct http_msg_events events;
    size_t body_max;
    size_t bodies_size; /* of all open requests */
    size_t stream_count;
    LIST_HEAD(, h2_stream) streams;
    bool is_busy; /* inside nghttp2 or fetching: suppress wrote() */
};

struct h2_stream {
    struct http_exchange exchange;
    struct h2_session *session;
    LIST_ENTRY(h2_stream) entry;
    int32_t id;
    bool is_requested; /* passed to the handler */
    bool is_ended;     /* the handler has ended the response */
    bool is_streamed;  /* the handler streams the body */
    bool is_whole;     /* the request is complete */
    size_t held_size;  /* streamed body bytes not yet returned to the window */
    struct h2_transfer output;
};

static struct h2_stream *h2_stream_of(struct http_exchange *x)
{
    return CONTAINER_OF(x, struct h2_stream, exchange);
}

static struct h2_stream *h2_stream_find(nghttp2_session *session, int32_t id)
{
    return nghttp2_session_get_stream_user_data(session, id);
}

static void h2_stream_free(struct h2_stream *t)
{
    struct h2_session *s = t->session;
    (void)nghttp2_session_consume_connection(s->session, t->held_size);
    LIST_REMOVE(t, entry);
    s->stream_count--;
    s->bodies_size -= t->exchange.request.body.size;
    http_msg_done(&t->exchange.request);
    h2_transfer_done(&t->output);
    free(t);
}

static void h2_session_wrote(struct h2_session *s)
{
    if (!s->is_busy)
        s->events.wrote(s->events.arg);
}

/* ---- Responses --------------------------------------------------------------------------- */

enum { ANSWER_FIELDS_MAX = 16 };

static void h2_respond(struct h2_stream *t, int status, const struct http_msg_field *fields,
                       size_t count)
{
    assert(count < ANSWER_FIELDS_MAX);
    char digits[12], age[HTTP_MSG_HSTS_SIZE];
    (void)snprintf(digits, sizeof(digits), "%d", status);
    nghttp2_nv head[ANSWER_FIELDS_MAX + 1];
    head[0] = h2_transfer_field(SPAN(":status"), span_text(digits));
    for (size_t i = 0; i < count; i++)
        head[i + 1] = h2_transfer_field(fields[i].name, fields[i].value);
    if (t->session->events.hsts_s) {
        const struct http_msg_field hsts = http_msg_hsts(t->session->events.hsts_s, age);
        head[++count] = h2_transfer_field(hsts.name, hsts.value);
    }
    const nghttp2_data_provider provider = h2_transfer_provider(&t->output);
    (void)nghttp2_submit_response(t->session->session, t->id, head, count + 1,
                                  t->is_ended ? NULL : &provider);
    h2_session_wrote(t->session);
}

static void h2_head(struct http_exchange *x, int status, const struct http_msg_field *fields,
                    size_t count)
{
    h2_respond(h2_stream_of(x), status, fields, count);
}

static void h2_head_only(struct http_exchange *x, int status,
                         const struct http_msg_field *fields, size_t count)
{
    x->is_head_sent = true;
    h2_stream_of(x)->is_ended = true;
    h2_respond(h2_stream_of(x), status, fields, count);
}

static void h2_continue(struct h2_stream *t)
{
    h2_transfer_continue(&t->output, t->session->session, t->id);
    h2_session_wrote(t->session);
}

static void h2_body(struct http_exchange *x, struct span bytes)
{
    struct h2_stream *t = h2_stream_of(x);
    h2_transfer_add(&t->output, bytes);
    h2_continue(t);
}

static void h2_end(struct http_exchange *x, const struct http_msg_field *trailers, size_t count)
{
    struct h2_stream *t = h2_stream_of(x);
    h2_transfer_end(&t->output, trailers, count);
    t->is_ended = true;
    h2_continue(t);
}

static void h2_reset(struct http_exchange *x)
{
    struct h2_stream *t = h2_stream_of(x);
    t->is_ended = true;
    (void)nghttp2_submit_rst_stream(t->session->session, NGHTTP2_FLAG_NONE, t->id,
                                    NGHTTP2_INTERNAL_ERROR);
    h2_session_wrote(t->session);
}

static void h2_widen(struct http_exchange *x, size_t size)
{
    struct h2_stream *t = h2_stream_of(x);
    assert(size <= H2_SESSION_BODIES_MAX);
    (void)nghttp2_session_set_local_window_size(t->session->session, NGHTTP2_FLAG_NONE, t->id,
                                                (int32_t)size);
    h2_session_wrote(t->session);
}

static void h2_consumed(struct http_exchange *x, size_t size)
{
    struct h2_stream *t = h2_stream_of(x);
    assert(size <= t->held_size);
    t->held_size -= size;
    (void)nghttp2_session_consume(t->session->session, t->id, size);
    h2_session_wrote(t->session);
}

static size_t h2_queued(struct http_exchange *x)
{
    return h2_transfer_queued(&h2_stream_of(x)->output);
}

static const struct http_exchange_ops h2_ops = {.head = h2_head,
                                                .body = h2_body,
                                                .end = h2_end,
                                                .reset = h2_reset,
                                                .consumed = h2_consumed,
                                                .widen = h2_widen,
                                                .queued = h2_queued,
                                                .head_only = h2_head_only};

/* ---- nghttp2 callbacks ------------------------------------------------------------------- */

static int h2_on_begin(nghttp2_session *session, const nghttp2_frame *frame, void *user)
{
    struct h2_session *s = user;
    if (frame->hd.type != NGHTTP2_HEADERS || frame->headers.cat != NGHTTP2_HCAT_REQUEST)
        return 0;
    struct h2_stream *t = mem_zeroed(1, sizeof(*t));
    *t = (struct h2_stream){
        .exchange = {.ops = &h2_ops, .version = 20},
        .session = s,
        .id = frame->hd.stream_id,
    };
    LIST_INSERT_HEAD(&s->streams, t, entry);
    s->stream_count++;
    return nghttp2_session_set_stream_user_data(session, t->id, t) == 0
               ? 0
               : NGHTTP2_ERR_CALLBACK_FAILURE;
}

static int h2_on_field(nghttp2_session *session, const nghttp2_frame *frame,
                       const uint8_t *name, size_t name_size, const uint8_t *value,
                       size_t value_size, uint8_t flags, void *user)
{
    (void)flags;
    (void)user;
    struct h2_stream *t = h2_stream_find(session, frame->hd.stream_id);
    if (!t || t->is_requested || frame->headers.cat != NGHTTP2_HCAT_REQUEST)
        return 0; /* trailers are dropped */
    struct http_msg *m = &t->exchange.request;
    const struct span n = span_of(name, name_size), v = span_of(value, value_size);
    int rc;
    if (span_is(n, ":path"))
        rc = http_msg_set_target(m, v);
    else
        rc = http_msg_add(m, n, v);
    return rc < 0 ? NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE : 0;
}

static void h2_refuse_body(struct h2_stream *t)
{
    nghttp2_session *session = t->session->session;
    (void)nghttp2_submit_rst_stream(session, NGHTTP2_FLAG_NONE, t->id,
                                    NGHTTP2_ENHANCE_YOUR_CALM);
    nghttp2_session_set_stream_user_data(session, t->id, NULL);
    h2_stream_free(t);
}

static int h2_on_body(nghttp2_session *session, uint8_t flags, int32_t id, const uint8_t *bytes,
                      size_t size, void *user)
{
    (void)flags;
    struct h2_session *s = user;
    struct h2_stream *t = h2_stream_find(session, id);
    if (t && t->is_streamed && !t->is_ended) {
        t->held_size += size;
        s->events.received(&t->exchange, span_of(bytes, size), s->events.arg);
        return 0;
    }
    (void)nghttp2_session_consume(session, id, size);
    if (!t || t->is_requested)
        return 0;
    const struct strbuf *body = &t->exchange.request.body;
    if (size > s->body_max - body->size || size > H2_SESSION_BODIES_MAX - s->bodies_size) {
        h2_refuse_body(t);
        return 0;
    }
    http_msg_add_body(&t->exchange.request, span_of(bytes, size));
    s->bodies_size += size;
    return 0;
}

static void h2_on_head(struct h2_session *s, struct h2_stream *t)
{
    struct http_msg *m = &t->exchange.request;
    m->method = http_msg_find(m, ":method");
    m->authority = http_msg_find(m, ":authority");
    if (span_is_none(m->authority))
        m->authority = http_msg_find(m, "host");
    if (t->is_whole || !s->events.opened)
        return;
    t->is_requested = true; /* opened() may end the exchange */
    t->is_streamed = s->events.opened(&t->exchange, s->events.arg);
    t->is_requested = t->is_streamed;
}

static int h2_on_frame(nghttp2_session *session, const nghttp2_frame *frame, void *user)
{
    struct h2_session *s = user;
    if (frame->hd.type != NGHTTP2_HEADERS && frame->hd.type != NGHTTP2_DATA)
        return 0;
    struct h2_stream *t = h2_stream_find(session, frame->hd.stream_id);
    if (!t)
        return 0;
    t->is_whole = frame->hd.flags & NGHTTP2_FLAG_END_STREAM;
    if (frame->hd.type == NGHTTP2_HEADERS && frame->headers.cat == NGHTTP2_HCAT_REQUEST)
        h2_on_head(s, t);
    if (!t->is_whole)
        return 0;
    if (t->is_streamed && !t->is_ended) {
        s->events.received(&t->exchange, SPAN_NONE, s->events.arg);
    } else if (!t->is_requested) {
        t->is_requested = true;
        s->events.requested(&t->exchange, s->events.arg);
    }
    return 0;
}

/* RFC 9113, 8.1: after a complete response to an incomplete request, RST_STREAM with NO_ERROR
 * stops the client from sending the rest. */
static int h2_on_sent(nghttp2_session *session, const nghttp2_frame *frame, void *user)
{
    (void)user;
    if (!(frame->hd.flags & NGHTTP2_FLAG_END_STREAM) ||
        (frame->hd.type != NGHTTP2_HEADERS && frame->hd.type != NGHTTP2_DATA))
        return 0;
    const struct h2_stream *t = h2_stream_find(session, frame->hd.stream_id);
    if (t && !t->is_whole)
        (void)nghttp2_submit_rst_stream(session, NGHTTP2_FLAG_NONE, t->id, NGHTTP2_NO_ERROR);
    return 0;
}

static int h2_on_close(nghttp2_session *session, int32_t id, uint32_t code, void *user)
{
    struct h2_session *s = user;
    (void)code;
    struct h2_stream *t = h2_stream_find(session, id);
    if (!t)
        return 0;
    if (t->is_requested && !t->is_ended)
        s->events.cancelled(&t->exchange, s->events.arg);
    h2_stream_free(t);
    return 0;
}

/* ---- The session ---------------------------------------------------------------------- */

static nghttp2_session *h2_session_make(struct h2_session *s)
{
    nghttp2_session_callbacks *callbacks = NULL;
    nghttp2_option *option = h2_transfer_option();
    nghttp2_session *session = NULL;
    if (nghttp2_session_callbacks_new(&callbacks) != 0)
        abort(); /* out of memory */
    nghttp2_session_callbacks_set_on_begin_headers_callback(callbacks, h2_on_begin);
    nghttp2_session_callbacks_set_on_header_callback(callbacks, h2_on_field);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, h2_on_body);
    nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, h2_on_frame);
    nghttp2_session_callbacks_set_on_frame_send_callback(callbacks, h2_on_sent);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, h2_on_close);
    nghttp2_option_set_no_auto_window_update(option, 1);
    if (nghttp2_session_server_new2(&session, callbacks, s, option) != 0)
        abort();
    nghttp2_option_del(option);
    nghttp2_session_callbacks_del(callbacks);
    return session;
}

struct h2_session *h2_session_new(size_t body_max, const struct http_msg_events *events)
{
    struct h2_session *s = mem_zeroed(1, sizeof(*s));
    s->body_max = body_max;
    s->events = *events;
    s->session = h2_session_make(s);
    const nghttp2_settings_entry settings[] = {
        {NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, H2_SESSION_STREAMS_MAX},
        {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, H2_SESSION_WINDOW},
        {NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE, HTTP_MSG_HEAD_MAX},
    };
    (void)nghttp2_submit_settings(s->session, NGHTTP2_FLAG_NONE, settings, 3);
    (void)nghttp2_session_set_local_window_size(s->session, NGHTTP2_FLAG_NONE, 0,
                                                H2_SESSION_BODIES_MAX);
    return s;
}

void h2_session_free(struct h2_session *s)
{
    if (!s)
        return;
    s->is_busy = true;
    LIST_EACH_SAFE (t, &s->streams, entry) {
        if (t->is_requested && !t->is_ended)
            s->events.cancelled(&t->exchange, s->events.arg);
        h2_stream_free(t);
    }
    nghttp2_session_del(s->session);
    free(s);
}

int h2_session_receive(struct h2_session *s, struct span bytes)
{
    s->is_busy = true;
    const ssize_t used =
        nghttp2_session_mem_recv(s->session, (const uint8_t *)bytes.ptr, bytes.size);
    s->is_busy = false;
    return used < 0 ? ERR_PROTOCOL : 0;
}

int h2_session_fetch(struct h2_session *s, struct strbuf *out)
{
    s->is_busy = true;
    const int rc = h2_transfer_fetch(s->session, out);
    s->is_busy = false;
    return rc;
}

bool h2_session_is_done(const struct h2_session *s)
{
    return !nghttp2_session_want_read(s->session) && !nghttp2_session_want_write(s->session);
}

void h2_session_shut(struct h2_session *s)
{
    (void)nghttp2_submit_shutdown_notice(s->session);
    (void)nghttp2_submit_goaway(s->session, NGHTTP2_FLAG_NONE,
                                nghttp2_session_get_last_proc_stream_id(s->session),
                                NGHTTP2_NO_ERROR, NULL, 0);
    h2_session_wrote(s);
}

size_t h2_session_stream_count(const struct h2_session *s)
{
    return s->stream_count;
}
