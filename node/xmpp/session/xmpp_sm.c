/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/session/xmpp_sm.h"

#include <string.h>

#include "base/event/loop.h"
#include "base/sys/metric.h"
#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "base/util/macros.h"
#include "node/im/core/im.h"
#include "node/im/core/packet.h"
#include "node/im/message/early_delivery.h"
#include "node/im/session/session.h"
#include "node/xmpp/core/stream_channel.h"
#include "node/xmpp/core/xmpp_metrics.h"
#include "node/xmpp/core/xmpp_session_state.h"
#include "proto/xml/xml_writer.h"
#include "proto/xmpp/core/stanza.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/ext/entity_query.h"
#include "proto/xmpp/stream/sm_stanza.h"

#define FLOW_PING_ID "confirm-delivery"

static void flow_set(const struct xmpp_session *f, struct wheel_timer *timer, uint64_t in_ms)
{
    struct loop *loop = im_worker_loop(f->worker);
    loop_timer_after(loop, timer, in_ms);
}

static void flow_cancel(const struct xmpp_session *f, struct wheel_timer *timer)
{
    wheel_cancel(loop_wheel(im_worker_loop(f->worker)), timer);
}

static void flow_render_get(const struct xmpp_session *f, struct span id,
                            struct xml_node *(*payload)(struct arena *), struct strbuf *out)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct xml_node *iq =
        stanza_new(&arena, STANZA_IQ, STANZA_GET, routing_domain(span_text(f->user)),
                   session_info_address(f->session), id);
    xml_node_add(iq, payload(&arena));
    xml_writer_node(out, iq, SPAN(XMPP_NS_CLIENT));
}

static struct xml_node *flow_info_query(struct arena *arena)
{
    return xml_node_new(arena, "query", XMPP_NS_DISCO_INFO);
}

/* ---- Confirming without stream management ------------------------------------------------ */

void xmpp_sm_will_write(struct xmpp_session *f, const struct packet *p)
{
    const bool is_stored = p->index || early_delivery_is(p);

    if (!f->flow.is_on && is_stored && p->kind <= PACKET_CHAT && !p->has_no_content)
        f->flow.unpinged++;
}

/* The ping bypasses the session's queue, which may be waiting for its answer. It is a
 * disco#info request, because the ping of XEP-0199 crashes go-sendxmpp 0.5. */
static void flow_ping(struct xmpp_session *f)
{
    CLEANUP(strbuf_done) struct strbuf out = {0};

    if (!f->session || f->flow.unpinged < (f->flow.is_asked ? XMPP_SM_PING_COUNT : 1))
        return;
    const uint64_t seq = session_sent(f->session);
    flow_render_get(f, SPAN(FLOW_PING_ID), flow_info_query, &out);
    stream_channel_write(f->channel, 0, strbuf_span(&out));
    strbuf_add(&f->flow.pings, span_of(&seq, sizeof(seq)));
    if (!f->flow.is_asked) /* the oldest ping sets the deadline */
        flow_set(f, &f->flow.ask, im_worker_settings(f->worker)->answer_within_ms);
    f->flow.unpinged = 0;
    f->flow.is_asked = true;
}

void xmpp_sm_drained(struct xmpp_session *f, uint64_t seq)
{
    f->flow.drained_seq = seq;
    if (f->session && !f->flow.is_on && !f->flow.is_asked)
        session_delivered(f->session, seq);
}

void xmpp_sm_answered(struct xmpp_session *f, struct span id)
{
    uint64_t seq = 0;

    if (!f->session || f->flow.pings.size == 0 || !span_equal(id, SPAN(FLOW_PING_ID)))
        return;
    memcpy(&seq, f->flow.pings.data, sizeof(seq));
    strbuf_consume(&f->flow.pings, sizeof(seq));
    f->flow.is_asked = f->flow.pings.size > 0;
    if (f->flow.is_asked)
        flow_set(f, &f->flow.ask, im_worker_settings(f->worker)->answer_within_ms);
    else
        flow_cancel(f, &f->flow.ask);
    if (!f->flow.is_asked && f->flow.unpinged == 0)
        seq = MAX(seq, f->flow.drained_seq);
    flow_ping(f);
    session_delivered(f->session, seq);
}

void xmpp_sm_closed(struct xmpp_session *f)
{
    if (f->session && !f->flow.is_on && f->flow.is_asked)
        session_delivered(f->session, f->flow.drained_seq);
}

/* ---- Sending acknowledgements ------------------------------------------------------------ */

static void flow_answer(struct xmpp_session *f)
{
    CLEANUP(strbuf_done) struct strbuf out = {0};
    const uint64_t safe = session_info_safe(f->session);

    sm_stanza_ack(&out, (uint32_t)safe);
    stream_channel_write(f->channel, 0, strbuf_span(&out));
    f->flow.is_ack_owed = safe < f->flow.counted;
    session_request_ack(f->session);
    flow_cancel(f, &f->flow.answer);
}

static void flow_answer_due(struct wheel_timer *timer, void *arg)
{
    struct xmpp_session *f = arg;
    (void)timer;
    if (f->session)
        flow_answer(f);
}

void xmpp_sm_requested(struct xmpp_session *f)
{
    if (!f->flow.is_on)
        return; /* XEP-0198, 4: valid only after <enable/> */
    if (session_info_safe(f->session) >= f->flow.counted) {
        flow_answer(f);
        return;
    }
    f->flow.is_ack_owed = true;
    session_request_ack(f->session);
    xmpp_sm_request_queued(f);
}

void xmpp_sm_request_queued(struct xmpp_session *f)
{
    if (f->flow.is_on && !wheel_is_set(&f->flow.answer))
        flow_set(f, &f->flow.answer, XMPP_SM_ANSWER_MS);
}

void xmpp_sm_safe_moved(struct xmpp_session *f)
{
    if (!f->flow.is_on || !f->flow.is_ack_owed || !f->session)
        return;
    if (session_info_safe(f->session) >= f->flow.counted)
        flow_answer(f);
    else
        session_request_ack(f->session); /* also for the stanzas since the request */
}

void xmpp_sm_counted(struct xmpp_session *f)
{
    f->flow.counted++;
}

/* ---- Requesting acknowledgements --------------------------------------------------------- */

static void flow_ask(struct xmpp_session *f)
{
    CLEANUP(strbuf_done) struct strbuf out = {0};

    sm_stanza_request(&out);
    stream_channel_write(f->channel, 0, strbuf_span(&out));
    metric_add(f->metrics->ack_requests, 1);
    if (!f->flow.is_asked) /* the oldest request sets the deadline */
        flow_set(f, &f->flow.ask, im_worker_settings(f->worker)->answer_within_ms);
    f->flow.is_asked = true;
}

void xmpp_sm_request_ack(void *arg)
{
    struct xmpp_session *f = arg;
    if (f->flow.is_on)
        flow_ask(f);
}

static void flow_ask_due(struct wheel_timer *timer, void *arg)
{
    struct xmpp_session *f = arg;
    (void)timer;
    if (!f->session)
        return;
    /* The answer may be in the input that the server has paused. */
    if (f->flow.is_asked && f->share.is_paused &&
        (f->share.task.is_waiting || f->share.is_window_closed))
        flow_set(f, &f->flow.ask, im_worker_settings(f->worker)->answer_within_ms);
    else if (f->flow.is_asked)
        xmpp_session_fail(f, STREAM_ERROR_CONNECTION_TIMEOUT, "no acknowledgement");
    else if (session_unacked(f->session) > 0)
        flow_ask(f);
}

/* The session's random ID spreads the late requests of a large room's occupants. */
static void flow_ask_later(struct xmpp_session *f)
{
    const bool is_soon =
        session_needs_ack(f->session) || session_unacked(f->session) >= XMPP_SM_ASK_COUNT;
    if (wheel_is_set(&f->flow.ask) && (f->flow.is_ask_soon || !is_soon))
        return;
    const uint64_t spread = (uint8_t)session_info_id(f->session).ptr[0];
    const uint64_t late_ms =
        SESSION_ACK_DELAY_MS - XMPP_SM_ASK_MS - XMPP_SM_JITTER_MS * spread / UINT8_MAX;
    f->flow.is_ask_soon = is_soon;
    flow_set(f, &f->flow.ask, is_soon ? XMPP_SM_ASK_MS : late_ms);
}

void xmpp_sm_wrote(struct xmpp_session *f)
{
    if (!f->session || (f->flow.is_on && f->flow.is_asked))
        return;
    if (!f->flow.is_on)
        flow_ping(f);
    else if (session_unacked(f->session) >= XMPP_SM_ASK_COUNT)
        flow_ask(f);
    else
        flow_ask_later(f);
}

void xmpp_sm_acked(struct xmpp_session *f, uint32_t h)
{
    if (!f->flow.is_on)
        return;
    /* Reset first: session_acked() may write queued stanzas, which can request a new ack. */
    f->flow.is_asked = false;
    flow_cancel(f, &f->flow.ask);
    if (session_acked(f->session, h) < 0) {
        xmpp_session_fail_count(f, h, session_sent(f->session));
        return;
    }
    if (f->session && !f->flow.is_asked && session_unacked(f->session) > 0)
        flow_ask_later(f);
}

/* ---- Idle clients ------------------------------------------------------------------------ */

void xmpp_sm_input_received(struct xmpp_session *f)
{
    flow_set(f, &f->silence, im_worker_settings(f->worker)->ping_after_idle_ms);
}

/* Probes an idle client with <r/> or a ping. If the client is gone, the TCP write fails. */
static void flow_silence_due(struct wheel_timer *timer, void *arg)
{
    struct xmpp_session *f = arg;
    CLEANUP(strbuf_done) struct strbuf out = {0};
    (void)timer;

    xmpp_sm_input_received(f);
    if (!f->session)
        return;
    if (f->flow.is_on) {
        if (!f->flow.is_asked)
            flow_ask(f);
        return;
    }
    flow_render_get(f, SPAN("alive"), entity_query_ping, &out);
    session_write(f->session, strbuf_span(&out));
}

/* ---- Lifecycle --------------------------------------------------------------------------- */

void xmpp_sm_open(struct xmpp_session *f)
{
    f->flow.answer = (struct wheel_timer){.expired = flow_answer_due, .arg = f};
    f->flow.ask = (struct wheel_timer){.expired = flow_ask_due, .arg = f};
    f->silence = (struct wheel_timer){.expired = flow_silence_due, .arg = f};
    xmpp_sm_input_received(f);
}

void xmpp_sm_stop(struct xmpp_session *f)
{
    flow_cancel(f, &f->flow.answer);
    flow_cancel(f, &f->flow.ask);
    flow_cancel(f, &f->silence);
    strbuf_done(&f->flow.pings);
    f->flow.is_on = false;
}

void xmpp_sm_start(struct xmpp_session *f, bool is_resumable, uint64_t h)
{
    flow_cancel(f, &f->flow.ask); /* the first <a/> covers what a ping would confirm */
    strbuf_done(&f->flow.pings);
    f->flow.unpinged = 0;
    f->flow.is_asked = false;
    f->flow.is_on = true;
    f->flow.is_resumable = is_resumable;
    f->flow.counted = h;
}
