/* SPDX-License-Identifier: Apache-2.0 */
/* Bodies of BOSH: which requests are taken, what they say as a stream, and the answers. */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "proto/xmpp/stream/bosh_body.h"

#define BODY  "<body xmlns='http://jabber.org/protocol/httpbind' "
#define XBOSH "xmlns:xmpp='urn:xmpp:xbosh' "
#define HEADER                                                                                 \
    "<?xml version='1.0'?><stream:stream xmlns='jabber:client' "                               \
    "xmlns:stream='http://etherx.jabber.org/streams' version='1.0' "

enum { ELEMENT_MAX = 400 };

static const struct request_case {
    const char *name, *text;
    const char *stream; /* NULL: refused */
} requests[] = {
    {"a new session",
     BODY "rid='7' to='d' from='a@d' wait='60' hold='1' xml:lang='de' ver='1.6'/>",
     HEADER "to='d' from='a@d' xml:lang='de'>"},
    {"a new session to whom it concerns", BODY "rid='7'/>", HEADER "to='home'>"},
    {"stanzas",
     BODY "rid='8' sid='s'><iq xmlns='jabber:client' type='get' id='1'><a xmlns='b'/></iq> "
          "<r xmlns='urn:xmpp:sm:3'/></body>",
     "<iq type='get' id='1'><a xmlns='b'/></iq><r xmlns='urn:xmpp:sm:3'/>"},
    {"nothing", BODY "rid='8' sid='s'/>", ""},
    {"a new stream", BODY XBOSH "rid='8' sid='s' xmpp:restart='true' to='d'/>",
     HEADER "to='d'>"},
    {"an end",
     BODY "rid='8' sid='s' type='terminate'><presence xmlns='jabber:client' "
          "type='unavailable'/></body>",
     "<presence type='unavailable'/></stream:stream>"},
    {"a stream's tag as an element", /* stays one */
     BODY "rid='8' sid='s'><s:stream xmlns:s='http://etherx.jabber.org/streams'/></body>",
     "<stream xmlns='http://etherx.jabber.org/streams'/>"},
    {"no number", BODY "sid='s'/>", NULL},
    {"number 0", BODY "rid='0'/>", NULL},
    {"the last number", BODY "rid='9007199254740991' sid='s'/>", ""},
    {"a number too large", BODY "rid='9007199254740992' sid='s'/>", NULL},
    {"a number below 0", BODY "rid='-1'/>", NULL},
    {"no body", "", NULL},
    {"another element", "<a xmlns='http://jabber.org/protocol/httpbind' rid='1'/>", NULL},
    {"another namespace", "<body rid='1'/>", NULL},
    {"two", BODY "rid='1'/>" BODY "rid='2'/>", NULL},
    {"half", BODY "rid='1'>", NULL},
    {"a document type", "<!DOCTYPE a [<!ENTITY b 'c'>]>" BODY "rid='1'/>", NULL},
    {"a comment", BODY "rid='1'><!-- x --></body>", NULL},
};

static void what_requests_say(void **state)
{
    (void)state;
    for (size_t i = 0; i < COUNT_OF(requests); i++) {
        const struct request_case *c = &requests[i];
        CLEANUP(strbuf_done) struct strbuf out = {0};
        struct bosh_body body;
        const int rc = bosh_body_parse(span_text(c->text), ELEMENT_MAX, &body);
        if ((rc == 0) != (c->stream != NULL))
            fail_msg("%s: %d", c->name, rc);
        if (rc < 0)
            continue;
        bosh_body_stream(&body, SPAN("home"), &out);
        if (!span_is(strbuf_span(&out), c->stream))
            fail_msg("%s: %s", c->name, out.data ? out.data : "");
        bosh_body_done(&body);
    }
}

static void the_attributes(void **state)
{
    struct bosh_body body;
    (void)state;
    assert_int_equal(bosh_body_parse(SPAN(BODY "rid='5' wait='30' hold='2'/>"), 400, &body), 0);
    assert_true(span_is_none(body.sid));
    assert_int_equal(body.rid, 5);
    assert_int_equal(body.wait_s, 30);
    assert_int_equal(body.hold, 2);
    bosh_body_done(&body);
    assert_int_equal(bosh_body_parse(SPAN(BODY "rid='5' sid='x' hold='-2'/>"), 400, &body), 0);
    assert_true(span_is(body.sid, "x"));
    assert_int_equal(body.wait_s, UINT32_MAX);
    assert_int_equal(body.hold, UINT32_MAX);
    bosh_body_done(&body);
}

static void a_body_beyond_the_limit(void **state)
{
    (void)state;
    for (size_t size = ELEMENT_MAX - 1; size < ELEMENT_MAX + 2; size++) {
        CLEANUP(strbuf_done) struct strbuf text = {0};
        struct bosh_body body;
        strbuf_add_text(&text, BODY "rid='1'>");
        while (text.size + 7 < size)
            strbuf_add_byte(&text, 'x');
        strbuf_add_text(&text, "</body>");
        const int rc = bosh_body_parse(strbuf_span(&text), ELEMENT_MAX, &body);
        assert_int_equal(rc, size <= ELEMENT_MAX ? 0 : ERR_TOO_BIG);
        if (rc == 0)
            bosh_body_done(&body);
    }
}

static void the_answers(void **state)
{
    const struct bosh_body_terms terms = {SPAN("s"), SPAN("d"), 60, 1, 30};
    CLEANUP(strbuf_done) struct strbuf out = {0};
    (void)state;
    bosh_body_answer(&out, &terms, SPAN("<a/>"));
    assert_string_equal(out.data,
                        BODY "sid='s' from='d' ver='1.11' wait='60' hold='1' "
                             "requests='2' inactivity='30' polling='1' " XBOSH
                             "xmpp:version='1.0' xmpp:restartlogic='true'><a/></body>");
    strbuf_clear(&out);
    bosh_body_answer(&out, NULL, SPAN(""));
    bosh_body_end(&out, "item-not-found", SPAN(""));
    bosh_body_end(&out, NULL, SPAN("<b/>"));
    bosh_body_replaced(&out);
    assert_string_equal(out.data,
                        "<body xmlns='http://jabber.org/protocol/httpbind'></body>" BODY
                        "type='terminate' condition='item-not-found'></body>" BODY
                        "type='terminate'><b/></body>" BODY "type='error'/>");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_requests_say),
        cmocka_unit_test(the_attributes),
        cmocka_unit_test(a_body_beyond_the_limit),
        cmocka_unit_test(the_answers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
