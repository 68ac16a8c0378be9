/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "proto/sip/body/pidf.h"

/* The prefixes are unusual on purpose: only namespaces may count. */
#define DOCUMENT(content)                                                                      \
    "<presence xmlns='" PIDF_NS "' xmlns:m='" PIDF_NS_DATA_MODEL "' xmlns:r='" PIDF_NS_RPID    \
    "' xmlns:o='" PIDF_NS_OLD_RPID "' xmlns:c='" PIDF_NS_CISCO                                 \
    "' xmlns:x='urn:cisco:params:xml:ns:pidf:ext' xmlns:rpid='urn:other' "                     \
    "entity='sip:a@b'>" content "</presence>"
#define TUPLE(basic, more)                                                                     \
    "<tuple id='t'><status><basic>" basic "</basic>" more "</status></tuple>"
#define PERSON(content) "<m:person id='p'>" content "</m:person>"

static void dialects_are_read(void **state)
{
    static const struct {
        const char *name, *text;
        bool is_open;
        uint32_t activities;
    } rows[] = {
        {"idle trunk", DOCUMENT(TUPLE("open", "")), true, 0},
        {"trunk in a call",
         DOCUMENT(TUPLE("closed", "") PERSON("<r:activities><r:busy/></r:activities>")), false,
         PRESENCE_STATE_BUSY},
        {"activities in the status",
         DOCUMENT(TUPLE(" OPEN\n", "<o:activities><o:on-the-phone/></o:activities>")), true,
         PRESENCE_STATE_ON_THE_PHONE},
        {"status in the person", DOCUMENT(PERSON("<status><basic>closed</basic></status>")),
         false, 0},
        {"DND key", DOCUMENT(PERSON("<o:activities><c:dnd/></o:activities>")), true,
         PRESENCE_STATE_DND},
        {"other Cisco namespace",
         DOCUMENT(PERSON("<o:activities><x:available/></o:activities>")), true,
         PRESENCE_STATE_AVAILABLE},
        {"Jabber",
         DOCUMENT("<c:person><c:activities><c:phone-status>on-the-phone</c:phone-status>"
                  "</c:activities></c:person>" TUPLE("open", "")),
         true, PRESENCE_STATE_ON_THE_PHONE},
        {"AudioCodes",
         DOCUMENT(TUPLE("open",
                        "<activities xmlns='urn:ietf:params:xml:ns:pidf:status:rpid-status'>"
                        "<activity>on-the-phone</activity></activities>")),
         true, PRESENCE_STATE_ON_THE_PHONE},
        {"idle user", DOCUMENT(TUPLE("open", "") PERSON("<r:user-input>idle</r:user-input>")),
         true, PRESENCE_STATE_IDLE},
        {"XMPP", DOCUMENT(TUPLE("open", "<show xmlns='jabber:client'>xa</show>")), true,
         PRESENCE_STATE_EXTENDED_AWAY},
        {"a known prefix of another namespace",
         DOCUMENT(TUPLE("open", "") PERSON("<rpid:activities><rpid:busy/></rpid:activities>")),
         true, 0},
        {"unknown status", DOCUMENT(TUPLE("unknown", "")), false, 0},
    };
    CLEANUP(arena_done) struct arena arena = {0};
    struct xml_document_parser *parser = xml_document_parser_new();
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct pidf_document d;
        assert_int_equal(pidf_parse(parser, SPAN("<presence><"), &arena, &d), ERR_PROTOCOL);
        if (pidf_parse(parser, span_text(rows[i].text), &arena, &d) != 0 ||
            d.fields.tuple_count != 1 || d.fields.tuples[0].is_open != rows[i].is_open ||
            d.fields.activities != rows[i].activities || !span_is(d.entity, "sip:a@b"))
            fail_msg("%s", rows[i].name);
    }
    xml_document_parser_free(parser);
}

static void tuple_details_are_read(void **state)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct pidf_document d;
    (void)state;
    assert_int_equal(
        pidf_parse(NULL,
                   SPAN(DOCUMENT("<tuple id='ID-1desk'><status><basic>open</basic></status>"
                                 "<servcaps xmlns='" PIDF_NS_OLD_CAPS "'><audio>true</audio>"
                                 "<video>false</video></servcaps>"
                                 "<contact priority='0.8'>sip:1001@192.0.2.1</contact>"
                                 "<note xml:lang='de'> a &lt; b </note>"
                                 "<timestamp>1970-01-02T01:00:00.5+01:00</timestamp></tuple>"
                                 "<note>out</note>")),
                   &arena, &d),
        0);
    const struct presence_state_tuple *t = d.fields.tuples;
    assert_true(span_is(t->id, "1desk") && span_is(t->contact, "sip:1001@192.0.2.1"));
    assert_true(span_is(t->note, "a < b") && span_is(t->lang, "de") &&
                span_is(d.fields.note, "out"));
    assert_int_equal(t->capabilities, PRESENCE_STATE_AUDIO);
    assert_int_equal(t->priority, 800);
    assert_int_equal(t->stamp_us, 86400 * 1000000ULL);
}

static int parse_repeated(const char *before, const char *after, size_t count,
                          struct arena *arena, struct pidf_document *ret_document)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    strbuf_add_text(&text, "<presence xmlns='" PIDF_NS "'>");
    for (size_t i = 0; i < 2 * count; i++)
        strbuf_add_text(&text, i < count ? before : after);
    strbuf_add_text(&text, "</presence>");
    return pidf_parse(NULL, strbuf_span(&text), arena, ret_document);
}

static void limits_hold(void **state)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct pidf_document d;
    (void)state;
    assert_int_equal(parse_repeated("<a>", "</a>", BODY_XML_DEPTH_MAX - 1, &arena, &d), 0);
    assert_int_equal(parse_repeated("<a>", "</a>", BODY_XML_DEPTH_MAX, &arena, &d),
                     ERR_TOO_BIG);
    assert_int_equal(parse_repeated(" ", "", BODY_XML_SIZE_MAX, &arena, &d), ERR_TOO_BIG);
    assert_int_equal(parse_repeated(TUPLE("open", ""), "", 100, &arena, &d), 0);
    assert_int_equal(d.fields.tuple_count, PRESENCE_STATE_TUPLES_MAX);
    assert_int_equal(pidf_parse(NULL, SPAN("<presence/>"), &arena, &d), ERR_PROTOCOL);
    assert_non_null(strstr(d.error, "root element"));
    assert_int_equal(pidf_parse(NULL, SPAN("<!DOCTYPE p []>" DOCUMENT("")), &arena, &d),
                     ERR_PROTOCOL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(dialects_are_read),
        cmocka_unit_test(tuple_details_are_read),
        cmocka_unit_test(limits_hold),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
