/* SPDX-License-Identifier: Apache-2.0 */
#include "node/federation/component.h"

#include <netinet/tcp.h>
#include <openssl/crypto.h>
#include <stdlib.h>

#include "base/event/loop.h"
#include "base/net/bytestream.h"
#include "base/sys/entropy.h"
#include "base/sys/log.h"
#include "base/sys/token_bucket.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/hex.h"
#include "base/util/list.h"
#include "base/util/mem.h"
#include "cluster/services/login/login_event.h"
#include "node/federation/component_session.h"
#include "node/im/core/im.h"
#include "node/im/remote/remote_domain.h"
#include "node/xmpp/core/stream_channel.h"
#include "proto/auth/address.h"
#include "proto/auth/component_proof.h"
#include "proto/xml/xml_reader.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/stream/stream_error.h"
#include "proto/xmpp/stream/stream_header.h"
#include "replication/read/read.h"
#include "replication/read/routing.h"

enum {
    COMPONENT_ID_SIZE = 16,  /* random bytes in a stream id */
    COMPONENT_RETRY_MS = 8,  /* retry interval when the mailbox is full */
    COMPONENT_KEEPALIVE = 60 /* idle seconds before TCP keepalive probes */
};

struct component_service {
    struct component_config config;
    struct c2s_limits limits;
    SLIST_HEAD(, component) components;
    bool is_closing;
    void (*closed)(void *arg);
    void *closed_arg;
};

struct component {
    struct component_service *service;
    SLIST_ENTRY(component) entry;
    struct sockaddr_storage peer;
    struct bytestream *stream; /* NULL once it is closed */
    struct xml_reader *reader;
    struct stream_channel *channel; /* set after the handshake */
    char id[2 * COMPONENT_ID_SIZE + 1], proof[COMPONENT_PROOF_SIZE];
    char *domain; /* from the stream header; NULL until then */
    struct wheel_timer deadline, later;
    struct token_bucket bucket;
    struct xml_reader_event held; /* stanza that waits for space in the mailbox */
    bool has_header, is_held, is_paused, is_ahead;
    void (*ended)(void *arg);
    void *ended_arg;
};

/* ---- Teardown ---------------------------------------------------------------------------- */

static void component_free(struct component *c)
{
    struct component_service *s = c->service;
    SLIST_REMOVE(&s->components, c, component, entry);
    wheel_cancel(loop_wheel(s->config.loop), &c->deadline);
    wheel_cancel(loop_wheel(s->config.loop), &c->later);
    xml_reader_free(c->reader);
    c->ended(c->ended_arg);
    free(c->domain);
    free(c);
    if (!s->is_closing || !SLIST_EMPTY(&s->components))
        return;
    s->closed(s->closed_arg);
    free(s);
}

static void component_closed(int rc, void *arg)
{
    struct component *c = arg;
    if (c->channel)
        log_info("component: disconnected", LOG_STR("domain", c->domain), LOG_RC(rc));
    c->stream = NULL;
    if (c->channel)
        stream_channel_gone(c->channel, true);
    else
        component_free(c);
}

static void component_end(struct component *c, enum stream_error_condition condition,
                          const char *text)
{
    CLEANUP(strbuf_done) struct strbuf out = {0};
    if (!c->stream || bytestream_is_closing(c->stream))
        return;
    if (!c->has_header) /* RFC 6120, 4.9.1.2 */
        stream_header_component(&out, SPAN_NONE, SPAN_NONE);
    stream_error_format(&out, condition, text, SPAN_NONE);
    stream_header_end(&out, false, SPAN_NONE);
    bytestream_write(c->stream, strbuf_span(&out));
    bytestream_close(c->stream);
}

/* ---- Lower end of the stream channel ----------------------------------------------------- */

static void component_read_on(struct component *c);

static bool component_may_read(const struct component *c)
{
    return c->stream && !bytestream_is_closing(c->stream) && !c->is_held && !c->is_paused &&
           !c->is_ahead;
}

static void component_look(struct component *c)
{
    if (component_may_read(c)) {
        bytestream_resume(c->stream);
        component_read_on(c);
    } else if (c->stream) {
        bytestream_pause(c->stream);
    }
}

static void component_wrote(void *arg, uint64_t seq, struct span bytes)
{
    const struct component *c = arg;
    (void)seq;
    if (c->stream)
        bytestream_write(c->stream, bytes);
}

static void component_paused(void *arg, bool is_paused)
{
    struct component *c = arg;
    c->is_paused = is_paused;
    component_look(c);
}

static void component_shut(void *arg, struct span last)
{
    const struct component *c = arg;
    if (!c->stream || bytestream_is_closing(c->stream))
        return;
    bytestream_write(c->stream, last);
    bytestream_write(c->stream, SPAN("</stream:stream>"));
    bytestream_close(c->stream);
}

static void component_released(void *arg)
{
    struct component *c = arg;
    c->channel = NULL;
    component_free(c);
}

static const struct stream_channel_lower component_lower = {.write = component_wrote,
                                                            .pause = component_paused,
                                                            .shut = component_shut,
                                                            .released = component_released};

/* ---- Handshake --------------------------------------------------------------------------- */

/* Computes the expected handshake value for this stream. False: the domain has no secret. */
static bool component_secret(const struct component *c, char ret_proof[COMPONENT_PROOF_SIZE])
{
    CLEANUP(strbuf_done) struct strbuf name = {0};
    READ_OWNED Store__SettingRow *row = NULL;
    strbuf_printf(&name, ROUTING_SETTING "%s", c->domain);
    if (read_setting(im_view(c->service->config.im), name.data, &row) < 1)
        return false;
    component_proof_make(span_text(c->id), span_text(row->value), ret_proof);
    OPENSSL_cleanse(row->value, strlen(row->value));
    return true;
}

static void component_report(const struct component *c, enum login_reason reason)
{
    CLEANUP(strbuf_done) struct strbuf account = {0};
    if (reason != LOGIN_REASON_UNKNOWN_USER)
        strbuf_printf(&account, "component:%s", c->domain);
    login_event_report(&(struct login_event){.protocol = LOGIN_EVENT_COMPONENT,
                                             .reason = reason,
                                             .peer = &c->peer,
                                             .name = span_text(c->domain),
                                             .account = account.data,
                                             .mechanism = "handshake"});
}

static void component_open_stream(struct component *c, const struct xml_reader_event *opened)
{
    CLEANUP(strbuf_done) struct strbuf out = {0};
    struct address_part part;
    struct span domain;
    unsigned char id[COMPONENT_ID_SIZE];
    if (!xml_node_is(opened->node, "stream", XMPP_NS_STREAM) ||
        !span_is(opened->default_ns, XMPP_NS_COMPONENT)) {
        component_end(c, STREAM_ERROR_INVALID_NAMESPACE,
                      "only jabber:component:accept is supported");
        return;
    }
    if (address_domain(xml_node_attr(opened->node, "to"), &part, &domain) < 0) {
        component_end(c, STREAM_ERROR_HOST_UNKNOWN, NULL);
        return;
    }
    entropy_fill(id, sizeof(id));
    (void)hex_write(span_of(id, sizeof(id)), c->id);
    c->domain = mem_text(domain.ptr, domain.size);
    c->has_header = true;
    stream_header_component(&out, domain, span_text(c->id));
    bytestream_write(c->stream, strbuf_span(&out));
    if (!component_secret(c, c->proof)) {
        component_report(c, LOGIN_REASON_UNKNOWN_USER);
        component_end(c, STREAM_ERROR_HOST_UNKNOWN, NULL);
    }
}

static void component_apply_limits(struct component *c)
{
    const struct c2s_limits *limits = &c->service->limits;
    struct xml_reader_limits reader = xml_reader_limits_standard;
    reader.element_size = limits->stanza_max;
    if (c->channel) /* authenticated */
        xml_reader_set_limits(c->reader, &reader);
    if (c->stream)
        bytestream_set_output_max(c->stream, COMPONENT_UNREAD_FACTOR * limits->unread_max);
}

static void component_prove(struct component *c, const struct xml_reader_event *event)
{
    struct component_service *s = c->service;
    const struct span domain = span_text(c->domain);
    const struct span given = xml_node_text(event->node, event->arena);
    if (!xml_node_is(event->node, "handshake", XMPP_NS_COMPONENT) ||
        given.size != sizeof(c->proof) ||
        CRYPTO_memcmp(given.ptr, c->proof, sizeof(c->proof)) != 0) {
        component_report(c, LOGIN_REASON_WRONG_PASSWORD);
        component_end(c, STREAM_ERROR_NOT_AUTHORIZED, NULL);
        return;
    }
    struct stream_channel *channel = stream_channel_new(s->config.loop, &component_lower, c,
                                                        im_loop_of(s->config.im, domain));
    bytestream_write(c->stream, SPAN("<handshake/>"));
    if (component_session_start(s->config.im, s->config.uploads, channel, domain) < 0) {
        stream_channel_free(channel);
        component_end(c, STREAM_ERROR_RESOURCE_CONSTRAINT, NULL);
        return;
    }
    c->channel = channel;
    wheel_cancel(loop_wheel(s->config.loop), &c->deadline);
    component_apply_limits(c);
    component_report(c, LOGIN_REASON_NONE);
    log_info("component: connected", LOG_STR("domain", c->domain));
}

/* ---- Reading ---------------------------------------------------------------------------- */

static void component_hand_up(struct component *c, const struct xml_reader_event *event)
{
    struct loop *loop = c->service->config.loop;
    c->is_held = stream_channel_stanza(c->channel, event->arena, event->node) < 0;
    if (!c->is_held)
        return;
    c->held = *event;
    bytestream_pause(c->stream);
    loop_timer_after(loop, &c->later, COMPONENT_RETRY_MS);
}

static void component_read_on(struct component *c)
{
    struct xml_reader_event event;
    while (component_may_read(c) && xml_reader_next(c->reader, &event) == 1) {
        if (event.kind == XML_READER_OPENED) {
            component_open_stream(c, &event);
        } else if (event.kind == XML_READER_FAILED) {
            component_end(c, stream_error_of_reader(event.error), event.why);
        } else if (event.kind == XML_READER_CLOSED) {
            bytestream_write(c->stream, SPAN("</stream:stream>"));
            bytestream_close(c->stream);
        } else if (c->channel) {
            component_hand_up(c, &event);
        } else {
            component_prove(c, &event);
        }
    }
}

static void component_received(struct span bytes, void *arg)
{
    struct component *c = arg;
    struct loop *loop = c->service->config.loop;
    const uint32_t rate = c->service->limits.component_rate;
    const uint64_t now_ms = loop_now_ms(loop);
    xml_reader_feed(c->reader, bytes);
    component_read_on(c);
    const uint64_t wait_ms =
        token_bucket_charge(&c->bucket, rate, COMPONENT_BURST_S * rate, bytes.size, now_ms);
    if (wait_ms == 0 || !c->stream || bytestream_is_closing(c->stream))
        return;
    c->is_ahead = true;
    bytestream_pause(c->stream);
    wheel_set(loop_wheel(loop), &c->later, now_ms + wait_ms);
}

static void component_later(struct wheel_timer *timer, void *arg)
{
    struct component *c = arg;
    (void)timer;
    if (!c->stream)
        return;
    c->is_ahead = false;
    if (c->is_held)
        component_hand_up(c, &c->held);
    component_look(c);
}

static void component_timed_out(struct wheel_timer *timer, void *arg)
{
    (void)timer;
    component_end(arg, STREAM_ERROR_CONNECTION_TIMEOUT, NULL);
}

/* ---- Service ----------------------------------------------------------------------------- */

void component_open(struct component_service *s, int fd, const struct sockaddr_storage *peer,
                    void (*ended)(void *arg), void *arg)
{
    static const struct bytestream_events events = {.received = component_received,
                                                    .closed = component_closed};
    struct component *c = mem_zeroed(1, sizeof(*c));
    const int on = 1, idle = COMPONENT_KEEPALIVE;
    unsigned long salt = 0;
    entropy_fill(&salt, sizeof(salt));
    *c = (struct component){
        .service = s,
        .peer = *peer,
        .reader = xml_reader_new(&xml_reader_limits_unauthenticated, salt),
        .deadline = {.expired = component_timed_out, .arg = c},
        .later = {.expired = component_later, .arg = c},
        .bucket = {.left = (int64_t)COMPONENT_BURST_S * s->limits.component_rate,
                   .at_ms = loop_now_ms(s->config.loop)},
        .ended = ended,
        .ended_arg = arg};
    SLIST_INSERT_HEAD(&s->components, c, entry);
    (void)setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof(on));
    (void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &idle, sizeof(idle));
    if (bytestream_open(s->config.loop, fd, &events, c, &c->stream) < 0) {
        component_free(c);
        return;
    }
    component_apply_limits(c);
    loop_timer_after(s->config.loop, &c->deadline, s->limits.sign_in_ms);
}

struct component_service *component_service_open(const struct component_config *config,
                                                 const struct c2s_limits *limits)
{
    struct component_service *s = mem_zeroed(1, sizeof(*s));
    s->config = *config;
    s->limits = *limits;
    return s;
}

void component_service_refresh(struct component_service *s, const struct c2s_limits *limits)
{
    s->limits = *limits;
    SLIST_EACH (c, &s->components, entry) {
        char proof[COMPONENT_PROOF_SIZE];
        component_apply_limits(c);
        if (c->domain &&
            (!component_secret(c, proof) || CRYPTO_memcmp(proof, c->proof, sizeof(proof)) != 0))
            component_end(c, STREAM_ERROR_NOT_AUTHORIZED, "the component's secret has changed");
    }
}

void component_service_end_all(struct component_service *s)
{
    SLIST_EACH (c, &s->components, entry)
        component_end(c, STREAM_ERROR_SYSTEM_SHUTDOWN, NULL);
}

void component_service_close(struct component_service *s, void (*closed)(void *arg), void *arg)
{
    s->is_closing = true;
    s->closed = closed;
    s->closed_arg = arg;
    component_service_end_all(s);
    if (!SLIST_EMPTY(&s->components))
        return;
    closed(arg);
    free(s);
}
