/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/sip/body/imdn.h"

#include <ctype.h>
#include <inttypes.h>

#include "base/util/utf8.h"
#include "proto/sip/sip_text.h"
#include "proto/xml/xml_builder.h"

#define IMDN_NS "urn:ietf:params:xml:ns:imdn"

const char *imdn_parse(struct span body, struct arena *arena, struct imdn *ret_notification)
{
    struct xml_node *root = NULL;
    const char *error = NULL;
    if (body_xml_root(NULL, body, "imdn", IMDN_NS, arena, &root, &error) < 0)
        return error;
    *ret_notification =
        (struct imdn){.message_id = body_xml_text(xml_node_child(root, "message-id", IMDN_NS)),
                      .datetime = body_xml_text(xml_node_child(root, "datetime", IMDN_NS))};
    for (const struct xml_node *n = xml_node_child(root, NULL, IMDN_NS); n;
         n = xml_node_next(n, NULL, IMDN_NS)) {
        const struct xml_node *status = xml_node_child(n, "status", IMDN_NS);
        if (status && xml_node_child(status, "delivered", IMDN_NS))
            ret_notification->status = IMDN_DELIVERED;
        else if (status && xml_node_child(status, "displayed", IMDN_NS))
            ret_notification->status = IMDN_DISPLAYED;
        else if (status && xml_node_child(status, "failed", IMDN_NS))
            ret_notification->status = IMDN_FAILED;
    }
    return ret_notification->message_id.size > 0 ? NULL : "the notification has no message-id";
}

void imdn_render(struct strbuf *out, const struct imdn *notification)
{
    const bool is_display = notification->status == IMDN_DISPLAYED;
    const char *delivery = notification->status == IMDN_FAILED ? "failed" : "delivered";
    struct xml_builder b = {.out = *out};
    xml_builder_declaration(&b);
    xml_builder_open(&b, "imdn");
    xml_builder_attr(&b, "xmlns", SPAN(IMDN_NS));
    xml_builder_leaf_span(&b, "message-id", notification->message_id);
    xml_builder_leaf_span(&b, "datetime", notification->datetime);
    xml_builder_open(&b, is_display ? "display-notification" : "delivery-notification");
    xml_builder_open(&b, "status");
    xml_builder_open(&b, is_display ? "displayed" : delivery);
    (void)xml_builder_finish(&b);
    *out = b.out;
}

unsigned imdn_read_wanted(struct span field)
{
    unsigned wanted = 0;
    for (struct span item; (item = sip_text_next(&field, ',')).ptr;) {
        item = sip_text_value(item);
        wanted |= sip_text_is(item, "positive-delivery") ? IMDN_DELIVERED : 0;
        wanted |= sip_text_is(item, "negative-delivery") ? IMDN_FAILED : 0;
        wanted |= sip_text_is(item, "display") ? IMDN_DISPLAYED : 0;
    }
    return wanted;
}

static bool imdn_is_printable(struct span text)
{
    for (size_t i = 0; i < text.size; i++)
        if (text.ptr[i] <= ' ' || text.ptr[i] > '~')
            return false;
    return text.size > 0;
}

/* "imdn/BITS/DATETIME/MESSAGE-ID" */
bool imdn_request_to_id(const struct imdn *request, struct strbuf *out)
{
    if (!request->status || !imdn_is_printable(request->message_id) ||
        !imdn_is_printable(request->datetime) ||
        span_index(request->datetime, '/') < request->datetime.size ||
        request->message_id.size + request->datetime.size + strlen("imdn/0//") > IMDN_ID_MAX)
        return false;
    strbuf_printf(out, "imdn/%u/%.*s/%.*s", request->status, SPAN_ARG(request->datetime),
                  SPAN_ARG(request->message_id));
    return true;
}

bool imdn_request_from_id(struct span id, struct imdn *ret_request)
{
    const size_t start = strlen("imdn/0/");
    if (id.size <= start || id.size > IMDN_ID_MAX || !span_has_prefix(id, SPAN("imdn/")) ||
        !isdigit((uint8_t)id.ptr[start - 2]) || !imdn_is_printable(id))
        return false;
    const struct span rest = span_from(id, start);
    *ret_request = (struct imdn){.status = (unsigned)(id.ptr[start - 2] - '0'),
                                 .datetime = span_first(rest, span_index(rest, '/')),
                                 .message_id = span_from(rest, span_index(rest, '/') + 1)};
    return ret_request->message_id.size > 0;
}

/* "xmpp.HEX.SALT" */
void imdn_id_encode(struct span id, uint64_t salt, struct strbuf *out)
{
    strbuf_add_text(out, "xmpp.");
    for (size_t i = 0; i < id.size; i++)
        strbuf_printf(out, "%02x", (uint8_t)id.ptr[i]);
    strbuf_printf(out, ".%" PRIx64, salt);
}

struct span imdn_id_decode(struct span message_id, struct arena *arena)
{
    const struct span digits = SPAN("0123456789abcdef");
    if (!span_has_prefix(message_id, SPAN("xmpp.")))
        return SPAN_NONE;
    const struct span rest = span_from(message_id, strlen("xmpp."));
    const size_t size = span_index(rest, '.') / 2;
    if (size == 0 || size > IMDN_ID_MAX)
        return SPAN_NONE;
    char *id = arena_zeroed(arena, size + 1);
    for (size_t i = 0; i < size; i++) {
        const size_t high = span_index(digits, rest.ptr[2 * i]),
                     low = span_index(digits, rest.ptr[2 * i + 1]);
        if (high < 2 || high == digits.size ||
            low == digits.size) /* < 2: a control character */
            return SPAN_NONE;
        id[i] = (char)(high << 4 | low);
    }
    return utf8_is_valid(span_of(id, size)) ? span_of(id, size) : SPAN_NONE;
}
