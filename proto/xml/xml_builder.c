/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/xml/xml_builder.h"

#include <stdlib.h>

#include "base/util/decimal.h"
#include "base/util/utf8.h"

#define BUILDER_REPLACEMENT "\xEF\xBF\xBD"

/* The replacement for an ASCII character, or NULL if it needs no escaping. */
static const char *builder_escape(char c, bool is_attribute)
{
    switch (c) {
    case '&':
        return "&amp;";
    case '<':
        return "&lt;";
    case '>':
        return "&gt;";
    case '\r':
        return "&#13;";
    case '"':
        return is_attribute ? "&quot;" : NULL;
    case '\t':
        return is_attribute ? "&#9;" : NULL;
    case '\n':
        return is_attribute ? "&#10;" : NULL;
    default:
        return c < ' ' ? BUILDER_REPLACEMENT : NULL;
    }
}

static void builder_add_escaped(struct strbuf *out, struct span text, bool is_attribute)
{
    size_t copied = 0;
    for (size_t i = 0, size = 0; i < text.size; i += size) {
        const uint8_t lead = (uint8_t)text.ptr[i];
        const char *replacement = NULL;
        size = lead < 0xc0 ? 1 : lead < 0xe0 ? 2 : lead < 0xf0 ? 3 : 4;
        const struct span c = span_first(span_from(text, i), size);
        if (lead < 0x80) {
            replacement = builder_escape((char)lead, is_attribute);
        } else if (!utf8_is_valid(c)) {
            replacement = BUILDER_REPLACEMENT;
            size = 1;
        } else if (span_is(c, "\xEF\xBF\xBE") || span_is(c, "\xEF\xBF\xBF")) {
            replacement = BUILDER_REPLACEMENT;
        }
        if (replacement) {
            strbuf_add(out, span_of(text.ptr + copied, i - copied));
            strbuf_add_text(out, replacement);
            copied = i + size;
        }
    }
    if (copied < text.size)
        strbuf_add(out, span_from(text, copied));
}

static void builder_end_tag(struct xml_builder *b)
{
    if (b->is_in_tag)
        strbuf_add_byte(&b->out, '>');
    b->is_in_tag = false;
}

void xml_builder_done(struct xml_builder *b)
{
    strbuf_wipe(&b->out);
    *b = (struct xml_builder){0};
}

void xml_builder_declaration(struct xml_builder *b)
{
    strbuf_add_text(&b->out, "<?xml version=\"1.0\" encoding=\"UTF-8\"?>");
}

void xml_builder_open(struct xml_builder *b, const char *name)
{
    if (b->depth == XML_BUILDER_DEPTH_MAX)
        abort();
    builder_end_tag(b);
    strbuf_add_byte(&b->out, '<');
    strbuf_add_text(&b->out, name);
    b->open[b->depth++] = name;
    b->is_in_tag = true;
}

void xml_builder_attr(struct xml_builder *b, const char *name, struct span value)
{
    if (span_is_none(value))
        return;
    strbuf_printf(&b->out, " %s=\"", name);
    builder_add_escaped(&b->out, value, true);
    strbuf_add_byte(&b->out, '"');
}

void xml_builder_attr_number(struct xml_builder *b, const char *name, uint64_t value)
{
    char digits[DECIMAL_SIZE];
    xml_builder_attr(b, name, decimal_write(value, digits));
}

void xml_builder_text(struct xml_builder *b, struct span text)
{
    if (text.size == 0)
        return;
    builder_end_tag(b);
    builder_add_escaped(&b->out, text, false);
}

void xml_builder_raw(struct xml_builder *b, struct span xml)
{
    if (xml.size == 0)
        return;
    builder_end_tag(b);
    strbuf_add(&b->out, xml);
}

void xml_builder_close(struct xml_builder *b)
{
    const char *name = b->open[--b->depth];
    if (b->is_in_tag) {
        strbuf_add_text(&b->out, "/>");
    } else {
        strbuf_add_text(&b->out, "</");
        strbuf_add_text(&b->out, name);
        strbuf_add_byte(&b->out, '>');
    }
    b->is_in_tag = false;
}

void xml_builder_leaf_span(struct xml_builder *b, const char *name, struct span text)
{
    xml_builder_open(b, name);
    xml_builder_text(b, text);
    xml_builder_close(b);
}

void xml_builder_leaf(struct xml_builder *b, const char *name, const char *text)
{
    xml_builder_leaf_span(b, name, span_text(text));
}

void xml_builder_leaf_number(struct xml_builder *b, const char *name, uint64_t value)
{
    char digits[DECIMAL_SIZE];
    xml_builder_leaf_span(b, name, decimal_write(value, digits));
}

void xml_builder_leaf_bool(struct xml_builder *b, const char *name, bool value)
{
    xml_builder_leaf(b, name, value ? "true" : "false");
}

struct span xml_builder_finish(struct xml_builder *b)
{
    while (b->depth > 0)
        xml_builder_close(b);
    return strbuf_span(&b->out);
}
