/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/xmpp/stream/sasl_stanza.h"

#include "base/util/decimal.h"
#include "proto/xml/xml_node.h"
#include "proto/xml/xml_writer.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/core/xmpp_time.h"
#include "proto/xmpp/stream/sm_stanza.h"

static bool sasl2_is_blank(char c)
{
    return c == ' ' || c == '\t' || c == '\n' || c == '\r';
}

struct span sasl_stanza_text(const struct xml_node *n)
{
    struct span text = xml_node_first_text(n);
    while (text.size && sasl2_is_blank(text.ptr[0]))
        text = span_from(text, 1);
    while (text.size && sasl2_is_blank(text.ptr[text.size - 1]))
        text = span_first(text, text.size - 1);
    return text;
}

/* Empty when there is no such child or attribute. */
static struct span sasl2_copy(struct arena *arena, struct span text)
{
    return text.size ? arena_copy(arena, text) : SPAN("");
}

static void sasl2_parse_bind(const struct xml_node *bind, struct arena *arena,
                             struct sasl_stanza *s)
{
    struct sm_stanza sm;
    const struct xml_node *tag = xml_node_child(bind, "tag", XMPP_NS_BIND2);
    const struct xml_node *enable = xml_node_child(bind, "enable", XMPP_NS_SM);

    s->has_bind = true;
    s->tag = tag ? sasl2_copy(arena, sasl_stanza_text(tag)) : SPAN("");
    s->has_acks = enable != NULL;
    if (enable) {
        sm_stanza_parse(enable, &sm);
        s->wants_resume = sm.wants_resume;
    }
    s->has_carbons = xml_node_child(bind, "enable", XMPP_NS_CARBONS) != NULL;
    s->is_inactive = xml_node_child(bind, "inactive", XMPP_NS_CSI) != NULL;
}

static void sasl2_parse_resume(const struct xml_node *resume, struct arena *arena,
                               struct sasl_stanza *s)
{
    struct sm_stanza sm;
    sm_stanza_parse(resume, &sm);
    /* A <resume/> without h or previd is answered like one for an unknown stream. */
    s->has_resume = true;
    s->previd = sm.kind == SM_STANZA_RESUME ? sasl2_copy(arena, sm.previd) : SPAN("");
    s->h = sm.h;
}

void sasl_stanza_parse(const struct xml_node *authenticate, struct arena *arena,
                       struct sasl_stanza *ret_stanza)
{
    const struct xml_node *initial =
        xml_node_child(authenticate, "initial-response", XMPP_NS_SASL2);
    const struct xml_node *agent = xml_node_child(authenticate, "user-agent", XMPP_NS_SASL2);
    const struct xml_node *resume = xml_node_child(authenticate, "resume", XMPP_NS_SM);
    const struct xml_node *bind = xml_node_child(authenticate, "bind", XMPP_NS_BIND2);
    const struct xml_node *request =
        xml_node_child(authenticate, "request-token", XMPP_NS_FAST);
    const struct xml_node *fast = xml_node_child(authenticate, "fast", XMPP_NS_FAST);
    struct sasl_stanza s = {.initial = SPAN_NONE, .agent = SPAN(""), .tag = SPAN("")};

    s.mechanism = sasl2_copy(arena, xml_node_attr(authenticate, "mechanism"));
    if (initial) { /* XEP-0388, 2.2: an empty element is an empty response */
        const struct span text = sasl_stanza_text(initial);
        s.initial = text.size ? arena_copy(arena, text) : SPAN("=");
    }
    if (agent)
        s.agent = sasl2_copy(arena, xml_node_attr(agent, "id"));
    if (resume)
        sasl2_parse_resume(resume, arena, &s);
    if (bind)
        sasl2_parse_bind(bind, arena, &s);
    s.token_mechanism =
        request ? sasl2_copy(arena, xml_node_attr(request, "mechanism")) : SPAN("");
    if (fast) {
        uint32_t count = 0;
        if (decimal_u32(xml_node_attr(fast, "count"), &count) == 0)
            s.token_count = count;
        s.is_token_invalidated = xml_node_is_true(xml_node_attr(fast, "invalidate"));
    }
    *ret_stanza = s;
}

void sasl_stanza_challenge(struct strbuf *out, bool is_sasl2, struct span payload)
{
    strbuf_printf(out, "<challenge xmlns='%s'>", is_sasl2 ? XMPP_NS_SASL2 : XMPP_NS_SASL);
    xml_writer_text(out, payload);
    strbuf_add_text(out, "</challenge>");
}

void sasl_stanza_failure(struct strbuf *out, bool is_sasl2, enum sasl_condition condition,
                         const char *text)
{
    const char *name = sasl_condition_name(condition);
    if (is_sasl2) /* SASL2 keeps the conditions in the SASL namespace */
        strbuf_printf(out, "<failure xmlns='" XMPP_NS_SASL2 "'><%s xmlns='" XMPP_NS_SASL "'/>",
                      name);
    else
        strbuf_printf(out, "<failure xmlns='" XMPP_NS_SASL "'><%s/>", name);
    if (text) {
        strbuf_add_text(out, "<text xml:lang='en'>");
        xml_writer_text(out, span_text(text));
        strbuf_add_text(out, "</text>");
    }
    strbuf_add_text(out, "</failure>");
}

void sasl_stanza_success(struct strbuf *out, const struct sasl_stanza_success *success)
{
    strbuf_add_text(out, "<success xmlns='" XMPP_NS_SASL2 "'>");
    if (success->payload.size) {
        strbuf_add_text(out, "<additional-data>");
        xml_writer_text(out, success->payload);
        strbuf_add_text(out, "</additional-data>");
    }
    strbuf_add_text(out, "<authorization-identifier>");
    xml_writer_text(out, success->address);
    strbuf_add_text(out, "</authorization-identifier>");
    strbuf_add(out, success->inner);
    strbuf_add_text(out, "</success>");
}

void sasl_stanza_token(struct strbuf *out, struct span token, uint64_t expires_us)
{
    char expiry[XMPP_TIME_SIZE];
    /* Whole seconds, because some clients cannot parse a fraction. */
    xmpp_time_format(expires_us / 1000000 * 1000000, expiry);
    strbuf_add_text(out, "<token xmlns='" XMPP_NS_FAST "'");
    xml_writer_attr(out, "expiry", span_text(expiry));
    xml_writer_attr(out, "token", token);
    strbuf_add_text(out, "/>");
}

void sasl_stanza_bound(struct strbuf *out, struct span inner)
{
    strbuf_add_text(out, "<bound xmlns='" XMPP_NS_BIND2 "'>");
    strbuf_add(out, inner);
    strbuf_add_text(out, "</bound>");
}
