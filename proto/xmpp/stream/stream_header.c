/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/xmpp/stream/stream_header.h"

#include "proto/xml/xml_writer.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/stream/xmpp_framing.h"

struct stream_header_fault stream_header_check_namespaces(const struct xml_reader_event *opened)
{
    const struct xml_node *root = opened->node;
    if (!span_is(root->ns, XMPP_NS_STREAM))
        return STREAM_HEADER_FAULT(INVALID_NAMESPACE, NULL);
    if (!span_is(root->name, "stream"))
        return STREAM_HEADER_FAULT(BAD_FORMAT, NULL);
    if (!span_is(opened->default_ns, XMPP_NS_CLIENT))
        return STREAM_HEADER_FAULT(INVALID_NAMESPACE, "only jabber:client is supported");
    return (struct stream_header_fault){0};
}

static bool version_is_spoken(struct span version)
{
    const size_t dot = span_index(version, '.');
    bool is_major_zero = true;
    if (dot == 0 || dot + 1 >= version.size)
        return false;
    for (size_t i = 0; i < version.size; i++) {
        if (i == dot)
            continue;
        if (version.ptr[i] < '0' || version.ptr[i] > '9')
            return false;
        if (i < dot && version.ptr[i] != '0')
            is_major_zero = false;
    }
    return !is_major_zero;
}

struct stream_header_fault stream_header_check_version(struct span version)
{
    if (!version_is_spoken(version))
        return STREAM_HEADER_FAULT(UNSUPPORTED_VERSION, "only version 1.0 is supported");
    return (struct stream_header_fault){0};
}

void stream_header_format(struct strbuf *out, bool is_framed, struct span from, struct span to,
                          struct span id)
{
    if (is_framed) {
        xmpp_framing_open(out, from, to, id);
        return;
    }
    strbuf_add_text(out, "<?xml version='1.0'?><stream:stream xmlns='" XMPP_NS_CLIENT
                         "' xmlns:stream='" XMPP_NS_STREAM "' version='1.0' xml:lang='en'");
    xml_writer_attr(out, "from", from);
    xml_writer_attr(out, "to", to);
    xml_writer_attr(out, "id", id);
    strbuf_add_byte(out, '>');
}

void stream_header_component(struct strbuf *out, struct span from, struct span id)
{
    strbuf_add_text(out, "<?xml version='1.0'?><stream:stream xmlns='" XMPP_NS_COMPONENT
                         "' xmlns:stream='" XMPP_NS_STREAM "'");
    xml_writer_attr(out, "from", from);
    xml_writer_attr(out, "id", id);
    strbuf_add_byte(out, '>');
}

void stream_header_end(struct strbuf *out, bool is_framed, struct span other)
{
    if (is_framed)
        xmpp_framing_close(out, other);
    else
        strbuf_add_text(out, "</stream:stream>");
}
