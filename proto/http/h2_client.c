/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/http/h2_client.h"

#include <assert.h>

#include "base/util/err.h"
#include "base/util/list.h"
#include "base/util/mem.h"
#include "proto/http/h2_transfer.h"

struct h2_client {
    nghttp2_session *session;
    struct h2_client_events events;
    LIST_HEAD(, h2_request) requests;
    bool is_busy;    /* inside nghttp2 or fetching: suppress wrote() */
    bool is_leaving; /* no more requests */
};

struct h2_request {
    struct h2_client *client;
    LIST_ENTRY(h2_request) entry;
    const struct h2_request_events *events; /* NULL: cancelled */
    void *arg;
    int32_t id;
    bool is_whole; /* the response is complete */
    struct http_msg answer;
    struct h2_transfer body;
};

static struct h2_request *h2_client_find(nghttp2_session *session, int32_t id)
{
    return nghttp2_session_get_stream_user_data(session, id);
}

static void h2_client_wrote(struct h2_client *c)
{
    if (!c->is_busy)
        c->events.wrote(c->events.arg);
}

static void h2_client_end(struct h2_request *r, int rc)
{
    if (r->events)
        r->events->ended(r, &r->answer, rc, r->arg);
    LIST_REMOVE(r, entry);
    http_msg_done(&r->answer);
    h2_transfer_done(&r->body);
    free(r);
}

/* ---- nghttp2 callbacks ------------------------------------------------------------------- */

static int h2_client_on_field(nghttp2_session *session, const nghttp2_frame *frame,
                              const uint8_t *name, size_t name_size, const uint8_t *value,
                              size_t value_size, uint8_t flags, void *user)
{
    struct h2_request *r = h2_client_find(session, frame->hd.stream_id);
    (void)flags, (void)user;
    if (!r)
        return 0;
    const int rc =
        http_msg_add(&r->answer, span_of(name, name_size), span_of(value, value_size));
    return rc < 0 ? NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE : 0;
}

static int h2_client_on_body(nghttp2_session *session, uint8_t flags, int32_t id,
                             const uint8_t *bytes, size_t size, void *user)
{
    struct h2_request *r = h2_client_find(session, id);
    (void)flags, (void)user;
    if (r && r->events)
        r->events->received(r, span_of(bytes, size), r->arg);
    return 0;
}

/* If the response ends before the request does, the rest of the request is not sent. */
static int h2_client_on_frame(nghttp2_session *session, const nghttp2_frame *frame, void *user)
{
    struct h2_client *c = user;
    if (frame->hd.type == NGHTTP2_GOAWAY)
        c->is_leaving = true;
    if (frame->hd.type == NGHTTP2_PING && frame->hd.flags & NGHTTP2_FLAG_ACK &&
        c->events.ponged)
        c->events.ponged(c->events.arg);
    if (frame->hd.type != NGHTTP2_HEADERS && frame->hd.type != NGHTTP2_DATA)
        return 0;
    struct h2_request *r = h2_client_find(session, frame->hd.stream_id);
    if (!r)
        return 0;
    if (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) {
        r->is_whole = true;
        if (!r->body.is_ended || r->body.bytes.size > 0)
            (void)nghttp2_submit_rst_stream(session, NGHTTP2_FLAG_NONE, r->id,
                                            NGHTTP2_NO_ERROR);
    }
    return 0;
}

static int h2_client_on_close(nghttp2_session *session, int32_t id, uint32_t code, void *user)
{
    struct h2_request *r = h2_client_find(session, id);
    (void)code, (void)user;
    if (r)
        h2_client_end(r, r->is_whole ? 0 : ERR_PROTOCOL);
    return 0;
}

/* ---- The connection ------------------------------------------------------------------- */

struct h2_client *h2_client_new(const struct h2_client_events *events)
{
    struct h2_client *c = mem_zeroed(1, sizeof(*c));
    nghttp2_session_callbacks *callbacks = NULL;
    nghttp2_option *option = h2_transfer_option();
    if (nghttp2_session_callbacks_new(&callbacks) != 0)
        abort(); /* out of memory */
    nghttp2_session_callbacks_set_on_header_callback(callbacks, h2_client_on_field);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, h2_client_on_body);
    nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, h2_client_on_frame);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, h2_client_on_close);
    if (nghttp2_session_client_new2(&c->session, callbacks, c, option) != 0)
        abort();
    nghttp2_option_del(option);
    nghttp2_session_callbacks_del(callbacks);
    c->events = *events;
    const nghttp2_settings_entry settings[] = {
        {NGHTTP2_SETTINGS_ENABLE_PUSH, 0},
        {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, H2_CLIENT_WINDOW},
        {NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE, HTTP_MSG_HEAD_MAX},
    };
    (void)nghttp2_submit_settings(c->session, NGHTTP2_FLAG_NONE, settings, 3);
    (void)nghttp2_session_set_local_window_size(c->session, NGHTTP2_FLAG_NONE, 0,
                                                H2_CLIENT_WINDOW_ALL);
    return c;
}

void h2_client_free(struct h2_client *c)
{
    if (!c)
        return;
    c->is_busy = c->is_leaving = true;
    LIST_EACH_SAFE (r, &c->requests, entry)
        h2_client_end(r, ERR_CLOSED);
    nghttp2_session_del(c->session);
    free(c);
}

int h2_client_receive(struct h2_client *c, struct span bytes)
{
    c->is_busy = true;
    const ssize_t used =
        nghttp2_session_mem_recv(c->session, (const uint8_t *)bytes.ptr, bytes.size);
    c->is_busy = false;
    return used < 0 ? ERR_PROTOCOL : 0;
}

int h2_client_fetch(struct h2_client *c, struct strbuf *out)
{
    c->is_busy = true;
    const int rc = h2_transfer_fetch(c->session, out);
    c->is_busy = false;
    return rc;
}

bool h2_client_is_done(const struct h2_client *c)
{
    return (c->is_leaving && LIST_EMPTY(&c->requests)) ||
           (!nghttp2_session_want_read(c->session) && !nghttp2_session_want_write(c->session));
}

void h2_client_ping(struct h2_client *c)
{
    (void)nghttp2_submit_ping(c->session, NGHTTP2_FLAG_NONE, NULL);
    h2_client_wrote(c);
}

/* ---- Requests ------------------------------------------------------------------------- */

struct h2_request *h2_client_request(struct h2_client *c, const struct http_msg_field *fields,
                                     size_t count, const struct h2_request_events *events,
                                     void *arg)
{
    assert(count <= H2_CLIENT_FIELDS_MAX);
    if (c->is_leaving)
        return NULL;
    struct h2_request *r = mem_zeroed(1, sizeof(*r));
    nghttp2_nv head[H2_CLIENT_FIELDS_MAX];
    for (size_t i = 0; i < count; i++)
        head[i] = h2_transfer_field(fields[i].name, fields[i].value);
    *r = (struct h2_request){.client = c, .events = events, .arg = arg};
    LIST_INSERT_HEAD(&c->requests, r, entry);
    const nghttp2_data_provider provider = h2_transfer_provider(&r->body);
    r->id = nghttp2_submit_request(c->session, NULL, head, count, &provider, r);
    if (r->id < 0) { /* stream IDs run out after a billion requests */
        r->events = NULL;
        h2_client_end(r, ERR_CLOSED);
        c->is_leaving = true;
        return NULL;
    }
    h2_client_wrote(c);
    return r;
}

static void h2_client_continue(struct h2_request *r)
{
    h2_transfer_continue(&r->body, r->client->session, r->id);
    h2_client_wrote(r->client);
}

void h2_client_send(struct h2_request *r, struct span bytes)
{
    h2_transfer_add(&r->body, bytes);
    h2_client_continue(r);
}

void h2_client_finish(struct h2_request *r)
{
    h2_transfer_end(&r->body, NULL, 0);
    h2_client_continue(r);
}

size_t h2_client_queued(const struct h2_request *r)
{
    return h2_transfer_queued(&r->body);
}

void h2_client_cancel(struct h2_request *r)
{
    r->events = NULL;
    (void)nghttp2_submit_rst_stream(r->client->session, NGHTTP2_FLAG_NONE, r->id,
                                    NGHTTP2_CANCEL);
    h2_client_wrote(r->client);
}
