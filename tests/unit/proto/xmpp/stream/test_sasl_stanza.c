/* SPDX-License-Identifier: Apache-2.0 */
/* sasl_stanza.h: all that a client may say with its sign-in. */
#include "tests/support/xml_text.h"

#include "proto/xmpp/stream/sasl_stanza.h"

#define AUTHENTICATE(inner)                                                                    \
    "<authenticate xmlns='urn:xmpp:sasl:2' mechanism='M'>" inner "</authenticate>"
#define SM   "xmlns='urn:xmpp:sm:3'"
#define FAST "xmlns='urn:xmpp:fast:0'"

/* "initial|agent|previd h|tag wishes|token count wishes" */
static const struct authenticate_case {
    const char *name, *xml, *want;
} authenticates[] = {
    {"bare", AUTHENTICATE(""), "(none)||||"},
    {"no response is not an empty one", AUTHENTICATE("<initial-response/>"), "=||||"},
    {"white space around", AUTHENTICATE("<initial-response>\n AA== \t</initial-response>"),
     "AA==||||"},
    {"response of another namespace",
     AUTHENTICATE("<initial-response xmlns='x'>AA==</initial-response>"), "(none)||||"},
    {"user agent", AUTHENTICATE("<user-agent id='u&amp;1'><software>S</software></user-agent>"),
     "(none)|u&1|||"},
    {"user agent without id", AUTHENTICATE("<user-agent/>"), "(none)||||"},
    {"resume", AUTHENTICATE("<resume " SM " previd='p' h='4294967295'/>"),
     "(none)||p 4294967295||"},
    {"resume without h", AUTHENTICATE("<resume " SM " previd='p'/>"), "(none)|| 0||"},
    {"bind", AUTHENTICATE("<bind xmlns='urn:xmpp:bind:0'/>"), "(none)|||[]|"},
    {"bind with everything",
     AUTHENTICATE("<bind xmlns='urn:xmpp:bind:0'><tag>t</tag><enable " SM
                  " resume='1'/><enable xmlns='urn:xmpp:carbons:2'/><inactive "
                  "xmlns='urn:xmpp:csi:0'/><enable xmlns='urn:xmpp:unknown'/></bind>"),
     "(none)|||[t]acks resume carbons inactive |"},
    {"acks without resumption",
     AUTHENTICATE("<bind xmlns='urn:xmpp:bind:0'><enable " SM "/></bind>"),
     "(none)|||[]acks |"},
    {"bind of another namespace", AUTHENTICATE("<bind xmlns='urn:xmpp:bind2:0'/>"),
     "(none)||||"},
    {"token wanted", AUTHENTICATE("<request-token " FAST " mechanism='HT'/>"),
     "(none)||||HT 0"},
    {"token shown", AUTHENTICATE("<fast " FAST " count='7' invalidate='true'/>"),
     "(none)|||| 7 gone"},
    {"count that is none", AUTHENTICATE("<fast " FAST " count='-7' invalidate='yes'/>"),
     "(none)||||"},
};

static void authenticate_case_holds(void **state)
{
    const struct authenticate_case *t = *state;
    struct arena arena = {0}, kept = {0};
    struct sasl_stanza s;
    struct strbuf got = {0};
    sasl_stanza_parse(xml_text_parse(&arena, t->xml), &kept, &s);
    arena_done(&arena); /* what was parsed outlives the element */

    assert_true(span_is(s.mechanism, "M"));
    if (span_is_none(s.initial))
        strbuf_add_text(&got, "(none)");
    strbuf_printf(&got, "%.*s|%.*s|", SPAN_ARG(s.initial), SPAN_ARG(s.agent));
    if (s.has_resume)
        strbuf_printf(&got, "%.*s %u", SPAN_ARG(s.previd), s.h);
    strbuf_add_byte(&got, '|');
    if (s.has_bind)
        strbuf_printf(&got, "[%.*s]%s%s%s%s", SPAN_ARG(s.tag), s.has_acks ? "acks " : "",
                      s.wants_resume ? "resume " : "", s.has_carbons ? "carbons " : "",
                      s.is_inactive ? "inactive " : "");
    strbuf_add_byte(&got, '|');
    if (s.token_mechanism.size || s.token_count || s.is_token_invalidated)
        strbuf_printf(&got, "%.*s %d%s", SPAN_ARG(s.token_mechanism), (int)s.token_count,
                      s.is_token_invalidated ? " gone" : "");
    assert_string_equal(got.data, t->want);
    strbuf_done(&got);
    arena_done(&kept);
}

static void texts_are_escaped(void **state)
{
    (void)state;
    struct strbuf out = {0};
    sasl_stanza_failure(&out, true, SASL_CONDITION_NOT_AUTHORIZED, "a<b");
    assert_string_equal(out.data, "<failure xmlns='urn:xmpp:sasl:2'><not-authorized "
                                  "xmlns='urn:ietf:params:xml:ns:xmpp-sasl'/><text "
                                  "xml:lang='en'>a&lt;b</text></failure>");
    strbuf_clear(&out);
    const struct sasl_stanza_success success = {
        .payload = SPAN(""), .address = SPAN("a@d/<"), .inner = SPAN("<x/>")};
    sasl_stanza_success(&out, &success);
    assert_string_equal(out.data,
                        "<success xmlns='urn:xmpp:sasl:2'><authorization-identifier>a@d/&lt;"
                        "</authorization-identifier><x/></success>");
    strbuf_done(&out);
}

int main(void)
{
    struct CMUnitTest tests[COUNT_OF(authenticates) + 1];
    size_t n = 0;
    XML_TEXT_ROWS(tests, n, authenticates, authenticate_case_holds);
    tests[n] = (struct CMUnitTest)cmocka_unit_test(texts_are_escaped);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
