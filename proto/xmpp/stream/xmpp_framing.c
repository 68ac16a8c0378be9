/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/xmpp/stream/xmpp_framing.h"

#include <assert.h>

#include "proto/xml/xml_writer.h"
#include "proto/xmpp/core/xmpp_ns.h"

/* ---- Reading -------------------------------------------------------------------------- */

/* Feeds a synthetic root without namespace declarations, since each message has its own. */
void xmpp_framing_begin(struct xml_reader *reader)
{
    struct xml_reader_event opened;
    xml_reader_feed(reader, SPAN("<x>"));
    const int rc = xml_reader_next(reader, &opened);
    assert(rc == 1 && opened.kind == XML_READER_OPENED);
    (void)rc;
}

static void framing_fail(struct xml_reader_event *event, enum xml_reader_error error,
                         const char *why)
{
    *event = (struct xml_reader_event){.kind = XML_READER_FAILED, .error = error, .why = why};
}

/* Skips an XML declaration before the element (RFC 7395, 3.3.3). It is valid only at the start
 * of a document, so a temporary reader checks it. Returns false and the error event if it is
 * refused. */
static bool framing_skip_declaration(struct span *message, struct xml_reader_event *ret_event)
{
    static const struct span begin = {"<?xml", 5};
    size_t end = 0;
    if (!span_has_prefix(*message, begin))
        return true;
    end = span_index(*message, '>') + 1;
    struct xml_reader *reader = xml_reader_new(&xml_reader_limits_standard, 0);
    xml_reader_feed(reader, span_first(*message, end));
    xml_reader_feed(reader, SPAN("<x>"));
    const int rc = xml_reader_next(reader, ret_event);
    const bool is_good = rc == 1 && ret_event->kind == XML_READER_OPENED;
    if (rc == 0)
        framing_fail(ret_event, XML_READER_NOT_WELL_FORMED, "no XML declaration");
    xml_reader_free(reader);
    *message = span_from(*message, end);
    return is_good;
}

static bool framing_is_space(struct span text)
{
    for (size_t i = 0; i < text.size; i++)
        if (!strchr(" \t\r\n", text.ptr[i]) || !text.ptr[i])
            return false;
    return true;
}

/* Translates <open/> and <close/> into the events for the stream's tags. */
static void framing_translate(struct xml_reader_event *event)
{
    struct xml_node *n = event->node;
    if (xml_node_is(n, "close", XMPP_NS_FRAMING)) {
        event->kind = XML_READER_CLOSED;
    } else if (xml_node_is(n, "open", XMPP_NS_FRAMING)) {
        event->kind = XML_READER_OPENED;
        event->default_ns = SPAN(XMPP_NS_CLIENT);
        n->name = SPAN("stream");
        n->ns = SPAN(XMPP_NS_STREAM);
    }
}

void xmpp_framing_read(struct xml_reader *reader, struct span message,
                       struct xml_reader_event *ret_event)
{
    if (message.size == 0 || message.ptr[0] != '<') {
        framing_fail(ret_event, XML_READER_BAD_FORMAT, "a message must start with an element");
        return;
    }
    if (!framing_skip_declaration(&message, ret_event))
        return;
    xml_reader_feed(reader, message);
    if (xml_reader_next(reader, ret_event) == 0) {
        framing_fail(ret_event, XML_READER_NOT_WELL_FORMED,
                     "a message must be a complete element");
        return;
    }
    const size_t behind = xml_reader_unread(reader);
    if (ret_event->kind == XML_READER_CLOSED)
        framing_fail(ret_event, XML_READER_NOT_WELL_FORMED, "an end tag without a start tag");
    else if (ret_event->kind == XML_READER_ELEMENT &&
             (behind > message.size ||
              !framing_is_space(span_from(message, message.size - behind))))
        framing_fail(ret_event, XML_READER_BAD_FORMAT,
                     "a message must contain only one element");
    else if (ret_event->kind == XML_READER_ELEMENT)
        framing_translate(ret_event);
}

/* ---- Writing ---------------------------------------------------------------------------
 * The input is our own output, from xml_writer or from string constants. It has no comments,
 * no CDATA and no '<' in text. */

/* The offset after the '>' of the tag that begins at `at`; 0 if the tag is incomplete. */
static size_t tag_end(struct span bytes, size_t at)
{
    while (at < bytes.size && bytes.ptr[at] != '>') {
        const char c = bytes.ptr[at++];
        if (c == '\'' || c == '"')
            at += span_index(span_from(bytes, at), c) + 1;
    }
    return at < bytes.size ? at + 1 : 0;
}

/* The size of the first element in bytes; 0 if it is incomplete. */
static size_t element_size(struct span bytes)
{
    size_t at = 0, depth = 0;
    while (at < bytes.size) {
        const size_t end = tag_end(bytes, at);
        if (end == 0)
            break;
        if (bytes.ptr[at + 1] == '/')
            depth--;
        else if (bytes.ptr[end - 2] != '/')
            depth++;
        if (depth == 0)
            return end;
        at = end + span_index(span_from(bytes, end), '<');
    }
    return 0;
}

/* Whether a start tag declares a default namespace. */
static bool tag_has_ns(struct span tag)
{
    static const struct span xmlns = {" xmlns=", 7};
    for (size_t at = 0; at < tag.size; at++) {
        const char c = tag.ptr[at];
        if (span_has_prefix(span_from(tag, at), xmlns))
            return true;
        if (c == '\'' || c == '"')
            at += span_index(span_from(tag, at + 1), c) + 1;
    }
    return false;
}

bool xmpp_framing_next(struct span *written, struct strbuf *out)
{
    *written = span_from(*written, span_index(*written, '<'));
    const struct span element = span_first(*written, element_size(*written));
    if (element.size == 0)
        return false;
    const struct span tag = span_first(element, tag_end(element, 0));
    *written = span_from(*written, element.size);

    size_t name_end = 0;
    while (name_end < tag.size && !strchr(" />", tag.ptr[name_end]))
        name_end++;
    strbuf_add(out, span_first(element, name_end));
    if (span_has_prefix(element, SPAN("<stream:")))
        strbuf_add_text(out, " xmlns:stream='" XMPP_NS_STREAM "'");
    else if (!tag_has_ns(tag))
        strbuf_add_text(out, " xmlns='" XMPP_NS_CLIENT "'");
    strbuf_add(out, span_from(element, name_end));
    return true;
}

void xmpp_framing_open(struct strbuf *out, struct span from, struct span to, struct span id)
{
    strbuf_add_text(out, "<open xmlns='" XMPP_NS_FRAMING "' version='1.0' xml:lang='en'");
    xml_writer_attr(out, "from", from);
    xml_writer_attr(out, "to", to);
    xml_writer_attr(out, "id", id);
    strbuf_add_text(out, "/>");
}

void xmpp_framing_close(struct strbuf *out, struct span other)
{
    strbuf_add_text(out, "<close xmlns='" XMPP_NS_FRAMING "'");
    xml_writer_attr(out, "see-other-uri", other);
    strbuf_add_text(out, "/>");
}
