/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/sip/sip_render.h"

#include <ctype.h>

#include "proto/auth/sip_digest.h"
#include "proto/sip/sip_text.h"

enum { RENDER_UUID_SIZE = 32 };

static const struct {
    unsigned status;
    const char *phrase;
} render_phrases[] = {
    {200, "OK"},
    {202, "Accepted"},
    {204, "No Notification"},
    {302, "Moved Temporarily"},
    {400, "Bad Request"},
    {401, "Unauthorized"},
    {403, "Forbidden"},
    {404, "Not Found"},
    {405, "Method Not Allowed"},
    {406, "Not Acceptable"},
    {408, "Request Timeout"},
    {410, "Gone"},
    {412, "Conditional Request Failed"},
    {413, "Request Entity Too Large"},
    {415, "Unsupported Media Type"},
    {416, "Unsupported URI Scheme"},
    {420, "Bad Extension"},
    {421, "Extension Required"},
    {423, "Interval Too Brief"},
    {480, "Temporarily Unavailable"},
    {481, "Call/Transaction Does Not Exist"},
    {482, "Loop Detected"},
    {483, "Too Many Hops"},
    {484, "Address Incomplete"},
    {486, "Busy Here"},
    {488, "Not Acceptable Here"},
    {489, "Bad Event"},
    {500, "Server Internal Error"},
    {501, "Not Implemented"},
    {502, "Bad Gateway"},
    {503, "Service Unavailable"},
    {504, "Server Time-out"},
    {505, "Version Not Supported"},
    {513, "Message Too Large"},
    {603, "Decline"},
};

const char *sip_render_phrase(unsigned status)
{
    for (size_t i = 0; i < COUNT_OF(render_phrases); i++)
        if (render_phrases[i].status == status)
            return render_phrases[i].phrase;
    return status < 300 ? "OK" : "Error";
}

/* Adds received and rport to the first entry of the topmost Via field. */
static void render_top_via(struct strbuf *out, struct span entries,
                           const struct sip_msg_via *via,
                           const struct sip_render_response *response)
{
    struct span params = sip_text_next(&entries, ',');
    const bool has_rport = sip_text_param(params, "rport").ptr != NULL;
    strbuf_add(out, sip_text_next(&params, ';'));
    for (struct span param; (param = sip_text_next(&params, ';')).ptr;) {
        if (sip_text_param(param, "rport").ptr || sip_text_param(param, "received").ptr)
            continue;
        strbuf_add_byte(out, ';');
        strbuf_add(out, param);
    }
    if (has_rport || !span_equal(via->host, response->source)) {
        strbuf_add(out, SPAN(";received="));
        strbuf_add(out, response->source);
    }
    if (has_rport) {
        strbuf_add(out, SPAN(";rport="));
        strbuf_add_number(out, response->source_port);
    }
    if (entries.size > 0) {
        strbuf_add_byte(out, ',');
        strbuf_add(out, entries);
    }
}

static bool render_is_copied(struct span name, const struct sip_render_response *response)
{
    return span_equal(name, SPAN("Via")) || span_equal(name, SPAN("From")) ||
           span_equal(name, SPAN("To")) || span_equal(name, SPAN("Call-ID")) ||
           span_equal(name, SPAN("CSeq")) ||
           (response->has_record_route && span_equal(name, SPAN("Record-Route")));
}

void sip_render_response_head(struct strbuf *out, const struct sip_msg *request,
                              const struct sip_render_response *response)
{
    bool is_top = true;
    strbuf_add(out, SPAN("SIP/2.0 "));
    strbuf_add_number(out, response->status);
    strbuf_add_byte(out, ' ');
    strbuf_add_text(out,
                    response->reason ? response->reason : sip_render_phrase(response->status));
    strbuf_add(out, SPAN("\r\n"));
    for (size_t i = 0; i < request->header_count; i++) {
        const struct sip_msg_header *header = &request->headers[i];
        if (!render_is_copied(header->name, response))
            continue;
        strbuf_add(out, header->name);
        strbuf_add(out, SPAN(": "));
        if (is_top && span_equal(header->name, SPAN("Via"))) {
            render_top_via(out, header->value, &request->via, response);
            is_top = false;
        } else {
            strbuf_add(out, header->value);
        }
        if (span_equal(header->name, SPAN("To")) && !sip_text_param(header->value, "tag").ptr) {
            strbuf_add(out, SPAN(";tag="));
            strbuf_add(out, response->to_tag);
        }
        strbuf_add(out, SPAN("\r\n"));
    }
    sip_render_session(out, sip_render_session_of(request));
}

void sip_render_body(struct strbuf *out, struct span content_type, struct span body)
{
    if (body.size > 0)
        sip_text_add_header(out, "Content-Type", content_type);
    sip_text_add_number(out, "Content-Length", body.size);
    strbuf_add(out, SPAN("\r\n"));
    strbuf_add(out, body);
}

struct span sip_render_session_of(const struct sip_msg *message)
{
    const struct span uuid = sip_text_value(sip_msg_header(message, "Session-ID"));
    for (size_t i = 0; i < uuid.size; i++)
        if (!isxdigit((uint8_t)uuid.ptr[i]))
            return SPAN_NONE;
    return uuid.size == RENDER_UUID_SIZE ? uuid : SPAN_NONE;
}

void sip_render_session(struct strbuf *out, struct span remote_uuid)
{
    char ours[SIP_DIGEST_HEX_MAX];
    if (remote_uuid.size == 0)
        return;
    sip_digest_ha1(SIP_DIGEST_SHA256, SPAN("Session-ID"), SPAN("presenced"), remote_uuid, ours);
    ours[12] = '4'; /* version and variant (RFC 4122, 4.4) */
    ours[16] = '8';
    strbuf_printf(out, "Session-ID: %.*s;remote=%.*s\r\n", (int)RENDER_UUID_SIZE, ours,
                  SPAN_ARG(remote_uuid));
}
