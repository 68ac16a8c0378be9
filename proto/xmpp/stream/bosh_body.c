/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/xmpp/stream/bosh_body.h"

#include "base/util/cleanup.h"
#include "base/util/decimal.h"
#include "base/util/err.h"
#include "proto/xml/xml_reader.h"
#include "proto/xml/xml_writer.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/stream/xmpp_framing.h"

#define BODY "<body xmlns='" XMPP_NS_BOSH "'"

enum { BOSH_RID_MAX_BITS = 53 }; /* XEP-0124, 14.1 */

static void body_reader_free(struct xml_reader **reader)
{
    xml_reader_free(*reader);
}

static uint32_t body_number(const struct xml_node *n, const char *name)
{
    uint32_t number = UINT32_MAX;
    (void)decimal_u32(xml_node_attr(n, name), &number);
    return number;
}

int bosh_body_parse(struct span text, size_t element_max, struct bosh_body *ret_body)
{
    struct xml_reader_limits limits = xml_reader_limits_standard;
    limits.element_size = element_max;
    limits.depth++; /* for the <body/> wrapper */
    limits.node_count++;
    CLEANUP(body_reader_free) struct xml_reader *reader = xml_reader_new(&limits, 0);
    struct xml_reader_event event;
    uint64_t rid = 0;

    xmpp_framing_begin(reader); /* <body/> is parsed as the child of a synthetic root */
    xmpp_framing_read(reader, text, &event);
    if (event.kind == XML_READER_FAILED)
        return event.error == XML_READER_TOO_BIG ? ERR_TOO_BIG : ERR_PROTOCOL;
    if (event.kind != XML_READER_ELEMENT || !xml_node_is(event.node, "body", XMPP_NS_BOSH) ||
        decimal_u64(xml_node_attr(event.node, "rid"), &rid) < 0 || rid == 0 ||
        rid >> BOSH_RID_MAX_BITS)
        return ERR_PROTOCOL;

    const struct xml_node *n = event.node;
    const struct span restart = xml_node_attr_ns(n, "restart", XMPP_NS_XBOSH);
    *ret_body =
        (struct bosh_body){.arena = *event.arena,
                           .sid = xml_node_attr(n, "sid"),
                           .rid = rid,
                           .to = xml_node_attr(n, "to"),
                           .from = xml_node_attr(n, "from"),
                           .lang = xml_node_lang(n),
                           .wait_s = body_number(n, "wait"),
                           .hold = body_number(n, "hold"),
                           .is_restart = span_is(restart, "true") || span_is(restart, "1"),
                           .is_terminate = span_is(xml_node_attr(n, "type"), "terminate"),
                           .node = event.node};
    *event.arena = (struct arena){0}; /* the caller now owns the arena */
    return 0;
}

void bosh_body_done(struct bosh_body *b)
{
    arena_wipe(&b->arena); /* it may contain passwords */
    *b = (struct bosh_body){0};
}

void bosh_body_stream(const struct bosh_body *b, struct span domain, struct strbuf *out)
{
    if (span_is_none(b->sid) || b->is_restart) {
        strbuf_add_text(out, "<?xml version='1.0'?><stream:stream xmlns='" XMPP_NS_CLIENT
                             "' xmlns:stream='" XMPP_NS_STREAM "' version='1.0'");
        xml_writer_attr(out, "to", span_is_none(b->to) ? domain : b->to);
        xml_writer_attr(out, "from", b->from);
        xml_writer_attr(out, "xml:lang", b->lang);
        strbuf_add_byte(out, '>');
    }
    for (const struct xml_node *n = b->node->first_child; n; n = n->next)
        if (n->kind == XML_NODE_ELEMENT)
            xml_writer_node(out, n, SPAN(XMPP_NS_CLIENT));
    if (b->is_terminate)
        strbuf_add_text(out, "</stream:stream>");
}

static void body_close(struct strbuf *out, struct span elements)
{
    strbuf_add_byte(out, '>');
    strbuf_add(out, elements);
    strbuf_add_text(out, "</body>");
}

void bosh_body_answer(struct strbuf *out, const struct bosh_body_terms *terms,
                      struct span elements)
{
    strbuf_add_text(out, BODY);
    if (terms) {
        xml_writer_attr(out, "sid", terms->sid);
        xml_writer_attr(out, "from", terms->domain);
        strbuf_printf(out,
                      " ver='1.11' wait='%u' hold='%u' requests='%u' inactivity='%u' "
                      "polling='1' xmlns:xmpp='" XMPP_NS_XBOSH "' xmpp:version='1.0' "
                      "xmpp:restartlogic='true'",
                      terms->wait_s, terms->hold, terms->hold + 1, terms->inactivity_s);
    }
    body_close(out, elements);
}

void bosh_body_end(struct strbuf *out, const char *condition, struct span elements)
{
    strbuf_add_text(out, BODY " type='terminate'");
    xml_writer_attr(out, "condition", span_text(condition));
    body_close(out, elements);
}

void bosh_body_replaced(struct strbuf *out)
{
    strbuf_add_text(out, BODY " type='error'/>");
}
