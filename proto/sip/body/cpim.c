/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/sip/body/cpim.h"

#include "proto/sip/sip_text.h"

#define CPIM_NS_IMDN "<urn:ietf:params:imdn>"

/* prefix: the name that NS gave to the namespace of IMDN. */
static void cpim_read_header(struct span name, struct span value, struct span *prefix,
                             struct cpim *m)
{
    const size_t dot = span_index(name, '.'), bracket = span_index(value, '<');
    const bool is_imdn = prefix->size > 0 && span_equal(span_first(name, dot), *prefix);
    if (span_is(name, "NS") && span_is(span_from(value, bracket), CPIM_NS_IMDN))
        *prefix = sip_text_trim(span_first(value, bracket));
    else if (span_is(name, "DateTime"))
        m->datetime = value;
    else if (span_is(name, "Subject") && m->subject.size == 0) /* after ";lang=fr " */
        m->subject = span_has_prefix(value, SPAN(";"))
                         ? span_from(value, span_index(value, ' ') + 1)
                         : value;
    else if (is_imdn && sip_text_is(span_from(name, dot + 1), "Message-ID"))
        m->message_id = value;
    else if (is_imdn && sip_text_is(span_from(name, dot + 1), "Disposition-Notification"))
        m->notifications = value;
    else if (sip_text_is(name, "Content-Type"))
        m->content_type = value;
}

const char *cpim_parse(struct span body, struct cpim *ret_message)
{
    struct span prefix = SPAN("");
    size_t count = 0;
    *ret_message = (struct cpim){.content = SPAN("")};
    /* The examples of RFC 5438 have no empty line between the two header sections. */
    for (unsigned sections = 0; sections < 2;) {
        struct span line = span_first(body, span_index(body, '\n'));
        if (line.size == body.size)
            return "the CPIM header fields have no end";
        body = span_from(body, line.size + 1);
        line.size -= line.size > 0 && line.ptr[line.size - 1] == '\r';
        const size_t colon = span_index(line, ':');
        const struct span value = sip_text_trim(span_from(line, colon + 1));
        if (line.size == 0)
            sections += ret_message->content_type.size > 0 ? 2 : 1;
        else if (colon == line.size)
            return "a CPIM header line has no name";
        else if (++count > CPIM_HEADERS_MAX)
            return "CPIM has more than 64 header fields";
        else if (sip_text_is(span_first(line, colon), "Content-Transfer-Encoding") &&
                 (sip_text_is(value, "base64") || sip_text_is(value, "quoted-printable")))
            return "the CPIM content must not have a transfer encoding";
        else
            cpim_read_header(span_first(line, colon), value, &prefix, ret_message);
    }
    ret_message->content = body;
    return ret_message->content_type.size > 0 ? NULL : "the CPIM content has no Content-Type";
}

void cpim_render(struct strbuf *out, const struct cpim *message)
{
    strbuf_printf(out, "From: <%.*s>\r\nTo: <%.*s>\r\n", SPAN_ARG(message->from),
                  SPAN_ARG(message->to));
    sip_text_add_header(out, "DateTime", message->datetime);
    strbuf_add_text(out, "NS: imdn " CPIM_NS_IMDN "\r\n");
    sip_text_add_header(out, "imdn.Message-ID", message->message_id);
    if (message->notifications.size > 0)
        sip_text_add_header(out, "imdn.Disposition-Notification", message->notifications);
    strbuf_add_text(out, "\r\n");
    sip_text_add_header(out, "Content-Type", message->content_type);
    if (span_is(message->content_type, "message/imdn+xml"))
        strbuf_add_text(out, "Content-Disposition: notification\r\n");
    sip_text_add_number(out, "Content-Length", message->content.size);
    strbuf_add_text(out, "\r\n");
    strbuf_add(out, message->content);
}
