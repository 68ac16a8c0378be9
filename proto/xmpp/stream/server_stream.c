/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/xmpp/stream/server_stream.h"

#include "base/util/base64.h"
#include "base/util/cleanup.h"
#include "proto/auth/address.h"
#include "proto/xml/xml_writer.h"
#include "proto/xmpp/core/xmpp_ns.h"

#define SERVER_STREAM_NS_FEATURE "urn:xmpp:features:dialback"

static const struct {
    const char *name, *ns;
} server_stream_names[] = {
    [SERVER_STREAM_FEATURES] = {"features", XMPP_NS_STREAM},
    [SERVER_STREAM_ERROR] = {"error", XMPP_NS_STREAM},
    [SERVER_STREAM_STARTTLS] = {"starttls", XMPP_NS_TLS},
    [SERVER_STREAM_PROCEED] = {"proceed", XMPP_NS_TLS},
    [SERVER_STREAM_TLS_FAILURE] = {"failure", XMPP_NS_TLS},
    [SERVER_STREAM_AUTH] = {"auth", XMPP_NS_SASL},
    [SERVER_STREAM_SUCCESS] = {"success", XMPP_NS_SASL},
    [SERVER_STREAM_SASL_FAILURE] = {"failure", XMPP_NS_SASL},
    [SERVER_STREAM_DIALBACK_RESULT] = {"result", SERVER_STREAM_NS_DIALBACK},
    [SERVER_STREAM_DIALBACK_VERIFY] = {"verify", SERVER_STREAM_NS_DIALBACK},
};

/* ---- Reading ---------------------------------------------------------------------------- */

static struct span server_stream_domain(struct span text, struct arena *arena)
{
    struct address_part part;
    struct span domain;

    return text.size && address_domain(text, &part, &domain) == 0 ? arena_copy(arena, domain)
                                                                  : SPAN_NONE;
}

static void server_stream_read_attributes(const struct xml_node *node, struct arena *arena,
                                          struct server_stream_element *e)
{
    e->from = server_stream_domain(xml_node_attr(node, "from"), arena);
    e->to = server_stream_domain(xml_node_attr(node, "to"), arena);
    e->id = xml_node_attr(node, "id");
    e->type = xml_node_attr(node, "type");
}

struct stream_header_fault server_stream_parse_header(const struct xml_reader_event *opened,
                                                      struct server_stream_element *ret_header)
{
    *ret_header = (struct server_stream_element){0};
    if (!xml_node_is(opened->node, "stream", XMPP_NS_STREAM) ||
        !span_is(opened->default_ns, SERVER_STREAM_NS))
        return STREAM_HEADER_FAULT(INVALID_NAMESPACE, "only jabber:server is supported");
    server_stream_read_attributes(opened->node, opened->arena, ret_header);
    return stream_header_check_version(xml_node_attr(opened->node, "version"));
}

static unsigned server_stream_read_features(const struct xml_node *node)
{
    const struct xml_node *list = xml_node_child(node, "mechanisms", XMPP_NS_SASL);
    unsigned features = 0;

    for (const struct xml_node *m = list ? xml_node_child(list, "mechanism", NULL) : NULL; m;
         m = xml_node_next(m, "mechanism", NULL))
        if (span_is(xml_node_first_text(m), "EXTERNAL"))
            features |= SERVER_STREAM_HAS_EXTERNAL;
    if (xml_node_child(node, "starttls", XMPP_NS_TLS))
        features |= SERVER_STREAM_HAS_STARTTLS;
    if (xml_node_child(node, "dialback", SERVER_STREAM_NS_FEATURE))
        features |= SERVER_STREAM_HAS_DIALBACK;
    return features;
}

static void server_stream_read_error(const struct xml_node *node,
                                     struct server_stream_element *e)
{
    e->type = SPAN("undefined-condition");
    for (const struct xml_node *child = xml_node_child(node, NULL, NULL); child;
         child = xml_node_next(child, NULL, NULL))
        if (span_is(child->name, "text"))
            e->text = xml_node_first_text(child);
        else if (span_is(child->ns, XMPP_NS_STREAM_ERRORS) || span_is(child->ns, XMPP_NS_SASL))
            e->type = child->name;
}

/* Empty for none; SPAN_NONE if it is not a domain in base64. */
static struct span server_stream_identity(struct span text, struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf decoded = {0};

    if (text.size == 0 || span_is(text, "="))
        return SPAN("");
    return base64_decode(&decoded, text) == 0
               ? server_stream_domain(strbuf_span(&decoded), arena)
               : SPAN_NONE;
}

struct server_stream_element server_stream_parse(const struct xml_node *node,
                                                 struct arena *arena)
{
    struct server_stream_element e = {.kind = SERVER_STREAM_OTHER};

    for (int kind = SERVER_STREAM_FEATURES; kind <= SERVER_STREAM_DIALBACK_VERIFY; kind++)
        if (xml_node_is(node, server_stream_names[kind].name, server_stream_names[kind].ns))
            e.kind = (enum server_stream_kind)kind;
    if (e.kind == SERVER_STREAM_FEATURES) {
        e.features = server_stream_read_features(node);
    } else if (e.kind == SERVER_STREAM_ERROR || e.kind == SERVER_STREAM_SASL_FAILURE) {
        server_stream_read_error(node, &e);
    } else if (e.kind == SERVER_STREAM_AUTH) {
        e.type = xml_node_attr(node, "mechanism");
        e.text = server_stream_identity(xml_node_text(node, arena), arena);
    } else if (e.kind >= SERVER_STREAM_DIALBACK_RESULT) {
        server_stream_read_attributes(node, arena, &e);
        e.text = xml_node_text(node, arena);
    }
    return e;
}

bool server_stream_adopt(struct xml_node *node)
{
    if (node->kind != XML_NODE_ELEMENT || !span_is(node->ns, SERVER_STREAM_NS))
        return false;
    node->ns = SPAN(XMPP_NS_CLIENT);
    for (struct xml_node *child = node->first_child; child; child = child->next)
        (void)server_stream_adopt(child);
    return true;
}

/* ---- Writing ---------------------------------------------------------------------------- */

static void server_stream_write_attributes(struct strbuf *out,
                                           const struct server_stream_element *e)
{
    xml_writer_attr(out, "from", e->from);
    xml_writer_attr(out, "to", e->to);
    xml_writer_attr(out, "id", e->id);
    xml_writer_attr(out, "type", e->type);
    strbuf_add_byte(out, '>');
}

void server_stream_write_header(struct strbuf *out, const struct server_stream_element *header)
{
    strbuf_add_text(out, "<?xml version='1.0'?><stream:stream xmlns='" SERVER_STREAM_NS
                         "' xmlns:stream='" XMPP_NS_STREAM
                         "' xmlns:db='" SERVER_STREAM_NS_DIALBACK "' version='1.0'");
    server_stream_write_attributes(out, header);
}

void server_stream_write_features(struct strbuf *out, unsigned features)
{
    strbuf_add_text(out, "<stream:features>");
    if (features & SERVER_STREAM_HAS_STARTTLS)
        strbuf_add_text(out, "<starttls xmlns='" XMPP_NS_TLS "'><required/></starttls>");
    if (features & SERVER_STREAM_HAS_EXTERNAL)
        strbuf_add_text(out, "<mechanisms xmlns='" XMPP_NS_SASL
                             "'><mechanism>EXTERNAL</mechanism></mechanisms>");
    if (features & SERVER_STREAM_HAS_DIALBACK)
        strbuf_add_text(out,
                        "<dialback xmlns='" SERVER_STREAM_NS_FEATURE "'><errors/></dialback>");
    strbuf_add_text(out, "</stream:features>");
}

void server_stream_write_auth(struct strbuf *out, struct span domain)
{
    strbuf_add_text(out, "<auth xmlns='" XMPP_NS_SASL "' mechanism='EXTERNAL'>");
    base64_encode(out, domain);
    strbuf_add_text(out, "</auth>");
}

void server_stream_write_dialback(struct strbuf *out, const struct server_stream_element *e)
{
    const char *name = server_stream_names[e->kind].name;

    strbuf_printf(out, "<db:%s", name);
    server_stream_write_attributes(out, e);
    if (span_is(e->type, "error"))
        strbuf_printf(out,
                      "<error type='cancel'><%.*s xmlns='" XMPP_NS_STANZA_ERRORS "'/></error>",
                      SPAN_ARG(e->text));
    else if (e->text.size)
        xml_writer_text(out, e->text);
    strbuf_printf(out, "</db:%s>", name);
}
