/* SPDX-License-Identifier: Apache-2.0 */
/* XMPP as messages: what a reader makes of them, and how a stream is cut into them. */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "proto/xmpp/stream/xmpp_framing.h"
#include "proto/xmpp/stream/xmpp_stream.h"

#define FRAMING "xmlns='urn:ietf:params:xml:ns:xmpp-framing'"
#define CLIENT  "xmlns='jabber:client'"

static void release_reader(struct xml_reader **r)
{
    xml_reader_free(*r);
}

static const struct read_case {
    const char *name, *message;
    enum xml_reader_kind kind;
    enum xml_reader_error error; /* of FAILED */
} read_cases[] = {
    {"a stanza", "<message " CLIENT "><body>x</body></message>", XML_READER_ELEMENT, 0},
    {"with a line feed behind it", "<presence " CLIENT "/>\r\n", XML_READER_ELEMENT, 0},
    {"declared", "<?xml version='1.0' encoding='UTF-8'?><a xmlns='b'/>", XML_READER_ELEMENT, 0},
    {"the beginning", "<open " FRAMING " to='d' version='1.0'/>", XML_READER_OPENED, 0},
    {"the end", "<close " FRAMING "/>", XML_READER_CLOSED, 0},
    {"another's <open/>", "<open xmlns='x'/>", XML_READER_ELEMENT, 0},
    {"nothing", "", XML_READER_FAILED, XML_READER_BAD_FORMAT},
    {"a space before it", " <a/>", XML_READER_FAILED, XML_READER_BAD_FORMAT},
    {"two elements", "<a/><b/>", XML_READER_FAILED, XML_READER_BAD_FORMAT},
    {"one and a half", "<a/><b>", XML_READER_FAILED, XML_READER_BAD_FORMAT},
    {"text behind it", "<a/>x", XML_READER_FAILED, XML_READER_BAD_FORMAT},
    {"half an element", "<a><b/>", XML_READER_FAILED, XML_READER_NOT_WELL_FORMED},
    {"half a tag", "<a b='", XML_READER_FAILED, XML_READER_NOT_WELL_FORMED},
    {"an end tag", "</x>", XML_READER_FAILED, XML_READER_NOT_WELL_FORMED},
    {"an end tag behind it", "<a/></x>", XML_READER_FAILED, XML_READER_BAD_FORMAT},
    {"a stream of TCP", "<stream:stream " CLIENT " xmlns:stream='s'>", XML_READER_FAILED,
     XML_READER_NOT_WELL_FORMED},
    {"a prefix from elsewhere", "<stream:a/>", XML_READER_FAILED, XML_READER_BAD_PREFIX},
    {"a document type", "<!DOCTYPE a [<!ENTITY b 'c'>]><a>&b;</a>", XML_READER_FAILED,
     XML_READER_NOT_WELL_FORMED},
    {"declared, then a document type", "<?xml version='1.0'?><!DOCTYPE a><a/>",
     XML_READER_FAILED, XML_READER_NOT_WELL_FORMED},
    {"an entity", "<a>&b;</a>", XML_READER_FAILED, XML_READER_NOT_WELL_FORMED},
    {"a comment", "<!-- a --><a/>", XML_READER_FAILED, XML_READER_RESTRICTED},
    {"an instruction", "<a><?b c?></a>", XML_READER_FAILED, XML_READER_RESTRICTED},
    {"another encoding", "<?xml version='1.0' encoding='UTF-16'?><a/>", XML_READER_FAILED,
     XML_READER_BAD_ENCODING},
    {"half a declaration", "<?xml version='1.0'", XML_READER_FAILED,
     XML_READER_NOT_WELL_FORMED},
};

static void one_message(void **state)
{
    (void)state;
    for (size_t i = 0; i < COUNT_OF(read_cases); i++) {
        const struct read_case *c = &read_cases[i];
        CLEANUP(release_reader)
        struct xml_reader *r = xml_reader_new(&xml_reader_limits_standard, 0);
        struct xml_reader_event e;
        xmpp_framing_begin(r);
        xmpp_framing_read(r, SPAN("<first xmlns='f'/> "), &e);
        assert_true(e.kind == XML_READER_ELEMENT && xml_node_is(e.node, "first", "f"));
        if (i % 2)
            xml_reader_park(r);
        xmpp_framing_read(r, span_text(c->message), &e);
        if (e.kind != c->kind || (e.kind == XML_READER_FAILED && e.error != c->error))
            fail_msg("%s: kind %d, error %d, %s", c->name, (int)e.kind, (int)e.error,
                     e.why ? e.why : "");
    }
}

static void the_header_is_a_streams(void **state)
{
    CLEANUP(release_reader)
    struct xml_reader *r = xml_reader_new(&xml_reader_limits_standard, 0);
    struct xml_reader_event e;
    (void)state;
    xmpp_framing_begin(r);
    xmpp_framing_read(r, SPAN("<open " FRAMING " to='d' version='1.0' xml:lang='de'/>"), &e);
    assert_true(xml_node_is(e.node, "stream", "http://etherx.jabber.org/streams"));
    assert_true(span_is(e.default_ns, "jabber:client"));
    assert_true(span_is(xml_node_attr(e.node, "to"), "d"));
    assert_true(span_is(xml_node_lang(e.node), "de"));
}

static void an_element_beyond_the_limit(void **state)
{
    struct xml_reader_limits small = xml_reader_limits_standard;
    struct xml_reader_event e;
    (void)state;
    small.element_size = 20;
    for (size_t size = 19; size < 22; size++) {
        CLEANUP(release_reader) struct xml_reader *r = xml_reader_new(&small, 0);
        CLEANUP(strbuf_done) struct strbuf text = {0};
        strbuf_add_text(&text, "<a>");
        while (text.size + 4 < size)
            strbuf_add_byte(&text, 'x');
        strbuf_add_text(&text, "</a>");
        xmpp_framing_begin(r);
        xmpp_framing_read(r, strbuf_span(&text), &e);
        assert_int_equal(e.kind, size <= 20 ? XML_READER_ELEMENT : XML_READER_FAILED);
    }
}

static const struct write_case {
    const char *written, *messages; /* each with a '|' behind it */
} write_cases[] = {
    {"<message to='a'><body>x</body></message>",
     "<message xmlns='jabber:client' to='a'><body>x</body></message>|"},
    {"<presence/>", "<presence xmlns='jabber:client'/>|"},
    {"<r xmlns='urn:xmpp:sm:3'/>", "<r xmlns='urn:xmpp:sm:3'/>|"},
    {"<iq type='result' id='1'/><a xmlns='urn:xmpp:sm:3' h='1'/>",
     "<iq xmlns='jabber:client' type='result' id='1'/>|<a xmlns='urn:xmpp:sm:3' h='1'/>|"},
    {"<stream:features><bind xmlns='b'/></stream:features>",
     "<stream:features xmlns:stream='http://etherx.jabber.org/streams'>"
     "<bind xmlns='b'/></stream:features>|"},
    {"<message id=' xmlns=' a=\">\"><x a='/>'/></message> <iq/>",
     "<message xmlns='jabber:client' id=' xmlns=' a=\">\"><x a='/>'/></message>|"
     "<iq xmlns='jabber:client'/>|"},
    {"<a><a><a/></a></a><b></b>",
     "<a xmlns='jabber:client'><a><a/></a></a>|<b xmlns='jabber:client'></b>|"},
    {"", ""},
    {" \n", ""},
    {"<a/><b c='>'><d/>", "<a xmlns='jabber:client'/>|"}, /* the rest is on its way */
    {"<a", ""},
    {"<a b='", ""},
};

static void a_stream_in_messages(void **state)
{
    (void)state;
    for (size_t i = 0; i < COUNT_OF(write_cases); i++) {
        struct span rest = span_text(write_cases[i].written);
        CLEANUP(strbuf_done) struct strbuf out = {0};
        while (xmpp_framing_next(&rest, &out))
            strbuf_add_byte(&out, '|');
        assert_string_equal(out.data ? out.data : "", write_cases[i].messages);
    }
}

static void the_two_ends(void **state)
{
    CLEANUP(strbuf_done) struct strbuf out = {0};
    (void)state;
    xmpp_framing_open(&out, SPAN("d"), SPAN_NONE, SPAN("i"));
    xmpp_framing_close(&out, SPAN_NONE);
    xmpp_framing_close(&out, SPAN("wss://e/"));
    assert_string_equal(out.data,
                        "<open " FRAMING " version='1.0' xml:lang='en' from='d' id='i'/>"
                        "<close " FRAMING "/>"
                        "<close " FRAMING " see-other-uri='wss://e/'/>");
}

static struct xmpp_stream *made;

static bool serves(struct span domain, void *arg)
{
    (void)arg;
    return span_is(domain, "demo.example");
}

static void offer(struct span domain, struct xmpp_stream_offer *ret_offer, void *arg)
{
    (void)domain;
    (void)arg;
    *ret_offer = (struct xmpp_stream_offer){0};
}

static bool redirect_guard(struct strbuf *ret_host, void *arg)
{
    struct xmpp_stream *const *s = (struct xmpp_stream **)arg;
    if (!span_is(xmpp_stream_from(*s), "gone@demo.example"))
        return false;
    strbuf_add_text(ret_host, "wss://e/");
    return true;
}

#define FRAMED_OPEN(from) "<open " FRAMING " to='demo.example' version='1.0'" from "/>"

/* RFC 7395: the stream's ends are elements of their own, and one may come out of turn. */
static void a_framed_stream(void **state)
{
    static const struct {
        const char *messages[3];
        enum xmpp_stream_action want;
        const char *begin, *end; /* of all that is written */
    } rows[] = {
        {{FRAMED_OPEN("")}, XMPP_STREAM_CONTINUE, "<open xmlns=", "</stream:features>"},
        {{FRAMED_OPEN(""), "<close xmlns='urn:ietf:params:xml:ns:xmpp-framing'/>"},
         XMPP_STREAM_CLOSE,
         "<open xmlns=",
         "</stream:features><close xmlns='urn:ietf:params:xml:ns:xmpp-framing'/>"},
        {{FRAMED_OPEN(""), FRAMED_OPEN("")},
         XMPP_STREAM_CLOSE,
         "<open xmlns=",
         "</stream:error><close xmlns='urn:ietf:params:xml:ns:xmpp-framing'/>"},
        {{"<message xmlns='jabber:client'/>"},
         XMPP_STREAM_CLOSE,
         "<open xmlns=",
         "</stream:error><close xmlns='urn:ietf:params:xml:ns:xmpp-framing'/>"},
        {{FRAMED_OPEN(" from='gone@demo.example'")},
         XMPP_STREAM_CLOSE,
         "<open xmlns=",
         "<close xmlns='urn:ietf:params:xml:ns:xmpp-framing' see-other-uri='wss://e/'/>"},
    };
    static const struct xmpp_stream_hooks hooks = {serves, offer, redirect_guard};
    const struct xmpp_stream_config config = {.hooks = &hooks,
                                              .arg = (void *)&made,
                                              .domain = SPAN("demo.example"),
                                              .is_secured = true,
                                              .is_framed = true};
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct xmpp_stream *s = made = xmpp_stream_new(&config);
        struct xml_reader *reader = xml_reader_new(&xml_reader_limits_standard, 0);
        struct strbuf out = {0};
        enum xmpp_stream_action action = XMPP_STREAM_CONTINUE;
        xmpp_framing_begin(reader);
        for (size_t k = 0; rows[i].messages[k]; k++) {
            struct xml_reader_event e;
            xmpp_framing_read(reader, span_text(rows[i].messages[k]), &e);
            action = e.kind == XML_READER_OPENED   ? xmpp_stream_opened(s, &e, SPAN("i"), &out)
                     : e.kind == XML_READER_CLOSED ? xmpp_stream_ended(s, &out)
                                                   : xmpp_stream_element(s, e.node, &out);
        }
        const size_t end_size = strlen(rows[i].end);
        if (action != rows[i].want ||
            !span_has_prefix(strbuf_span(&out), span_text(rows[i].begin)) ||
            out.size < end_size || strcmp(out.data + out.size - end_size, rows[i].end) != 0)
            fail_msg("row %zu: action %d, %s", i, (int)action, out.data);
        strbuf_done(&out);
        xml_reader_free(reader);
        xmpp_stream_free(s);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_message),
        cmocka_unit_test(the_header_is_a_streams),
        cmocka_unit_test(an_element_beyond_the_limit),
        cmocka_unit_test(a_stream_in_messages),
        cmocka_unit_test(the_two_ends),
        cmocka_unit_test(a_framed_stream),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
