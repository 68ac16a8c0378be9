/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/capture/capture_xml.h"

#include "base/util/cleanup.h"
#include "base/util/word_list.h"
#include "proto/xml/xml_document.h"
#include "proto/xml/xml_writer.h"

#define XML_STREAM_NS  "http://etherx.jabber.org/streams"
#define XML_STREAM_END "</stream:stream>"

struct xml_copy {
    const struct capture_value_rules *rules;
    struct arena *arena;
    bool has_urls;
};

static bool xml_is_boolean(struct span value)
{
    return word_list_has("true false", value);
}

static struct span xml_replaced(const struct xml_copy *c, enum capture_value_kind kind,
                                struct span value)
{
    CLEANUP(strbuf_done) struct strbuf out = {0};

    if (kind == CAPTURE_VALUE_URL && !c->has_urls)
        kind = CAPTURE_VALUE_OTHER;
    capture_value_add(&out, c->rules, kind, value);
    return arena_copy(c->arena, strbuf_span(&out));
}

static enum capture_value_kind xml_attribute_kind(const struct xml_node *n,
                                                  const struct xml_attr *a)
{
    if (xml_is_boolean(a->value))
        return CAPTURE_VALUE_CONSTANT;
    if (span_is(n->name, "property") && span_is(a->name, "name"))
        return CAPTURE_VALUE_KEY;
    if (span_is(n->name, "feature") && span_is(a->name, "var") &&
        span_index(a->value, ':') < a->value.size)
        return CAPTURE_VALUE_IDENTIFIER; /* a namespace */
    return capture_value_kind_at(CAPTURE_VALUE_ATTRIBUTE, a->name);
}

static enum capture_value_kind xml_text_kind(const struct xml_node *parent,
                                             const struct xml_node *n, struct span text)
{
    const bool is_field = parent && xml_node_is(n, "value", "jabber:x:data");
    const bool is_option = is_field || span_is(n->name, "property") ||
                           (n->ns.size == 0 && !span_is(n->name, "password"));

    if (is_field && span_is(xml_node_attr(parent, "var"), "FORM_TYPE"))
        return CAPTURE_VALUE_NAMESPACE;
    if ((is_option && xml_is_boolean(text)) || (is_field && word_list_has("0 1", text)))
        return CAPTURE_VALUE_CONSTANT;
    return capture_value_kind_at(CAPTURE_VALUE_ELEMENT, n->name);
}

static bool xml_is_blank(struct span text)
{
    for (size_t i = 0; i < text.size; i++)
        if ((unsigned char)text.ptr[i] > ' ')
            return false;
    return true;
}

/* The parsers limit the depth. */
static struct xml_node *
xml_copy_element(const struct xml_copy *c, /* NOLINT(misc-no-recursion) */
                 const struct xml_node *parent, const struct xml_node *n, bool is_known)
{
    struct xml_node *copy =
        xml_node_new_span(c->arena, arena_copy(c->arena, n->name), arena_copy(c->arena, n->ns));
    struct xml_attr **last = &copy->attrs;

    is_known = is_known && (n->ns.size == 0 || capture_value_is_known_namespace(n->ns));
    for (const struct xml_attr *a = n->attrs; a; a = a->next, last = &(*last)->next) {
        *last = arena_zeroed(c->arena, sizeof(**last));
        (*last)->name = arena_copy(c->arena, a->name);
        (*last)->ns = a->ns.size ? arena_copy(c->arena, a->ns) : a->ns;
        (*last)->value = xml_replaced(
            c, is_known ? xml_attribute_kind(n, a) : CAPTURE_VALUE_OTHER, a->value);
    }
    for (const struct xml_node *child = n->first_child; child; child = child->next) {
        if (child->kind == XML_NODE_ELEMENT)
            xml_node_add(copy, xml_copy_element(c, n, child, is_known));
        else if (!xml_is_blank(child->text))
            xml_node_add_text(c->arena, copy,
                              xml_replaced(c,
                                           is_known && child->kind == XML_NODE_TEXT
                                               ? xml_text_kind(parent, n, child->text)
                                               : CAPTURE_VALUE_OTHER,
                                           child->text));
    }
    return copy;
}

struct xml_node *capture_xml_copy(const struct capture_value_rules *rules,
                                  const struct xml_node *element, bool has_urls,
                                  struct arena *arena)
{
    return xml_copy_element(&(struct xml_copy){rules, arena, has_urls}, NULL, element, true);
}

/* ---- XMPP ------------------------------------------------------------------------------- */

/* The condition of an error, "result" for the answer to a request, or nothing. */
static struct span xml_stanza_result(const struct xml_node *n)
{
    const struct span type = xml_node_attr(n, "type");
    const struct xml_node *error = span_is(type, "error") ? xml_node_child(n, "error", NULL)
                                   : word_list_has("error failure failed", n->name) ? n
                                                                                    : NULL;
    const struct xml_node *condition = error ? xml_node_child(error, NULL, NULL) : NULL;

    if (error)
        return condition ? condition->name : error->name;
    return span_is(n->name, "iq") && span_is(type, "result") ? type : SPAN("");
}

void capture_xml_stanza(const struct capture_value_rules *rules, const struct xml_node *element,
                        struct arena *arena, Admin__CaptureRecord *record)
{
    CLEANUP(strbuf_done) struct strbuf name = {0}, text = {0};
    const struct xml_node *n = capture_xml_copy(rules, element, false, arena);
    const struct xml_node *payload = xml_node_child(n, NULL, NULL);
    const struct span mechanism = xml_node_attr(n, "mechanism"), id = xml_node_attr(n, "id");

    strbuf_add(&name, n->name);
    if (mechanism.size > 0)
        strbuf_printf(&name, " %.*s", SPAN_ARG(mechanism));
    if (span_is(n->name, "iq") && payload)
        strbuf_printf(&name, " %.*s {%.*s}%.*s", SPAN_ARG(xml_node_attr(n, "type")),
                      SPAN_ARG(payload->ns), SPAN_ARG(payload->name));
    xml_writer_node(&text, n, SPAN("jabber:client"));
    record->name = arena_text(arena, strbuf_span(&name));
    record->id = arena_text(arena, id.size ? id : SPAN(""));
    record->result = arena_text(arena, xml_stanza_result(n));
    record->text = arena_text(arena, strbuf_span(&text));
}

struct xml_node *capture_xml_parse_output(struct span bytes, struct arena *arena)
{
    CLEANUP(strbuf_wipe) struct strbuf whole = {0};
    const bool has_header =
        span_has_prefix(bytes, SPAN("<?xml")) || span_has_prefix(bytes, SPAN("<stream:stream"));
    struct xml_node *root = NULL;
    const char *error = NULL;

    if (!has_header)
        strbuf_add_text(
            &whole, "<stream:stream xmlns='jabber:client' xmlns:stream='" XML_STREAM_NS "'>");
    strbuf_add(&whole, bytes);
    if (!span_has_suffix(bytes, SPAN(XML_STREAM_END)))
        strbuf_add_text(&whole, XML_STREAM_END);
    if (xml_document_parse(strbuf_span(&whole), arena, &root, &error) < 0)
        return NULL;
    if (!has_header)
        return root->first_child;
    root->next = root->first_child;
    root->first_child = root->last_child = NULL;
    return root;
}
