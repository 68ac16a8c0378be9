/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/transport/sip_websocket.h"

#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "base/util/utf8.h"
#include "proto/http/http1.h"
#include "proto/http/websocket.h"
#include "proto/sip/sip_msg.h"

struct sip_websocket {
    struct http1 *http; /* NULL after the handshake */
    struct websocket frames;
    bool is_refused;
};

static void sip_websocket_requested(struct http_exchange *x, void *arg)
{
    CLEANUP(strbuf_done) struct strbuf accept = {0};
    struct sip_websocket *w = arg;
    const int status = websocket_handshake(&x->request, "sip", &accept);
    if (status) {
        const struct http_msg_field version = {SPAN("sec-websocket-version"), SPAN("13")};
        w->is_refused = true;
        http_msg_head(x, status, &version, 1);
        http_msg_body(
            x, SPAN("This port requires a WebSocket with the sip subprotocol (RFC 7118).\n"));
    } else {
        const struct http_msg_field fields[] = {
            {SPAN("upgrade"), SPAN("websocket")},
            {SPAN("connection"), SPAN("upgrade")},
            {SPAN("sec-websocket-accept"), strbuf_span(&accept)},
            {SPAN("sec-websocket-protocol"), SPAN("sip")},
        };
        http_msg_head(x, 101, fields, COUNT_OF(fields));
    }
    http_msg_end(x, NULL, 0);
}

/* Each request is answered at once, so none is cancelled and no output comes later. */
static void sip_websocket_cancelled(struct http_exchange *x, void *arg)
{
    (void)x;
    (void)arg;
}

static void sip_websocket_wrote(void *arg)
{
    (void)arg;
}

struct sip_websocket *sip_websocket_new(void)
{
    struct sip_websocket *w = mem_zeroed(1, sizeof(*w));
    const struct http_msg_events events = {.requested = sip_websocket_requested,
                                           .cancelled = sip_websocket_cancelled,
                                           .wrote = sip_websocket_wrote,
                                           .arg = w};
    w->http = http1_new(0, &events);
    w->frames = (struct websocket){.message_max = SIP_MSG_SIZE_MAX, .accepts_binary = true};
    return w;
}

void sip_websocket_free(struct sip_websocket *w)
{
    if (!w)
        return;
    http1_free(w->http);
    websocket_done(&w->frames);
    free(w);
}

/* Returns false if the handshake has failed. */
static bool sip_websocket_shake_hands(struct sip_websocket *w, struct span bytes,
                                      struct strbuf *out)
{
    const int rc = http1_receive(w->http, bytes);
    http1_fetch(w->http, out);
    const struct span rest = http1_rest(w->http);
    if (rc < 0 || w->is_refused)
        return false;
    if (!span_is_none(rest)) {
        websocket_feed(&w->frames, rest);
        http1_free(STEAL(w->http));
    }
    return true;
}

enum sip_websocket_event sip_websocket_feed(struct sip_websocket *w, struct span *input,
                                            struct strbuf *out, struct span *ret_message)
{
    struct websocket_event event;
    const struct span bytes = *input;
    *input = span_from(bytes, bytes.size);
    if (!w->http && bytes.size > 0)
        websocket_feed(&w->frames, bytes);
    else if (w->http && !sip_websocket_shake_hands(w, bytes, out))
        return SIP_WEBSOCKET_END;
    while (websocket_next(&w->frames, &event) == 1) {
        if (event.kind == WEBSOCKET_CLOSE || event.kind == WEBSOCKET_FAILED) {
            websocket_close(out, event.code);
            return SIP_WEBSOCKET_END;
        }
        if (event.kind == WEBSOCKET_PING) {
            websocket_pong(out, event.payload);
        } else if (event.kind != WEBSOCKET_PONG && span_is(event.payload, "\r\n\r\n")) {
            websocket_text(out, SPAN("\r\n")); /* RFC 7118, 6 */
        } else if (event.kind != WEBSOCKET_PONG) {
            *ret_message = event.payload;
            return SIP_WEBSOCKET_MESSAGE;
        }
    }
    return SIP_WEBSOCKET_MORE;
}

bool sip_websocket_is_inside(const struct sip_websocket *w)
{
    return w->frames.is_in_piece || w->frames.is_in_message;
}

void sip_websocket_frame(struct strbuf *out, struct span message)
{
    if (utf8_is_valid(message))
        websocket_text(out, message);
    else
        websocket_binary(out, message);
}
