/* SPDX-License-Identifier: Apache-2.0 */
#include "node/federation/federation_stream.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <uv.h>

#include "base/net/bytestream.h"
#include "base/sys/entropy.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/err.h"

enum {
    FEDERATION_BURST_S = 4,
    FEDERATION_KEEPALIVE_S = 60,
    FEDERATION_UNACKNOWLEDGED_MS = 60000, /* then TCP drops the connection */
    FEDERATION_ENVELOPE_SIZE = 16 << 10,  /* bytes that a server may add to a stanza */
    FEDERATION_OUTPUT_MAX = 64 << 20,     /* a room message is written once per occupant */
    FEDERATION_REASON_MAX = 200,
};

bool federation_stream_is_open(const struct federation_stream *s)
{
    return s->socket && !bytestream_is_closing(s->socket);
}

bool federation_stream_is_secure(const struct federation_stream *s)
{
    return s->socket && bytestream_tls(s->socket);
}

/* ---- Writing ---------------------------------------------------------------------------- */

void federation_stream_write(struct federation_stream *s, struct span bytes)
{
    if (s->socket)
        bytestream_write(s->socket, bytes);
}

void federation_stream_send_header(struct federation_stream *s,
                                   const struct server_stream_element *header)
{
    CLEANUP(strbuf_done) struct strbuf out = {0};

    server_stream_write_header(&out, header);
    federation_stream_write(s, strbuf_span(&out));
    s->has_sent_header = true;
}

void federation_stream_send_dialback(struct federation_stream *s,
                                     const struct server_stream_element *e)
{
    CLEANUP(strbuf_done) struct strbuf out = {0};

    server_stream_write_dialback(&out, e);
    federation_stream_write(s, strbuf_span(&out));
}

void federation_stream_close(struct federation_stream *s)
{
    if (!federation_stream_is_open(s))
        return;
    if (s->has_sent_header)
        federation_stream_write(s, SPAN("</stream:stream>"));
    bytestream_close(s->socket);
}

void federation_stream_fail(struct federation_stream *s, enum stream_error_condition condition,
                            const char *text)
{
    CLEANUP(strbuf_done) struct strbuf out = {0};

    if (!federation_stream_is_open(s))
        return;
    strbuf_add_text(&s->why, text ? text : stream_error_name(condition));
    if (!s->has_sent_header) /* RFC 6120, 4.9.1.2 */
        federation_stream_send_header(s, &(struct server_stream_element){0});
    stream_error_format(&out, condition, text, SPAN_NONE);
    federation_stream_write(s, strbuf_span(&out));
    federation_stream_close(s);
}

/* ---- Reading ---------------------------------------------------------------------------- */

/* error: the stream error received, or NULL for the closing tag. */
static void federation_stream_ended(struct federation_stream *s,
                                    const struct server_stream_element *error)
{
    if (error) {
        strbuf_add_text(&s->why, "the other server ended the stream: ");
        if (error->type.size + error->text.size <= FEDERATION_REASON_MAX)
            strbuf_add(&s->why, error->type);
        if (error->text.size && error->type.size + error->text.size <= FEDERATION_REASON_MAX)
            strbuf_printf(&s->why, " (%.*s)", SPAN_ARG(error->text));
        else if (error->type.size + error->text.size > FEDERATION_REASON_MAX)
            strbuf_add_text(&s->why, "an overlong error");
    }
    if (s->events->ending)
        s->events->ending(s);
    federation_stream_close(s);
}

static void federation_stream_take(struct federation_stream *s,
                                   const struct xml_reader_event *event)
{
    struct server_stream_element e;

    if (event->kind == XML_READER_FAILED) {
        federation_stream_fail(s, stream_error_of_reader(event->error), event->why);
    } else if (event->kind == XML_READER_CLOSED) {
        federation_stream_ended(s, NULL);
    } else if (event->kind == XML_READER_OPENED) {
        const struct stream_header_fault fault = server_stream_parse_header(event, &e);
        if (fault.is_fault)
            federation_stream_fail(s, fault.condition, fault.text);
        else
            s->events->opened(s, &e);
    } else {
        e = server_stream_parse(event->node, event->arena);
        if (e.kind == SERVER_STREAM_ERROR)
            federation_stream_ended(s, &e);
        else
            s->events->element(s, &e, event);
    }
}

static bool federation_stream_is_admitted(struct federation_stream *s)
{
    return scheduler_admits(s->context->worker, &s->task, SCHEDULER_SERVER,
                            SCHEDULER_COST_PROPOSAL);
}

static void federation_stream_parse(struct federation_stream *s)
{
    struct xml_reader_event event;

    while (federation_stream_is_open(s) && !s->task.is_waiting &&
           xml_reader_next(s->reader, &event) == 1) {
        const bool is_presence =
            event.kind == XML_READER_ELEMENT && span_is(event.node->name, "presence");
        federation_stream_take(s, &event);
        if (s->is_restarting)
            xml_reader_restart(s->reader, false);
        s->is_restarting = false;
        if (is_presence && federation_stream_is_open(s) && !federation_stream_is_admitted(s))
            bytestream_pause(s->socket);
    }
    if (s->events->idle)
        s->events->idle(s);
}

static void federation_stream_scheduled(struct scheduler_task *task)
{
    struct federation_stream *s = CONTAINER_OF(task, struct federation_stream, task);

    federation_stream_parse(s);
    federation_stream_hold(s, s->is_held);
}

static void federation_stream_received(struct span bytes, void *arg)
{
    struct federation_stream *s = arg;
    struct loop *loop = s->context->loop;
    const uint32_t rate = (uint32_t)s->context->settings.rate;
    const uint32_t burst =
        rate < UINT32_MAX / FEDERATION_BURST_S ? FEDERATION_BURST_S * rate : rate;

    xml_reader_feed(s->reader, bytes);
    federation_stream_parse(s);
    const uint64_t wait_ms =
        token_bucket_charge(&s->bucket, rate, burst, bytes.size, loop_now_ms(loop));
    if (wait_ms == 0 || !federation_stream_is_open(s))
        return;
    bytestream_pause(s->socket);
    loop_timer_after(loop, &s->throttle, wait_ms);
}

void federation_stream_hold(struct federation_stream *s, bool is_held)
{
    s->is_held = is_held;
    if (!federation_stream_is_open(s))
        return;
    if (is_held)
        bytestream_pause(s->socket);
    else if (!wheel_is_set(&s->throttle) && !s->task.is_waiting)
        bytestream_resume(s->socket);
}

static void federation_stream_unthrottle(struct wheel_timer *timer, void *arg)
{
    struct federation_stream *s = arg;
    (void)timer;
    federation_stream_hold(s, s->is_held);
}

void federation_stream_restart(struct federation_stream *s)
{
    s->is_restarting = true;
    s->has_sent_header = false;
}

void federation_stream_established(struct federation_stream *s)
{
    struct xml_reader_limits limits = xml_reader_limits_standard;

    limits.element_size = s->context->stanza_max + FEDERATION_ENVELOPE_SIZE;
    xml_reader_set_limits(s->reader, &limits);
    wheel_cancel(loop_wheel(s->context->loop), &s->deadline);
}

/* ---- Opening and closing ---------------------------------------------------------------- */

static void federation_stream_timed_out(struct wheel_timer *timer, void *arg)
{
    (void)timer;
    federation_stream_fail(arg, STREAM_ERROR_CONNECTION_TIMEOUT,
                           "the negotiation took more than 30 seconds");
}

static void federation_stream_closed(int rc, void *arg)
{
    struct federation_stream *s = arg;
    struct federation_context *context = s->context;

    if (s->why.size == 0 && rc < 0)
        strbuf_printf(&s->why, "the connection %s (%s)",
                      rc == ERR_TLS ? "failed in TLS" : "was lost", err_name(rc));
    s->socket = NULL;
    s->events->closed(s);
    federation_context_release(context);
}

int federation_stream_open(struct federation_stream *s, struct federation_context *context,
                           const struct federation_stream_events *events, int fd)
{
    static const struct bytestream_events socket_events = {
        .received = federation_stream_received, .closed = federation_stream_closed};
    const int on = 1, idle_s = FEDERATION_KEEPALIVE_S, wait_ms = FEDERATION_UNACKNOWLEDGED_MS;
    const uint64_t now_ms = loop_now_ms(context->loop);
    unsigned long salt = 0;

    *s = (struct federation_stream){
        .context = context,
        .events = events,
        .deadline = {.expired = federation_stream_timed_out, .arg = s},
        .throttle = {.expired = federation_stream_unthrottle, .arg = s},
        .task.run = federation_stream_scheduled,
        .bucket = {.left = (int64_t)context->settings.rate, .at_ms = now_ms}};
    (void)setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof(on));
    (void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &idle_s, sizeof(idle_s));
    (void)setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &wait_ms, sizeof(wait_ms));
    const int rc = bytestream_open(context->loop, fd, &socket_events, s, &s->socket);
    if (rc < 0)
        return rc;
    entropy_fill(&salt, sizeof(salt));
    s->reader = xml_reader_new(&xml_reader_limits_unauthenticated, salt);
    bytestream_set_output_max(s->socket, FEDERATION_OUTPUT_MAX);
    wheel_set(loop_wheel(context->loop), &s->deadline,
              now_ms + FEDERATION_STREAM_NEGOTIATION_MS);
    federation_context_hold(context);
    return 0;
}

void federation_stream_done(struct federation_stream *s)
{
    wheel_cancel(loop_wheel(s->context->loop), &s->deadline);
    wheel_cancel(loop_wheel(s->context->loop), &s->throttle);
    scheduler_cancel(s->context->worker, &s->task);
    xml_reader_free(STEAL(s->reader));
    strbuf_done(&s->why);
}
