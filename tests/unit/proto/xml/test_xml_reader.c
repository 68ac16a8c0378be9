/* SPDX-License-Identifier: Apache-2.0 */
/* xml_reader: what it lets through, what it refuses and why, however the bytes are cut. E1 to
 * E22 are its parser's traps (docs/reference/protocol/hostile.md); `test_xml_reader 'E6 *'`
 * runs one. */
#include "tests/support/unit.h"

#include <malloc.h>

#include "base/util/err.h"
#include "base/util/strbuf.h"
#include "proto/xml/xml_reader.h"
#include "proto/xml/xml_writer.h"

static const struct xml_reader_limits small = {.element_size = 400,
                                               .written_size = 800,
                                               .tag_size = 200,
                                               .renew_size = 64,
                                               .depth = 5,
                                               .attribute_count = 4,
                                               .node_count = 8};

static const char *const errors[] = {
    [XML_READER_NOT_WELL_FORMED] = "!form",  [XML_READER_BAD_PREFIX] = "!prefix",
    [XML_READER_RESTRICTED] = "!restricted", [XML_READER_BAD_ENCODING] = "!encoding",
    [XML_READER_BAD_FORMAT] = "!format",     [XML_READER_TOO_BIG] = "!big",
};

static void note(struct strbuf *out, const struct xml_reader_event *e)
{
    if (out->size)
        strbuf_add_byte(out, ' ');
    switch (e->kind) {
    case XML_READER_OPENED:
        strbuf_add_byte(out, '[');
        strbuf_add(out, e->node->name);
        strbuf_add_byte(out, ':');
        strbuf_add(out, e->default_ns);
        break;
    case XML_READER_ELEMENT:
        xml_writer_node(out, e->node, SPAN("c"));
        break;
    case XML_READER_CLOSED:
        strbuf_add_byte(out, ']');
        break;
    case XML_READER_FAILED:
        strbuf_add_text(out, errors[e->error]);
        assert_non_null(e->why);
        break;
    }
}

static void drain(struct xml_reader *r, struct strbuf *out)
{
    struct xml_reader_event e;
    while (xml_reader_next(r, &e) == 1)
        note(out, &e);
}

static void feed_cut(struct span in, size_t piece, bool parks, struct strbuf *out)
{
    struct xml_reader *r = xml_reader_new(&small, 1);
    for (size_t at = 0; at < in.size; at += piece) {
        xml_reader_feed(r, span_first(span_from(in, at), piece));
        drain(r, out);
        if (parks)
            xml_reader_park(r);
    }
    drain(r, out);
    xml_reader_free(r);
}

#define BYTES(literal) {("" literal ""), sizeof(literal) - 1}
struct reader_case {
    const char *name;
    struct span in;
    const char *want;
};

#define S    "<s:s xmlns='c' xmlns:s='st'>"
#define X10  "xxxxxxxxxx"
#define X100 X10 X10 X10 X10 X10 X10 X10 X10 X10 X10
static const struct reader_case cases[] = {
    {"header, element, end", BYTES(S "<m a='1'>hi</m></s:s>"), "[s:c <m a='1'>hi</m> ]"},
    {"declaration before it", BYTES("<?xml version='1.0'?>\n" S "<m/>"), "[s:c <m/>"},
    {"encoding in any case", BYTES("<?xml version='1.0' encoding='utf-8'?>" S), "[s:c"},
    {"whitespace keeps alive", BYTES(S " \n\t<m/>\r\n <n/> "), "[s:c <m/> <n/>"},
    {"E1 last bytes are not held back", BYTES(S "<a></a>"), "[s:c <a/>"},
    {"empty root", BYTES("<s:s xmlns='c' xmlns:s='st'/>"), "[s:c ]"},
    {"E21 nothing after the end counts", BYTES(S "</s:s> <x>&bad;"), "[s:c ]"},
    {"no default namespace", BYTES("<s><m/>"), "[s: <m xmlns=''/>"},
    {"E18 text in pieces", BYTES(S "<m>a&amp;b&lt;c\nd<![CDATA[<e>]]></m>"),
     "[s:c <m>a&amp;b&lt;c\nd&lt;e&gt;</m>"},
    {"other namespaces", BYTES(S "<m><q xmlns='q'><r xmlns='c'/></q></m>"),
     "[s:c <m><q xmlns='q'><r xmlns='c'/></q></m>"},
    {"prefixes are gone", BYTES(S "<s:e><x:y xmlns:x='z' x:k='v' xml:lang='de'/></s:e>"),
     "[s:c <e xmlns='st'><y xmlns='z' xmlns:a0='z' a0:k='v' xml:lang='de'/></e>"},
    {"E19 colon in a namespace", BYTES(S "<a xmlns='x:y'/>"), "[s:c <a xmlns='x:y'/>"},
    {"E19 our separator in a namespace", BYTES(S "<a xmlns='x&#1;y'/>"), "[s:c !form"},
    {"E20 controls in attributes", BYTES(S "<m a='&#10;&#9;&#13;\n'/>"),
     "[s:c <m a='&#10;&#9;&#13; '/>"},
    {"E20 carriage returns in text", BYTES(S "<m>a\r\nb&#13;</m>"), "[s:c <m>a\nb&#13;</m>"},
    {"many, renewed between", BYTES(S "<a>" X10 X10 "</a><b>" X10 X10 X10 "</b><d/><e/></s:s>"),
     "[s:c <a>" X10 X10 "</a> <b>" X10 X10 X10 "</b> <d/> <e/> ]"},
    {"E15 nothing after a bad one", BYTES(S "<a/><b/><!-- --><c/><d><e/></d></s:s>"),
     "[s:c <a/> <b/> !restricted"},

    {"E10 comment", BYTES(S "<m><!-- x --></m>"), "[s:c !restricted"},
    {"E10 comment before the root", BYTES("<!-- x -->" S), "!restricted"},
    {"E10 processing instruction", BYTES(S "<?php x?>"), "[s:c !restricted"},
    {"E9 document type", BYTES("<!DOCTYPE s [<!ENTITY a 'b'>]>" S), "!restricted"},
    {"E11 document type inside", BYTES(S "<!DOCTYPE s>"), "[s:c !form"},
    {"E11 declaration inside", BYTES(S "<?xml version='1.0'?>"), "[s:c !form"},
    {"E11 undefined entity", BYTES(S "<m>&foo;</m>"), "[s:c !form"},
    {"E11 unbound prefix", BYTES(S "<q:m/>"), "[s:c !prefix"},
    {"E11 unbound attribute prefix", BYTES(S "<m q:a=''/>"), "[s:c !prefix"},
    {"E22 undeclared prefix", BYTES(S "<m xmlns:p=''/>"), "[s:c !form"},
    {"E22 xml rebound", BYTES(S "<m xmlns:xml='q'/>"), "[s:c !form"},
    {"E22 attribute twice", BYTES(S "<m a='' a=''/>"), "[s:c !form"},
    {"E22 attribute twice by prefixes", BYTES(S "<m xmlns:p='q' xmlns:r='q' p:a='' r:a=''/>"),
     "[s:c !form"},
    {"wrong end tag", BYTES(S "<m></n>"), "[s:c !form"},
    {"text between elements", BYTES(S "<m/>x"), "[s:c <m/> !format"},
    {"CDATA between elements", BYTES(S "<![CDATA[ ]]>"), "[s:c !format"},
    {"no XML at all", BYTES("GET / HTTP/1.1\r\n"), "!form"},
    {"E13 UTF-8 mark", BYTES("\xEF\xBB\xBF" S), "!form"},
    {"E13 UTF-16, little end first", BYTES("\xFF\xFE<\0s\0>\0"), "!encoding"},
    {"E13 UTF-16, big end first", BYTES("\xFE\xFF\0<\0s\0>"), "!encoding"},
    {"E13 UTF-16 without a mark", BYTES("<\0s\0/\0>\0"), "!encoding"},
    {"E12 another encoding named", BYTES("<?xml version='1.0' encoding='ISO-8859-1'?>" S),
     "!encoding"},
    {"E12 XML 1.1", BYTES("<?xml version='1.1'?>" S), "!format"},
    {"E22 byte 0xFF", BYTES(S "<m>\xFF</m>"), "[s:c !form"},
    {"E22 overlong", BYTES(S "<m>\xC0\xAF</m>"), "[s:c !form"},
    {"E22 surrogate", BYTES(S "<m>\xED\xA0\x80</m>"), "[s:c !form"},
    {"E22 cut sequence", BYTES(S "<m>\xE2\x82</m>"), "[s:c !form"},
    {"E22 U+FFFE", BYTES(S "<m>\xEF\xBF\xBE</m>"), "[s:c !form"},
    {"E22 NUL", BYTES(S "<m>\0</m>"), "[s:c !form"},
    {"E22 NUL by reference", BYTES(S "<m>&#0;</m>"), "[s:c !form"},
    {"E22 control by reference", BYTES(S "<m>&#1;</m>"), "[s:c !form"},

    {"depth at the limit", BYTES(S "<a><a><a><a/></a></a></a>"),
     "[s:c <a><a><a><a/></a></a></a>"},
    {"E7 depth beyond", BYTES(S "<a><a><a><a><a/></a></a></a></a>"), "[s:c !big"},
    {"attributes at the limit", BYTES(S "<a b='' c='' d='' xmlns='c'/>"),
     "[s:c <a b='' c='' d=''/>"},
    {"E8 attributes beyond", BYTES(S "<a b='' c='' d='' e='' xmlns='c'/>"), "[s:c !big"},
    {"E8 namespaces beyond",
     BYTES(S "<a xmlns:b='b' xmlns:c='c' xmlns:d='d' xmlns:e='e' "
             "xmlns:f='f'/>"),
     "[s:c !big"},
    {"nodes at the limit", BYTES(S "<a><b/><b/><b/><b/><b/><b/><b/></a>"),
     "[s:c <a><b/><b/><b/><b/><b/><b/><b/></a>"},
    {"nodes beyond", BYTES(S "<a><b/><b/><b/><b/><b/><b/><b/><b/></a>"), "[s:c !big"},
    {"tag at the limit", BYTES(S "<a b='" X100 X10 X10 X10 X10 X10 X10 X10 X10 X10 "1'/>"),
     "[s:c <a b='" X100 X10 X10 X10 X10 X10 X10 X10 X10 X10 "1'/>"},
    {"tag beyond", BYTES(S "<a b='" X100 X10 X10 X10 X10 X10 X10 X10 X10 X10 "12'/>"),
     "[s:c !big"},
    {"element at the limit",
     BYTES(S "  <a>" X100 X100 X100 X10 X10 X10 X10 X10 X10 X10 X10 X10 "123</a>  "),
     "[s:c <a>" X100 X100 X100 X10 X10 X10 X10 X10 X10 X10 X10 X10 "123</a>"},
    {"element beyond",
     BYTES(S "  <a>" X100 X100 X100 X10 X10 X10 X10 X10 X10 X10 X10 X10 "1234</a>  "),
     "[s:c !big"},
    {"endless element", BYTES(S "<a>" X100 X100 X100 X100), "[s:c !big"},
    {"endless header", BYTES("<s a='" X100 X100), "!big"},
    {"endless space before it",
     BYTES("<?xml version='1.0'?>"
           "                                                  "
           "                                                  "
           "                                                  "
           "                                                  " S),
     "!big"},
};

static void reader_case_holds(void **state)
{
    const struct reader_case *t = *state;
    const size_t pieces[] = {1, 2, 7, 100000};
    for (size_t i = 0; i < 2 * COUNT_OF(pieces); i++) {
        struct strbuf out = {0};
        feed_cut(t->in, pieces[i / 2], i % 2, &out);
        assert_string_equal(out.data ? out.data : "", t->want);
        strbuf_done(&out);
    }
}

/* Feeds it, and compares what it tells of that. */
static void check_heard(struct xml_reader *r, const char *in, const char *want)
{
    struct strbuf out = {0};
    xml_reader_feed(r, span_text(in));
    drain(r, &out);
    assert_string_equal(out.data ? out.data : "", want);
    strbuf_done(&out);
}

static void tells_what_is_unread(void **state)
{
    (void)state;
    struct xml_reader *r = xml_reader_new(&small, 0);
    struct xml_reader_event e;

    xml_reader_feed(r, SPAN(S "<starttls/><auth>evil</auth>"));
    assert_int_equal(xml_reader_next(r, &e), 1);
    assert_int_equal(xml_reader_next(r, &e), 1);
    assert_int_equal(e.size, strlen("<starttls/>"));
    assert_int_equal(xml_reader_unread(r), strlen("<auth>evil</auth>"));
    xml_reader_restart(r, false);
    assert_int_equal(xml_reader_unread(r), 0);
    assert_int_equal(xml_reader_next(r, &e), 0);
    check_heard(r, S "<m/>", "[s:c <m/>");
    xml_reader_free(r);
}

static void keeps_what_was_sent_ahead(void **state)
{
    (void)state;
    struct xml_reader *r = xml_reader_new(&small, 0);
    struct xml_reader_event e;

    /* The line feed behind <auth/> is what go-xmpp sends. */
    xml_reader_feed(r, SPAN(S "<auth/>\n<?xml version='1.0'?>" S "<m/>"));
    assert_int_equal(xml_reader_next(r, &e), 1);
    assert_int_equal(xml_reader_next(r, &e), 1);
    xml_reader_restart(r, true);
    check_heard(r, "", "[s:c <m/>");
    xml_reader_free(r);
}

static void works_again_after_a_failure(void **state)
{
    (void)state;
    struct xml_reader *r = xml_reader_new(&small, 0);

    check_heard(r, "junk", "!form");
    check_heard(r, "more junk", "");
    xml_reader_restart(r, true);
    check_heard(r, S, "[s:c");
    xml_reader_free(r);
}

static void parks_when_idle(void **state)
{
    (void)state;
    struct xml_reader *r = xml_reader_new(&small, 0);

    assert_true(xml_reader_is_parked(r));
    check_heard(r, S "<m/>", "[s:c <m/>");
    assert_false(xml_reader_is_parked(r));
    xml_reader_park(r);
    assert_true(xml_reader_is_parked(r));
    check_heard(r, "", "");
    assert_true(xml_reader_is_parked(r));
    check_heard(r, "<n/>", "<n/>");
    xml_reader_free(r);
}

static void limits_change_on_the_way(void **state)
{
    (void)state;
    struct xml_reader_limits wider = small;
    wider.element_size = 4000;
    struct xml_reader *r = xml_reader_new(&small, 0);

    check_heard(r, S, "[s:c");
    xml_reader_set_limits(r, &wider);
    check_heard(r, "<m>" X100 X100 X100 X100 X100 "</m>",
                "<m>" X100 X100 X100 X100 X100 "</m>");
    xml_reader_free(r);
}

/* A parser that is reset forgets its handlers, and holds last bytes back again. */
static void is_as_strict_after_a_restart(void **state)
{
    (void)state;
    struct xml_reader *r = xml_reader_new(&small, 0);
    struct strbuf out = {0};

    for (int turn = 0; turn < 3; turn++) {
        const struct span in = SPAN(S "<m>" X100 "</m>");
        for (size_t at = 0; at < in.size; at++) {
            xml_reader_feed(r, span_first(span_from(in, at), 1));
            drain(r, &out);
        }
        assert_string_equal(out.data, "[s:c <m>" X100 "</m>");
        strbuf_clear(&out);
        check_heard(r, "<!-- -->", "!restricted");
        xml_reader_restart(r, false);
    }
    strbuf_done(&out);
    xml_reader_free(r);
}

/* Its time grows with the square of a tag that comes in pieces: it never gets more than this.
 */
static void takes_no_more_of_a_long_tag(void **state)
{
    (void)state;
    struct xml_reader_limits limits = xml_reader_limits_standard;
    limits.element_size = 262144;
    struct xml_reader *r = xml_reader_new(&limits, 0);
    struct strbuf out = {0};
    size_t fed = 0;

    xml_reader_feed(r, SPAN(S "<m a='"));
    drain(r, &out);
    while (span_index(strbuf_span(&out), '!') == out.size && fed < limits.element_size) {
        xml_reader_feed(r, SPAN(X100 X100 X100 X100 X100 X100 X100 X100 X100 X100));
        fed += 1000;
        drain(r, &out);
    }
    assert_string_equal(out.data, "[s:c !big");
    assert_in_range(fed, limits.tag_size - 1000, limits.tag_size + 1000);
    strbuf_done(&out);
    xml_reader_free(r);
}

/* Feeds one whole element. */
static void read_one(struct xml_reader *r, struct span in)
{
    struct xml_reader_event event;
    xml_reader_feed(r, in);
    assert_int_equal(xml_reader_next(r, &event), 1);
    assert_int_equal(event.kind, XML_READER_ELEMENT);
}

/* Bytes that the program holds; nothing is counted under AddressSanitizer. */
static size_t held(void)
{
    const struct mallinfo2 m = mallinfo2();
    return m.uordblks + m.hblkhd;
}

/* A parser's buffers never shrink: it is made anew. */
static void gives_large_buffers_back(void **state)
{
    (void)state;
    struct xml_reader_limits limits = xml_reader_limits_standard;
    limits.element_size = 2000000;
    struct xml_reader *r = xml_reader_new(&limits, 0);
    struct strbuf in = {0};
    struct strbuf out = {0};

    xml_reader_feed(r, SPAN(S));
    drain(r, &out);
    const size_t before = held();
    strbuf_add_text(&in, "<m>");
    for (int i = 0; i < 10000; i++)
        strbuf_add_text(&in, X100);
    strbuf_add_text(&in, "</m>");
    read_one(r, strbuf_span(&in));
    strbuf_done(&in);
    read_one(r, SPAN("<m/>"));
    drain(r, &out);
    assert_in_range(held(), 0, before + 100000);
    strbuf_done(&out);
    xml_reader_free(r);
}

/* Nor do its tables of names: less than 1 MB for what came since it was made, and nothing when
 * it rests. */
static void forgets_names(void **state)
{
    (void)state;
    struct xml_reader *r = xml_reader_new(&xml_reader_limits_standard, 0);
    struct strbuf text = {0};

    xml_reader_feed(r, SPAN(S));
    drain(r, &text);
    const size_t before = held();
    for (int i = 0; i < 200000; i++) {
        strbuf_clear(&text);
        strbuf_printf(&text, "<n%d xmlns:p%d='u' a%d=''/>", i, i, i);
        read_one(r, strbuf_span(&text));
        assert_in_range(held(), 0, before + 1000000);
    }
    xml_reader_park(r);
    assert_in_range(held(), 0, before + 100000);
    strbuf_done(&text);
    xml_reader_free(r);
}

/* More comes while an element is looked at: the parser, which stands still, may not have it
 * yet. */
static void takes_bytes_at_any_time(void **state)
{
    (void)state;
    struct xml_reader *r = xml_reader_new(&small, 0);
    struct xml_reader_event event;
    struct strbuf out = {0};

    xml_reader_feed(r, SPAN(S "<a>1</a><b>"));
    while (xml_reader_next(r, &event) == 1) {
        xml_reader_feed(r, event.kind == XML_READER_OPENED ? SPAN("2</b>") : SPAN(" "));
        note(&out, &event);
    }
    assert_string_equal(out.data, "[s:c <a>1</a> <b>2</b>");
    strbuf_done(&out);
    xml_reader_free(r);
}

struct fragment_case {
    const char *name;
    struct span in;
    int want;
    const char *want_out;
};
static const struct fragment_case fragments[] = {
    {"nothing", BYTES(""), 0, ""},
    {"elements and text", BYTES("a<b/>c<d xmlns='e'/>"), 0, "a<b/>c<d xmlns='e'/>"},
    {"an end tag of ours", BYTES("</p><p>"), ERR_PROTOCOL, ""},
    {"two end tags of ours", BYTES("</p></x>"), ERR_PROTOCOL, ""},
    {"unfinished", BYTES("<a>"), ERR_PROTOCOL, ""},
    {"a comment", BYTES("<!---->"), ERR_PROTOCOL, ""},
    {"too big", BYTES("<a>" X100 X100 X100 X100 X100 "</a>"), ERR_TOO_BIG, ""},
};

static void fragment_case_holds(void **state)
{
    const struct fragment_case *t = *state;
    struct arena arena = {0};
    struct xml_node *parent = NULL;
    struct strbuf out = {0};

    assert_int_equal(xml_reader_fragment(t->in, SPAN("c&d"), &small, &arena, &parent), t->want);
    if (t->want == 0) {
        xml_writer_children(&out, parent, SPAN("c&d"));
        assert_int_equal(out.size, strlen(t->want_out));
        assert_string_equal(strbuf_span(&out).ptr, t->want_out);
    }
    strbuf_done(&out);
    arena_done(&arena);
}

/* Reads a stanza with the standard limits at the largest xmpp.stanza_max. Returns NULL and the
 * stanza as it is written, or the error text. */
static const char *read_stanza(const struct strbuf *stanza, struct strbuf *written)
{
    struct xml_reader_limits limits = xml_reader_limits_standard;
    limits.element_size = 1 << 20;
    struct xml_reader *r = xml_reader_new(&limits, 1);
    struct xml_reader_event e;
    xml_reader_feed(r, SPAN(S));
    assert_int_equal(xml_reader_next(r, &e), 1);
    xml_reader_feed(r, strbuf_span(stanza));
    assert_int_equal(xml_reader_next(r, &e), 1);
    if (e.kind == XML_READER_ELEMENT)
        xml_writer_node(written, e.node, SPAN(""));
    else
        assert_int_equal(e.error, XML_READER_TOO_BIG);
    xml_reader_free(r);
    return e.why;
}

static void limits_the_written_size(void **state)
{
    enum {
        FRAME = sizeof("<m xmlns='c'></m>") - 1,
        MOST = (XML_WRITER_STANZA_MAX - FRAME) / 4
    };
    static const struct {
        const char *name, *head, *piece, *tail;
        size_t count;
        bool is_accepted;
    } rows[] = {
        {"plain text of the largest size", "<m>", "x", "</m>", (1 << 20) - 7, true},
        {"exactly at the limit", "<m>xxx", ">", "</m>", MOST, true},
        {"one byte more", "<m>xxxx", ">", "</m>", MOST, false},
        {"CDATA of the default size", "<m><![CDATA[", "&", "]]></m>", 256 << 10, true},
        {"more CDATA", "<m><![CDATA[", "&", "]]></m>", 320 << 10, false},
        {"quotes in attributes", "<m>", "<i a='\"\"\"\"\"\"\"\"\"\"\"\"\"\"\"\"'/>", "</m>",
         16000, false},
        {"an inherited namespace", "<m><x xmlns='" X100 "'>", "<i/>", "</x></m>", 16000, true},
        {"a prefix on elements", "<m xmlns:p='" X100 "'>", "<p:i/>", "</m>", 16000, false},
        {"a prefix on attributes", "<m xmlns:p='" X100 "'>", "<i p:a=''/>", "</m>", 16000,
         false},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct strbuf stanza = {0}, written = {0};
        strbuf_add_text(&stanza, rows[i].head);
        for (size_t k = 0; k < rows[i].count; k++)
            strbuf_add_text(&stanza, rows[i].piece);
        strbuf_add_text(&stanza, rows[i].tail);
        const char *why = read_stanza(&stanza, &written);
        if (rows[i].is_accepted ? why != NULL : !why || !strstr(why, "once it is escaped"))
            fail_msg("%s: %s", rows[i].name, why ? why : "accepted");
        assert_true(written.size <= XML_WRITER_STANZA_MAX);
        strbuf_done(&stanza);
        strbuf_done(&written);
    }
}

/* Expat expands these names to 64 MB before it reports the tag. */
static void limits_the_memory_of_one_tag(void **state)
{
    struct strbuf stanza = {0}, written = {0};
    (void)state;
    strbuf_printf(&stanza, "<m xmlns:p='%016000d'><i", 0);
    for (unsigned i = 0; i < 4000; i++)
        strbuf_printf(&stanza, " p:a%x=''", i);
    strbuf_add_text(&stanza, "/></m>");
    assert_non_null(strstr(read_stanza(&stanza, &written), "together with their namespaces"));
    strbuf_done(&stanza);
}

/* Written, this tag has twice the attributes and five times the length. */
static void reads_what_was_written(void **state)
{
    struct strbuf stanza = {0}, written = {0};
    struct arena arena = {0};
    struct xml_node *parent = NULL;
    (void)state;
    strbuf_printf(&stanza, "<m xmlns:p='%0600d'><i", 0);
    for (unsigned i = 0; i < xml_reader_limits_standard.attribute_count; i++)
        strbuf_printf(&stanza, " p:a%x='" X100 "'", i);
    strbuf_add_text(&stanza, "/></m>");
    assert_null(read_stanza(&stanza, &written));
    const struct xml_reader_limits limits = xml_reader_limits_rewritten(written.size);
    assert_int_equal(
        xml_reader_fragment(strbuf_span(&written), SPAN(""), &limits, &arena, &parent), 0);
    assert_int_equal(xml_writer_size(parent->first_child, SPAN("")),
                     written.size + strlen("<i>"));
    strbuf_done(&stanza);
    strbuf_done(&written);
    arena_done(&arena);
}

static const struct CMUnitTest others[] = {
    {.name = "E3 as strict after a restart", .test_func = is_as_strict_after_a_restart},
    {.name = "E4 takes no more of a long tag", .test_func = takes_no_more_of_a_long_tag},
    {.name = "E5 gives large buffers back", .test_func = gives_large_buffers_back},
    {.name = "E6 forgets names", .test_func = forgets_names},
    {.name = "E14 keeps what was sent ahead", .test_func = keeps_what_was_sent_ahead},
    {.name = "E16 tells what is unread", .test_func = tells_what_is_unread},
    {.name = "E17 takes bytes at any time", .test_func = takes_bytes_at_any_time},
    cmocka_unit_test(works_again_after_a_failure),
    cmocka_unit_test(parks_when_idle),
    cmocka_unit_test(limits_change_on_the_way),
    cmocka_unit_test(limits_the_written_size),
    cmocka_unit_test(limits_the_memory_of_one_tag),
    cmocka_unit_test(reads_what_was_written),
};

int main(int argc, char **argv)
{
    struct CMUnitTest tests[COUNT_OF(cases) + COUNT_OF(fragments) + COUNT_OF(others)];
    size_t n = 0;

    for (size_t i = 0; i < COUNT_OF(cases); i++)
        tests[n++] = (struct CMUnitTest){.name = cases[i].name,
                                         .test_func = reader_case_holds,
                                         .initial_state = (void *)&cases[i]};
    for (size_t i = 0; i < COUNT_OF(fragments); i++)
        tests[n++] = (struct CMUnitTest){.name = fragments[i].name,
                                         .test_func = fragment_case_holds,
                                         .initial_state = (void *)&fragments[i]};
    memcpy(tests + n, others, sizeof(others));
    if (argc > 1)
        cmocka_set_test_filter(argv[1]);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
