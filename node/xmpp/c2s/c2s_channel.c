/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/c2s/c2s_channel.h"

#include <assert.h>
#include <netdb.h>
#include <stdio.h>

#include "base/event/loop.h"
#include "base/net/bytestream.h"
#include "base/sys/metric.h"
#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "node/im/core/im.h"
#include "node/xmpp/c2s/c2s_login_queue.h"
#include "node/xmpp/c2s/c2s_redirect.h"
#include "node/xmpp/c2s/c2s_state.h"
#include "node/xmpp/core/stream_channel.h"
#include "node/xmpp/core/xmpp_metrics.h"
#include "node/xmpp/session/xmpp_session.h"

enum {
    C2S_CHANNEL_RETRY_MS = 8,  /* retry interval when the mailbox is full */
    C2S_CHANNEL_DRAIN_MS = 50, /* polling interval for the kernel's send queue */
};

void c2s_channel_hand_up(struct c2s *c, const struct xml_reader_event *event)
{
    /* A client that requests the next page has read the previous one. */
    c2s_channel_look_drained(c);
    if (stream_channel_stanza(c->channel, event->arena, event->node) == 0)
        return;
    c->held = mem_zeroed(1, sizeof(*c->held));
    *c->held = *event; /* valid until the next call to the reader */
    c2s_hold(c, C2S_HOLD_MAILBOX);
    loop_timer_after(c->service->config.loop, &c->later, C2S_CHANNEL_RETRY_MS);
}

static void c2s_answered(void *arg, const struct stream_channel_answer *answer)
{
    struct c2s *c = arg;
    CLEANUP(strbuf_done) struct strbuf out = {0};
    c2s_login_queue_answered(c);
    if (!c->stream || xmpp_stream_is_closed(c->xmpp))
        return;

    const enum stanza_error_condition condition =
        (enum stanza_error_condition)answer->condition;
    enum xmpp_stream_action action = XMPP_STREAM_CONTINUE;
    switch (answer->kind) {
    case STREAM_CHANNEL_BOUND:
        c->is_bound = true;
        xmpp_stream_bound(c->xmpp, answer->address, answer->enabled, &out);
        break;
    case STREAM_CHANNEL_BIND_REFUSED:
        action = xmpp_stream_bind_refused(c->xmpp, condition, &out);
        break;
    case STREAM_CHANNEL_RESUMED:
        c->is_bound = true;
        xmpp_stream_resumed(c->xmpp, answer->address, xmpp_stream_request(c->xmpp)->previd,
                            answer->h, &out);
        break;
    case STREAM_CHANNEL_RESUME_REFUSED:
        action = xmpp_stream_resume_refused(c->xmpp, condition, answer->has_h, answer->h, &out);
        break;
    }
    c2s_continue(c, action, &out);
}

/* Records the output offset at which stanza seq ends. If the newest mark covers few bytes or
 * the ring is full, that mark is moved instead. */
static void c2s_mark_add(struct c2s *c, uint64_t seq)
{
    if (!c->marks)
        c->marks = mem_zeroed(C2S_MARKS_MAX, sizeof(*c->marks));
    const unsigned newest = (c->mark_first + c->mark_count - 1) % C2S_MARKS_MAX;
    const unsigned before = (newest + C2S_MARKS_MAX - 1) % C2S_MARKS_MAX;
    const uint64_t start = c->mark_count > 1 ? c->marks[before].end : 0;
    if (c->mark_count > 1 &&
        (c->mark_count == C2S_MARKS_MAX || c->marks[newest].end - start < C2S_MARK_BYTES)) {
        c->marks[newest] = (struct c2s_mark){seq, c->line_bytes};
        return;
    }
    c->marks[(c->mark_first + c->mark_count++) % C2S_MARKS_MAX] =
        (struct c2s_mark){seq, c->line_bytes};
}

/* The queue size includes TLS overhead, so this can underestimate the acknowledged output but
 * never overestimates it. */
void c2s_channel_look_drained(struct c2s *c)
{
    if (!c->stream || bytestream_is_closing(c->stream) || c->seq_drained == c->seq_written)
        return;
    const uint64_t queued = bytestream_queued(c->stream);
    uint64_t drained = c->seq_drained;
    for (; c->mark_count > 0; c->mark_count--) {
        const struct c2s_mark *mark = &c->marks[c->mark_first];
        if (queued > 0 && mark->end + queued > c->line_bytes)
            break;
        drained = mark->seq;
        c->mark_first = (c->mark_first + 1) % C2S_MARKS_MAX;
    }
    if (drained != c->seq_drained) {
        c->seq_drained = drained;
        stream_channel_drained(c->channel, drained);
    }
    if (c->seq_drained == c->seq_written)
        return;
    loop_timer_after(c->service->config.loop, &c->drain, C2S_CHANNEL_DRAIN_MS);
}

void c2s_channel_drain_due(struct wheel_timer *timer, void *arg)
{
    (void)timer;
    c2s_channel_look_drained(arg);
}

static void c2s_channel_write(void *arg, uint64_t seq, struct span bytes)
{
    struct c2s *c = arg;
    if (!c->stream || bytestream_is_closing(c->stream))
        return;
    c2s_write(c, bytes);
    c->line_bytes += bytes.size;
    if (seq > c->seq_written) {
        c->seq_written = seq;
        c2s_mark_add(c, seq);
    }
}

void c2s_channel_count_write(void *arg)
{
    const struct c2s *c = arg;
    metric_add(c->service->config.sign_in.metrics->writes, 1);
}

static void c2s_channel_pause(void *arg, bool is_paused)
{
    if (is_paused)
        c2s_hold(arg, C2S_HOLD_WINDOW);
    else
        c2s_unhold(arg, C2S_HOLD_WINDOW);
}

static void c2s_channel_shut(void *arg, struct span last)
{
    struct c2s *c = arg;
    if (!c->stream || bytestream_is_closing(c->stream))
        return;
    if (last.size == 0) {
        c2s_end(c, false);
        return;
    }
    CLEANUP(strbuf_done) struct strbuf out = {0};
    strbuf_add(&out, last);
    c2s_carry_out(c, xmpp_stream_ended(c->xmpp, &out), &out);
}

static void c2s_channel_released(void *arg)
{
    struct c2s *c = arg;
    assert(!c->stream); /* release only follows stream_channel_gone() */
    c->channel = NULL;
    c2s_free(c);
}

static const struct stream_channel_lower c2s_channel_lower = {.answered = c2s_answered,
                                                              .write = c2s_channel_write,
                                                              .pause = c2s_channel_pause,
                                                              .shut = c2s_channel_shut,
                                                              .released = c2s_channel_released};

/* Creates the channel and the session's end of it. Returns 0, or the error with which the
 * user's worker refused it. */
static int c2s_open_channel(struct c2s *c)
{
    if (c->channel)
        return 0;
    struct c2s_config *config = &c->service->config;
    const struct span user = xmpp_stream_user(c->xmpp);
    struct stream_channel *channel =
        stream_channel_new(config->loop, &c2s_channel_lower, c, im_loop_of(config->im, user));

    char host[NI_MAXHOST] = "", port[NI_MAXSERV] = "", address[NI_MAXHOST + NI_MAXSERV];
    (void)getnameinfo((const struct sockaddr *)&c->peer, sizeof(c->peer), host, sizeof(host),
                      port, sizeof(port), NI_NUMERICHOST | NI_NUMERICSERV);
    (void)snprintf(address, sizeof(address), "%s:%s", host, port);
    CLEANUP(strbuf_done) struct strbuf failover_target = {0};
    c2s_redirect_failover_target(c, user, &failover_target);
    const struct xmpp_session_client client = {
        .user = user,
        .login_index = c->login_index,
        .is_sso = c->is_sso,
        .login = c->login,
        .peer = c->peer,
        .penalty = config->sign_in.penalty,
        .lang = xmpp_stream_lang(c->xmpp),
        .address = span_text(strcmp(port, "0") == 0 ? host : address), /* behind a proxy */
        .transport = c->listener_kind == C2S_LISTENER_BOSH ? "BOSH"
                     : c->web                              ? "WebSocket"
                                                           : "TCP",
        .tls = c->listener_kind == C2S_LISTENER_BOSH
                   ? SPAN("HTTPS")
                   : span_text(bytestream_tls_version(c->stream)),
        .failover_target = strbuf_span(&failover_target),
        .metrics = config->sign_in.metrics,
        .pool = config->pool,
        .admin = config->admin,
        .uploads = config->uploads};
    const int rc = xmpp_session_start(config->im, channel, &client);
    if (rc < 0) {
        stream_channel_free(channel);
        return rc;
    }
    c->channel = channel;
    return 0;
}

static unsigned c2s_bind_options(const struct sasl_stanza *sasl2)
{
    if (!sasl2)
        return 0;
    return STREAM_CHANNEL_OPTION_BIND2 | (sasl2->has_acks ? STREAM_CHANNEL_OPTION_ACKS : 0U) |
           (sasl2->wants_resume ? STREAM_CHANNEL_OPTION_RESUMABLE : 0U) |
           (sasl2->has_carbons ? STREAM_CHANNEL_OPTION_CARBONS : 0U) |
           (sasl2->is_inactive ? STREAM_CHANNEL_OPTION_INACTIVE : 0U);
}

/* Reading pauses until the session answers. */
void c2s_channel_ask(struct c2s *c, enum xmpp_stream_action action)
{
    const struct xmpp_stream_request *request = xmpp_stream_request(c->xmpp);

    c2s_hold(c, C2S_HOLD_ANSWER);
    if (c2s_open_channel(c) < 0)
        c2s_fail(c, STREAM_ERROR_RESOURCE_CONSTRAINT, NULL);
    else if (action == XMPP_STREAM_BIND)
        stream_channel_bind(c->channel, request->resource, c2s_bind_options(request->sasl2));
    else
        stream_channel_resume(c->channel, request->previd, request->h);
}
