/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "proto/sip/body/pidf_render.h"

static struct pidf_document read_back(const struct presence_state *state,
                                      enum pidf_render_dialect dialect, struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    struct pidf_document document;
    pidf_render_document(&text, SPAN("sip:a&b@c"), state, dialect);
    assert_int_equal(pidf_parse(NULL, strbuf_span(&text), arena, &document), 0);
    assert_true(span_is(document.entity, "sip:a&b@c"));
    return document;
}

static void the_summary_survives(void **unused)
{
    CLEANUP(arena_done) struct arena arena = {0};
    (void)unused;
    for (uint32_t bit = PRESENCE_STATE_CHAT; bit <= PRESENCE_STATE_DND; bit <<= 1) {
        const struct presence_state_tuple tuple = {
            .id = SPAN("t"), .activities = bit, .is_open = true};
        const struct presence_state state = {
            .activities = bit, .tuples = &tuple, .tuple_count = 1};
        const uint32_t read = read_back(&state, PIDF_RENDER_STANDARD, &arena).fields.activities;
        assert_true(read & bit);
        assert_int_equal(presence_state_summary(read), presence_state_summary(bit));
        if (bit >= PRESENCE_STATE_ALERTING)
            assert_int_equal(read_back(&state, PIDF_RENDER_CISCO, &arena).fields.activities,
                             bit);
    }
}

static void text_stays_text(void **unused)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const struct presence_state_tuple tuples[] = {
        {.id = SPAN("1 a"), .note = SPAN("</note><x/>"), .has_priority = true, .priority = 7},
        {.id = SPAN("1_20a")},
        {.id = SPAN("p0")}};
    const struct presence_state state = {.tuples = tuples, .tuple_count = COUNT_OF(tuples)};
    (void)unused;
    const struct presence_state_tuple *read =
        read_back(&state, PIDF_RENDER_STANDARD, &arena).fields.tuples;
    assert_true(span_equal(read[0].note, tuples[0].note));
    assert_true(read[0].priority == 7 && span_is(read[0].contact, "sip:a&b@c"));
    assert_true(span_is(read[0].id, "1_20a") && !span_equal(read[0].id, read[1].id));
    assert_true(span_is(read[2].id, "p0"));
}

static void no_state_is_one_closed_tuple(void **unused)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const struct pidf_document document = read_back(NULL, PIDF_RENDER_STANDARD, &arena);
    (void)unused;
    assert_int_equal(document.fields.tuple_count, 1);
    assert_false(document.fields.tuples[0].is_open);
}

#define DOCUMENT(status, person, root)                                                         \
    "<presence xmlns='" PIDF_NS "' xmlns:r='" PIDF_NS_RPID "' xmlns:d='" PIDF_NS_DATA_MODEL    \
    "'><tuple id='t'><status><basic>open</basic></status>" status                              \
    "</tuple><d:person id='p'>" person "</d:person>" root "</presence>"

static void rich_presence_passes(void **unused)
{
    static const struct {
        const char *name, *document, *kept, *absent;
        uint32_t composed; /* activities that another source adds */
    } rows[] = {
        {"activity", DOCUMENT("", "<r:activities><r:vacation/></r:activities>", ""),
         "<rpid:activities><rpid:vacation/></rpid:activities>", "away", 0},
        {"in a call",
         DOCUMENT("", "<r:activities><r:tv/></r:activities><r:mood><r:sad/></r:mood>", ""),
         "<rpid:sad/>", "rpid:tv", PRESENCE_STATE_ON_THE_PHONE},
        {"relationship", DOCUMENT("<r:relationship><r:assistant/></r:relationship>", "", ""),
         "</status><rpid:relationship><rpid:assistant/>", "<r:", 0},
        {"second note",
         DOCUMENT("", "<d:note>a</d:note><d:note xml:lang='de'>&lt;b</d:note>", ""),
         "a</dm:note><dm:note xml:lang='de'>&lt;b</dm:note>", "<b<", 0},
        {"device",
         DOCUMENT("", "", "<d:device id='pc'><d:deviceID>urn:x</d:deviceID></d:device>"),
         "\"p0\"/><dm:device id='pc'><dm:deviceID>urn:x<", "<d:", 0},
        {"extension", DOCUMENT("", "<r:class>c</r:class><x xmlns='urn:x'><y/></x>", ""),
         "<x xmlns='urn:x'><y/></x>", "<r:", 0},
        {"draft of RPID",
         DOCUMENT("",
                  "<status><activities xmlns='" PIDF_NS_RPID
                  ":rpid-person'><busy/></activities></status>",
                  ""),
         "<rpid:busy/>", "rpid-person", 0},
    };
    (void)unused;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        CLEANUP(arena_done) struct arena arena = {0};
        CLEANUP(strbuf_done) struct strbuf packed = {0}, text = {0};
        struct pidf_document d;
        assert_int_equal(pidf_parse(NULL, span_text(rows[i].document), &arena, &d), 0);
        d.fields.activities |= rows[i].composed;
        presence_state_pack(&d.fields, &packed);
        struct presence_state *state = presence_state_unpack(strbuf_span(&packed));
        pidf_render_document(&text, SPAN("sip:a@b"), state, PIDF_RENDER_STANDARD);
        presence_state_unref(state);
        if (!strstr(text.data, rows[i].kept) || strstr(text.data, rows[i].absent) ||
            pidf_parse(NULL, strbuf_span(&text), &arena, &d) < 0)
            fail_msg("%s: %s", rows[i].name, text.data);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_summary_survives),
        cmocka_unit_test(text_stays_text),
        cmocka_unit_test(rich_presence_passes),
        cmocka_unit_test(no_state_is_one_closed_tuple),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
