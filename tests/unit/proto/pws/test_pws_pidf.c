/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "proto/pws/pws_pidf.h"
#include "proto/sip/body/pidf.h"

#define DOCUMENT(root, activity, id, more)                                                     \
    "<presence" root "><person><activities><" activity                                         \
    "/></activities><note>n</note></person>"                                                   \
    "<tuple id='" id "'>" more "<status><basic>open</basic></status></tuple></presence>"

static void rich_presence_is_read_and_written(void **state)
{
    static const struct {
        const char *name, *text;
        bool is_override;
        enum pws_error error;
        const char *basic;
    } rows[] = {
        {"no namespaces", DOCUMENT("", "away", "t", ""), false, PWS_OK, "AWAY"},
        {"one namespace", DOCUMENT(" xmlns='" PIDF_NS "'", "meeting", "t", ""), false, PWS_OK,
         "BUSY"},
        {"override", DOCUMENT("", "dnd", "pws-override", "<source>Human</source>"), true,
         PWS_OK, "DND"},
        {"device as override", DOCUMENT("", "dnd", "t", ""), true, PWS_BAD_TUPLE, NULL},
        {"override as device", DOCUMENT("", "dnd", "pws-persistent", ""), false, PWS_BAD_TUPLE,
         NULL},
        {"source", DOCUMENT("", "dnd", "t", "<source>x</source>"), false, PWS_BAD_SOURCE, NULL},
        {"no tuple", "<presence/>", false, PWS_BAD_PRESENCE, NULL},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        CLEANUP(arena_done) struct arena arena = {0};
        CLEANUP(xml_builder_done) struct xml_builder out = {0};
        struct xml_node *root = NULL;
        struct pws_pidf_change change;
        struct pidf_document again;
        const char *error = NULL;
        assert_int_equal(xml_document_parse(span_text(rows[i].text), &arena, &root, &error), 0);
        if (pws_pidf_read_rich(root, rows[i].is_override, &arena, &change) != rows[i].error)
            fail_msg("%s", rows[i].name);
        if (rows[i].error)
            continue;
        pws_pidf_write(&out, SPAN("a@d"), "A <B>", &change.state);
        assert_int_equal(pidf_parse(NULL, xml_builder_finish(&out), &arena, &again), 0);
        assert_string_equal(pws_pidf_basic(&again.fields), rows[i].basic);
        assert_true(span_is(again.fields.note, "n"));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(rich_presence_is_read_and_written)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
