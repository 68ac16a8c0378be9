/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/core/sip_incoming.h"

#include "base/sys/failed_read.h"
#include "base/sys/log.h"
#include "base/util/cleanup.h"
#include "base/util/hex.h"
#include "cluster/services/config/cluster_settings.h"
#include "node/sip/core/sip_requests.h"
#include "node/sip/transport/sip_connection.h"
#include "proto/sip/sip_render.h"
#include "proto/sip/sip_text.h"

enum { INCOMING_RETRY_S = 5, INCOMING_EXPIRES_S = 3600 };

/* The To tag. It is the same for each retransmission, as a stateless response requires (RFC
 * 3261, 8.2.7). */
static struct span incoming_tag(const struct sip_msg *m, char digits[2 * sizeof(uint64_t)])
{
    const uint64_t hash = hashmap_hash(m->call_id) + m->cseq;
    return hex_write(span_of(&hash, sizeof(hash)), digits);
}

void sip_incoming_reply(struct sip_incoming *request,
                        const struct sip_incoming_response *response)
{
    CLEANUP(strbuf_done) struct strbuf source = {0};
    char tag[2 * sizeof(uint64_t)];
    const struct sip_msg *m = request->message;
    struct sip_transport *transport = request->context->transport;
    struct strbuf *out = sip_requests_buffer(request->context->requests);
    sip_hop_add_address(&source, &request->source);
    const struct sip_render_response head = {
        .status = response->status,
        .reason = response->reason,
        .to_tag = response->to_tag.size ? response->to_tag : incoming_tag(m, tag),
        .source = strbuf_span(&source),
        .source_port = request->source.port,
        .has_record_route = response->is_for_dialog};
    sip_render_response_head(out, m, &head);
    if (response->is_for_dialog)
        sip_transport_add_contact(transport, out, &request->source,
                                  m->uri.scheme == SIP_MSG_SIPS);
    strbuf_add(out, response->headers);
    if (response->warning) {
        strbuf_add(out, SPAN("Warning: 399 presenced "));
        sip_text_add_quoted(out, span_text(response->warning));
        strbuf_add(out, SPAN("\r\n"));
    }
    sip_render_body(out, SPAN_NONE, SPAN_NONE);
    if (m->method == SIP_MSG_NOTIFY && response->status == 200) { /* it matched a dialog */
        struct sip_connection *connection = sip_connection_find(transport, &request->source);
        if (connection)
            sip_connection_admit(connection, false);
    }
    log_debug("sip: request answered", LOG_SPAN("method", m->method_name),
              LOG_SPAN("uri", m->uri.text), LOG_U64("status", response->status),
              LOG_STR("why", response->warning), LOG_STR("source", source.data),
              LOG_SPAN("sender", request->sender), LOG_SPAN("call_id", m->call_id),
              LOG_SPAN("session_id", sip_render_session_of(m)));
    sip_requests_complete(request, response->status);
}

void sip_incoming_reply_status(struct sip_incoming *request, unsigned status,
                               const char *warning)
{
    CLEANUP(strbuf_done) struct strbuf header = {0};
    if (status >= 400 && failed_read_is_noted()) {
        status = 503;
        warning = FAILED_READ_TEXT;
    }
    if (status == 503)
        sip_text_add_number(&header, "Retry-After", INCOMING_RETRY_S);
    sip_incoming_reply(
        request, &(struct sip_incoming_response){
                     .status = status, .warning = warning, .headers = strbuf_span(&header)});
}

uint32_t sip_incoming_lifetime(const struct sip_incoming *request)
{
    const uint32_t max = (uint32_t)(request->context->settings->sip_expires_max_ms / 1000);
    const struct sip_msg *m = request->message;
    const uint32_t asked = m->has_expires ? m->expires : INCOMING_EXPIRES_S;
    return MIN(asked, max);
}

bool sip_incoming_grant(struct sip_incoming *request, const struct sip_msg_contact *contact,
                        uint32_t *ret_seconds)
{
    CLEANUP(strbuf_done) struct strbuf header = {0};
    const struct cluster_settings *settings = request->context->settings;
    const struct sip_msg *m = request->message;
    const uint32_t max = (uint32_t)(settings->sip_expires_max_ms / 1000);
    const uint32_t min = (uint32_t)(settings->sip_expires_min_ms / 1000);
    uint32_t asked = m->has_expires ? m->expires : INCOMING_EXPIRES_S;
    if (contact && contact->has_expires)
        asked = contact->expires;
    *ret_seconds = MIN(asked, max);
    if (asked == 0 || asked >= min || asked >= max)
        return true;
    sip_text_add_number(&header, "Min-Expires", MIN(min, max));
    sip_incoming_reply(request, &(struct sip_incoming_response){
                                    .status = 423, .headers = strbuf_span(&header)});
    return false;
}
