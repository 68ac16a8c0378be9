/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as a SIP message. Its response has only whole, clean lines; that of a good request
 * parses back to the same dialog; and its URIs and addresses survive being written again. */
#include <stdint.h>
#include <stdlib.h>

#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "base/util/utf8.h"
#include "proto/sip/sip_address.h"
#include "proto/sip/sip_render.h"
#include "proto/sip/sip_text.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void require_true(bool is_true)
{
    if (!is_true)
        abort();
}

static void check_uri(const struct sip_msg_uri *uri)
{
    CLEANUP(arena_done) struct arena arena = {0};
    CLEANUP(strbuf_done) struct strbuf text = {0};
    struct span address, again;
    struct sip_msg_uri parsed;
    (void)sip_msg_uri_parse(uri->text, &arena, &parsed);
    if (sip_address_from_uri(uri, &arena, &address) < 0)
        return;
    sip_address_to_uri(&text, address);
    require_true(strcspn(text.data, " \r\n<>\"") == text.size);
    if (sip_address_from_text(strbuf_span(&text), &arena, &again) == 0 &&
        span_index(address, '\\') == address.size)
        require_true(span_equal(address, again));
}

static void check_response(const struct sip_msg *request)
{
    CLEANUP(strbuf_done) struct strbuf out = {0};
    struct sip_msg *response = NULL;
    const struct sip_render_response head = {.status = 200,
                                             .to_tag = SPAN("t"),
                                             .source = SPAN("192.0.2.1"),
                                             .has_record_route = true};
    sip_render_response_head(&out, request, &head);
    require_true(utf8_is_valid(strbuf_span(&out)) && strlen(out.data) == out.size &&
                 !strstr(out.data, "\r\n\r\n"));
    for (size_t i = 1; i < out.size; i++)
        require_true((out.data[i] == '\n') == (out.data[i - 1] == '\r'));
    sip_render_body(&out, SPAN_NONE, SPAN_NONE);
    if (request->fault || sip_msg_parse(strbuf_span(&out), &response) < 0)
        return;
    require_true(span_equal(response->call_id, request->call_id) &&
                 response->cseq == request->cseq && response->method == request->method &&
                 span_equal(response->from.tag, request->from.tag) &&
                 span_equal(response->record_route, request->record_route));
    sip_msg_free(response);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct sip_msg *m = NULL;
    if (sip_msg_parse(span_of(data, size), &m) < 0)
        return 0;
    if (!m->status)
        check_response(m);
    if (!m->fault) {
        check_uri(&m->from.uri);
        for (size_t i = 0; i < m->contact_count; i++)
            check_uri(&m->contacts[i].uri);
        (void)sip_msg_accepts(m, "application/pidf+xml");
        (void)sip_text_param(sip_msg_header(m, "Event"), "max-rate");
    }
    sip_msg_free(m);
    return 0;
}
