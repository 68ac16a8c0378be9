/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/web/c2s_web.h"

#include <stdlib.h>

#include "admin/users/admin_webhook.h"
#include "base/net/bytestream.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "cluster/ha/admission.h"
#include "cluster/services/capture/capture_tap.h"
#include "cluster/services/edge/edge_policy.h"
#include "cluster/services/http/httpd_relay.h"
#include "node/im/core/im.h"
#include "node/xmpp/c2s/c2s_state.h"
#include "node/xmpp/web/bosh.h"
#include "node/xmpp/web/chat_page.h"
#include "node/xmpp/web/upload_get.h"
#include "node/xmpp/web/upload_put.h"
#include "node/xmpp/web/upload_reply.h"
#include "node/xmpp/web/web_discovery.h"
#include "proto/auth/upload_slot.h"
#include "proto/http/http1.h"
#include "proto/http/websocket.h"
#include "proto/xmpp/stream/xmpp_framing.h"

enum {
    WEB_BODY_SLACK = 1024,     /* bytes for the BOSH wrapper around an element */
    WEB_BIG_BODIES_MAX = 64,   /* concurrent large bodies on unauthenticated connections */
    WEB_PAGE_CHUNK = 64 << 10, /* bytes of a web client file that are queued at a time */
};

struct c2s_web {
    struct http1 *http;            /* NULL after the WebSocket upgrade */
    struct http_exchange *waiting; /* waits for the response to `call` */
    struct bosh_call *call;
    struct httpd_relay_call *relayed; /* waits for the web services */
    struct http_exchange *relaying;   /* a request for them whose body is arriving */
    struct httpd_relay_body body;     /* of that request */
    size_t exempt_size;         /* bytes of the current input that xmpp.rate does not cover */
    void *admission;            /* of a forwarded WebSocket's client */
    struct upload_put *put;     /* upload in progress */
    struct upload_get *get;     /* download in progress */
    struct http_exchange *page; /* gets a file of the web client */
    struct span page_rest;      /* what remains to be sent of it */
    bool is_known;              /* it has served an authenticated client */
    bool is_big_body;           /* counted in big_body_count */
    bool is_refused; /* closes after its 503, so that the client chooses a node again */
    struct websocket socket;
    enum websocket_code code; /* WebSocket close code */
};

/* ---- WebSocket upgrade ------------------------------------------------------------------- */

struct sockaddr_storage c2s_web_client_address(const struct c2s *c, struct http_exchange *x)
{
    const struct statedb_view *view = im_view(c->service->config.im);
    struct sockaddr_storage peer = c->peer;
    edge_policy_apply(view, &x->request, false, &peer);
    (void)edge_policy_mark_public(view, &x->request, &peer);
    return peer;
}

static void web_upgrade(struct c2s *c, const struct sockaddr_storage *peer,
                        struct http_exchange *x)
{
    const struct c2s_config *config = &c->service->config;
    CLEANUP(strbuf_done) struct strbuf accept = {0};
    int status = websocket_handshake(&x->request, "xmpp", &accept);

    if (status == 0 && c->service->is_closing)
        status = 503;
    if (status == 0 && edge_policy_has(&c->peer, EDGE_FORWARDS) &&
        edge_policy_has(peer, EDGE_PUBLIC)) {
        c->web->admission = config->admit(peer, config->admit_arg);
        if (!c->web->admission) {
            http_msg_answer(x, 429, "text/plain", SPAN("Too many connections.\n"));
            return;
        }
    }
    if (status) {
        const struct http_msg_field fields[] = {{SPAN("sec-websocket-version"), SPAN("13")}};
        http_msg_head(x, status, fields, 1);
        http_msg_body(
            x,
            SPAN("This endpoint requires a WebSocket with the xmpp subprotocol (RFC 7395).\n"));
    } else {
        const struct http_msg_field fields[] = {
            {SPAN("upgrade"), SPAN("websocket")},
            {SPAN("connection"), SPAN("upgrade")},
            {SPAN("sec-websocket-accept"), strbuf_span(&accept)},
            {SPAN("sec-websocket-protocol"), SPAN("xmpp")},
        };
        c->peer = *peer;
        http_msg_head(x, 101, fields, 4);
    }
    http_msg_end(x, NULL, 0);
}

/* ---- BOSH ------------------------------------------------------------------------------- */

/* Any origin is allowed, because clients authenticate inside the stream, not with a cookie. */
static void web_answer_bosh(struct http_exchange *x, int status, struct span body)
{
    const struct http_msg_field fields[] = {
        {SPAN("access-control-allow-origin"), SPAN("*")},
        {SPAN("access-control-allow-methods"), SPAN("POST, OPTIONS")},
        {SPAN("access-control-allow-headers"), SPAN("content-type")},
        {SPAN("access-control-max-age"), SPAN("86400")},
        {SPAN("cache-control"), SPAN("no-store")},
        {SPAN("content-type"), SPAN("text/xml; charset=utf-8")},
    };
    http_msg_head(x, status, fields, 6);
    http_msg_body(x, body);
    http_msg_end(x, NULL, 0);
}

/* The timeout for the next request is the same as the login timeout. */
static void web_wait(struct c2s *c)
{
    const struct c2s_config *config = &c->service->config;
    loop_timer_after(config->loop, &c->deadline, config->limits.sign_in_ms);
}

static void web_bosh_answered(struct bosh_call *call, void *arg)
{
    struct c2s *c = arg;
    struct c2s_web *w = c->web;
    struct http_exchange *x = STEAL(w->waiting);

    w->call = NULL;
    w->is_known |= call->is_known;
    web_wait(c);
    web_answer_bosh(x, 200, strbuf_span(&call->answer));
    /* A new session would get 503 on this connection, and clients back off after that. */
    if (call->is_last && c->service->config.admission->is_refusing)
        c2s_end(c, false);
}

/* Answers a request on a connection from before the node closed its port. */
static void web_refuse(struct c2s *c, struct http_exchange *x)
{
    const struct http_msg_field fields[] = {{SPAN("access-control-allow-origin"), SPAN("*")},
                                            {SPAN("connection"), SPAN("close")},
                                            {SPAN("content-type"), SPAN("text/plain")}};
    http_msg_head(x, 503, fields, COUNT_OF(fields));
    http_msg_body(x, SPAN(ADMISSION_UNAVAILABLE_TEXT "\n"));
    http_msg_end(x, NULL, 0);
    c->web->is_refused = true;
}

static void web_bosh(struct c2s *c, const struct sockaddr_storage *peer,
                     struct http_exchange *x)
{
    struct c2s_web *w = c->web;
    const struct c2s_config *config = &c->service->config;
    struct bosh_body body;

    if (span_is(x->request.method, "OPTIONS")) {
        web_answer_bosh(x, 204, SPAN(""));
        return;
    }
    if (!span_is(x->request.method, "POST") || !config->bosh_shared) {
        web_answer_bosh(x, config->bosh_shared ? 405 : 404, SPAN(""));
        return;
    }
    const int rc = bosh_body_parse(strbuf_span(&x->request.body),
                                   config->limits.stanza_max + WEB_BODY_SLACK, &body);
    strbuf_wipe(&x->request.body); /* the request may be held for a long time */
    if (rc < 0) {
        CLEANUP(strbuf_done) struct strbuf out = {0};
        bosh_body_end(&out, "bad-request", SPAN(""));
        web_answer_bosh(x, 200, strbuf_span(&out));
        return;
    }
    if (config->admission->is_refusing && span_is_none(body.sid)) {
        bosh_body_done(&body);
        web_refuse(c, x);
        return;
    }
    if (bosh_ask(config->bosh_shared, config->index, &body, peer, web_bosh_answered, c,
                 &w->call) < 0) {
        bosh_body_done(&body);
        web_answer_bosh(x, 503, SPAN(""));
        return;
    }
    w->waiting = x;
}

bool c2s_web_is_busy(const struct c2s_web *w)
{
    return w->call || w->relayed || w->put || w->get;
}

/* ---- Files ------------------------------------------------------------------------------ */

int c2s_web_file_count(struct c2s_service *s, int change)
{
    if (change > 0 && s->file_count >= C2S_WEB_FILES_MAX)
        return ERR_FULL;
    s->file_count += (unsigned)change;
    if (change < 0)
        c2s_service_look_ended(s);
    return 0;
}

void c2s_web_file_done(struct c2s *c)
{
    c->web->put = NULL;
    c->web->get = NULL;
    web_wait(c);
}

/* Sent in chunks, so that a client that does not read holds little memory. */
static void web_continue_page(struct c2s *c)
{
    struct c2s_web *w = c->web;
    const struct span chunk = span_first(w->page_rest, WEB_PAGE_CHUNK);
    w->page_rest = span_from(w->page_rest, chunk.size);
    web_wait(c);
    http_msg_body(w->page, chunk);
    if (w->page_rest.size == 0)
        http_msg_end(STEAL(w->page), NULL, 0);
}

static void web_page(struct c2s *c, const struct sockaddr_storage *peer,
                     struct http_exchange *x)
{
    c->web->page_rest = chat_page_answer(&c->service->config, peer, x);
    if (span_is_none(c->web->page_rest))
        return;
    c->web->page = x;
    web_continue_page(c);
}

void c2s_web_drained(struct c2s *c)
{
    if (c->web->page) {
        web_continue_page(c);
        c2s_web_flush(c);
    }
    if (c->web->get)
        upload_get_drained(c->web->get);
}

static void web_serve(struct c2s *c, struct http_exchange *x, struct httpd_relay_body body);

/* The body of an upload is streamed. One for the web services has their limits. */
static bool web_opened(struct http_exchange *x, void *arg)
{
    struct c2s *c = arg;
    const bool is_file = c->service->config.uploads && span_is(x->request.method, "PUT") &&
                         span_has_prefix(x->request.path, SPAN(UPLOAD_SLOT_PATH));
    const struct sockaddr_storage peer = c2s_web_client_address(c, x);
    if (is_file)
        c->web->put = upload_put_begin(c, x);
    if (c->service->config.relay && edge_policy_has(&peer, EDGE_PUBLIC) &&
        edge_policy_is_public_service(&peer, x->request.path))
        c->web->relaying = x;
    c->web->body = (struct httpd_relay_body){
        .is_authenticated =
            c->web->relaying &&
            admin_webhook_is_path(im_view(c->service->config.im), x->request.path)};
    return c->web->put || c->web->relaying;
}

static void web_end_relayed_body(struct c2s *c)
{
    httpd_relay_end_body(c->service->config.relay, &c->web->body);
    web_serve(c, STEAL(c->web->relaying), c->web->body);
}

/* The service refuses an oversized request without the rest of its body. */
static void web_check_relayed_size(struct c2s *c)
{
    const struct http_msg *m = &c->web->relaying->request;
    if (MAX(m->body.size, http_msg_declared_size(m)) <= HTTPD_RELAY_BODY_MAX)
        return;
    http1_discard_body(c->web->http);
    web_end_relayed_body(c);
}

static void web_received(struct http_exchange *x, struct span bytes, void *arg)
{
    struct c2s *c = arg;
    struct c2s_web *w = c->web;
    if (w->put || w->body.is_authenticated)
        w->exempt_size += bytes.size;
    if (w->put)
        upload_put_received(w->put, bytes);
    else if (w->relaying && !span_is_none(bytes))
        httpd_relay_add_body(c->service->config.relay, &w->body, x, bytes);
    else if (w->relaying)
        web_end_relayed_body(c);
}

static void web_file(struct c2s *c, struct http_exchange *x)
{
    const struct span method = x->request.method;
    if (!c->service->config.uploads)
        upload_reply(x, 404, SPAN("File upload is not available here.\n"));
    else if (span_is(method, "OPTIONS"))
        upload_reply_options(x);
    else if (span_is(method, "GET") || span_is(method, "HEAD"))
        c->web->get = upload_get_begin(c, x);
    else
        upload_reply(x, 405, SPAN("Upload a file once with PUT, then download it with GET.\n"));
}

/* ---- Requests --------------------------------------------------------------------------- */

/* For other hosts, the port of the public URL serves only what reveals no node. */
static bool web_is_misdirected(const struct c2s *c, const struct sockaddr_storage *peer,
                               const struct http_msg *m)
{
    return edge_policy_has(&c->peer, EDGE_PUBLIC) && !edge_policy_has(peer, EDGE_PUBLIC) &&
           !edge_policy_is_health_check(m->path) &&
           !span_has_prefix(m->path, SPAN(UPLOAD_SLOT_PATH)) &&
           !(span_is(m->authority, c->service->config.domain) &&
             span_has_prefix(m->path, SPAN("/.well-known/host-meta")));
}

static void web_relay_answered(void *arg)
{
    struct c2s *c = arg;
    c->web->relayed = NULL;
    web_wait(c);
}

static void web_serve(struct c2s *c, struct http_exchange *x, struct httpd_relay_body body)
{
    struct httpd_relay *relay = c->service->config.relay;
    const struct span path = x->request.path;
    const struct sockaddr_storage peer = c2s_web_client_address(c, x);
    if (edge_policy_has(&peer, EDGE_DISABLED))
        http_msg_answer(x, 403, "text/plain", SPAN("Remote access is disabled.\n"));
    else if (web_is_misdirected(c, &peer, &x->request))
        http_msg_answer(x, 403, "text/plain", SPAN(EDGE_POLICY_OTHER_HOST_TEXT "\n"));
    else if (span_is(path, C2S_WEB_PATH_BOSH) || span_is(path, "/httpbinding"))
        web_bosh(c, &peer, x);
    else if (span_has_prefix(path, SPAN(UPLOAD_SLOT_PATH)))
        web_file(c, x);
    else if (c->service->config.admission->is_refusing)
        web_refuse(c, x);
    else if (span_is(path, C2S_WEB_PATH))
        web_upgrade(c, &peer, x);
    else if (span_is(path, "/.well-known/host-meta"))
        web_discovery_answer(c, &peer, x, false);
    else if (span_is(path, "/.well-known/host-meta.json"))
        web_discovery_answer(c, &peer, x, true);
    else if (relay && edge_policy_is_public_service(&peer, path))
        c->web->relayed = httpd_relay_send(relay, x, body, &peer, web_relay_answered, c);
    else if (chat_page_has(path))
        web_page(c, &peer, x);
    else
        http_msg_answer(x, 404, "text/plain", SPAN("Not found.\n"));
}

static void web_requested(struct http_exchange *x, void *arg)
{
    web_serve(arg, x, (struct httpd_relay_body){0});
}

/* The connection is closing: detaches a pending call, and cancels file transfers. */
static void web_cancelled(struct http_exchange *x, void *arg)
{
    struct c2s *c = arg;
    (void)x;
    if (c->web->call)
        c->web->call->arg = NULL;
    c->web->call = NULL;
    httpd_relay_cancel(STEAL(c->web->relayed));
    if (STEAL(c->web->relaying))
        httpd_relay_end_body(c->service->config.relay, &c->web->body);
    c->web->page = NULL;
    if (c->web->put)
        upload_put_cancel(c->web->put);
    if (c->web->get)
        upload_get_cancel(c->web->get);
    c->web->put = NULL;
    c->web->get = NULL;
}

/* Sends the pending HTTP output, then switches to WebSocket or closes if HTTP is finished. */
void c2s_web_flush(struct c2s *c)
{
    struct c2s_web *w = c->web;
    CLEANUP(strbuf_done) struct strbuf out = {0};

    http1_fetch(w->http, &out);
    bytestream_write(c->stream, strbuf_span(&out));
    const struct span rest = http1_rest(w->http);
    if (!span_is_none(rest)) {
        websocket_feed(&w->socket, rest);
        http1_free(STEAL(w->http));
        xmpp_framing_begin(c->reader);
    } else if (http1_is_done(w->http) || w->is_refused) {
        bytestream_close(c->stream);
    }
}

static void web_wrote(void *arg)
{
    struct c2s *c = arg;
    if (c->stream)
        c2s_web_flush(c);
}

/* Unauthenticated clients may send only small bodies, but an authenticated BOSH client can use
 * a new connection at any time. New connections therefore accept large bodies too, but only a
 * few at a time. */
static void web_limit_body(struct c2s *c)
{
    struct c2s_web *w = c->web;
    struct c2s_service *s = c->service;
    const struct c2s_limits *limits = &s->config.limits;
    const bool may_be_big =
        w->is_known || w->is_big_body || s->big_body_count < WEB_BIG_BODIES_MAX;
    http1_set_body_max(w->http, WEB_BODY_SLACK + (may_be_big ? limits->stanza_max
                                                             : limits->sign_in_stanza_max));
}

static void web_count_body(struct c2s *c, bool is_big)
{
    struct c2s_web *w = c->web;
    if (is_big == w->is_big_body)
        return;
    w->is_big_body = is_big;
    c->service->big_body_count += is_big ? 1U : -1U;
}

/* The web services record the requests that they have taken over, and BOSH is recorded as a
 * stream. */
static void web_capture(struct http_exchange *x, int status, void *arg)
{
    if (!capture_tap_is_on() || x->request.path.size == 0 ||
        (status == 200 && (span_is(x->request.path, C2S_WEB_PATH_BOSH) ||
                           span_is(x->request.path, "/httpbinding"))))
        return;
    const struct sockaddr_storage peer = c2s_web_client_address(arg, x);
    capture_tap_http(&peer, 0,
                     &(struct capture_http){.request = &x->request, .status = status});
}

struct c2s_web *c2s_web_new(struct c2s *c)
{
    const struct http_msg_events events = {.requested = web_requested,
                                           .opened = web_opened,
                                           .received = web_received,
                                           .cancelled = web_cancelled,
                                           .wrote = web_wrote,
                                           .answered = web_capture,
                                           .arg = c,
                                           .hsts_s = c->service->config.hsts_s};
    struct c2s_web *w = mem_zeroed(1, sizeof(*w));
    w->http = http1_new(WEB_BODY_SLACK, &events);
    w->code = WEBSOCKET_NORMAL;
    return w;
}

void c2s_web_free(struct c2s *c)
{
    struct c2s_web *w = c->web;
    if (!w)
        return;
    web_count_body(c, false);
    if (w->admission)
        c->service->config.left(w->admission);
    http1_free(w->http);
    websocket_done(&w->socket);
    free(w);
}

size_t c2s_web_received(struct c2s *c, struct span bytes)
{
    struct c2s_web *w = c->web;
    if (!w->http) {
        websocket_feed(&w->socket, bytes);
        return bytes.size;
    }
    w->exempt_size = w->body.is_authenticated && http1_is_discarding(w->http) ? bytes.size : 0;
    web_limit_body(c);
    const int rc = http1_receive(w->http, bytes);
    if (rc == 0 && w->relaying)
        web_check_relayed_size(c);
    web_count_body(c,
                   !w->is_known && !w->relaying &&
                       http1_body_size(w->http) > c->service->config.limits.sign_in_stanza_max);
    c2s_web_flush(c);
    if (rc < 0)
        bytestream_close(c->stream);
    return bytes.size - MIN(bytes.size, w->exempt_size);
}

/* ---- WebSocket --------------------------------------------------------------------------- */

/* Maps a WebSocket error to the reader error that a TCP client would cause. */
static void web_failed(struct c2s_web *w, const struct websocket_event *got,
                       struct xml_reader_event *ret_event)
{
    w->code = got->code;
    *ret_event = (struct xml_reader_event){
        .kind = XML_READER_FAILED, .error = XML_READER_BAD_FORMAT, .why = got->why};
    if (got->code == WEBSOCKET_TOO_BIG)
        ret_event->error = XML_READER_TOO_BIG;
    else if (got->code == WEBSOCKET_BAD_DATA)
        ret_event->error = XML_READER_NOT_WELL_FORMED;
}

int c2s_web_next(struct c2s *c, struct xml_reader_event *ret_event)
{
    struct c2s_web *w = c->web;
    struct websocket_event got;

    w->socket.message_max = c2s_element_max(c);
    while (!w->http && websocket_next(&w->socket, &got) == 1) {
        CLEANUP(strbuf_done) struct strbuf out = {0};
        switch (got.kind) {
        case WEBSOCKET_TEXT:
            xmpp_framing_read(c->reader, got.payload, ret_event);
            return 1;
        case WEBSOCKET_FAILED:
            web_failed(w, &got, ret_event);
            return 1;
        case WEBSOCKET_PING:
            websocket_pong(&out, got.payload);
            bytestream_write(c->stream, strbuf_span(&out));
            break;
        case WEBSOCKET_BINARY: /* not accepted */
        case WEBSOCKET_PONG:
            break;
        case WEBSOCKET_CLOSE: /* the stream can still be resumed (RFC 7395, 3.6) */
            w->code = got.code;
            c2s_end(c, true);
            return 0;
        }
    }
    return 0;
}

void c2s_web_write(struct c2s *c, struct span elements)
{
    CLEANUP(strbuf_done) struct strbuf out = {0}, message = {0};
    if (c->web->http)
        return;
    while (xmpp_framing_next(&elements, &message)) {
        websocket_text(&out, strbuf_span(&message));
        strbuf_clear(&message);
    }
    bytestream_write(c->stream, strbuf_span(&out));
}

void c2s_web_end(struct c2s *c, bool is_stream_over)
{
    CLEANUP(strbuf_done) struct strbuf out = {0};
    if (c->web->http)
        return;
    websocket_close(&out, is_stream_over ? c->web->code : WEBSOCKET_GOING_AWAY);
    bytestream_write(c->stream, strbuf_span(&out));
}
