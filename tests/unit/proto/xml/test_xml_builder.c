/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "proto/xml/xml_builder.h"

#define FFFD "\xEF\xBF\xBD"

static void elements_nest(void **state)
{
    CLEANUP(xml_builder_done) struct xml_builder b = {0};
    (void)state;
    xml_builder_open(&b, "p:a");
    xml_builder_attr_number(&b, "n", 7);
    xml_builder_attr(&b, "absent", SPAN_NONE);
    xml_builder_leaf(&b, "empty", NULL);
    xml_builder_leaf_bool(&b, "flag", true);
    xml_builder_open(&b, "b");
    xml_builder_raw(&b, SPAN("<c/>"));
    assert_string_equal(xml_builder_finish(&b).ptr,
                        "<p:a n=\"7\"><empty/><flag>true</flag><b><c/></b></p:a>");
}

static void text_stays_text(void **state)
{
    CLEANUP(xml_builder_done) struct xml_builder b = {0};
    (void)state;
    xml_builder_open(&b, "a");
    xml_builder_attr(&b, "v", SPAN("\"<\n\t"));
    xml_builder_text(&b, SPAN("<&>\"\r\n\xc3\xa9|\x01|\xff|\xEF\xBF\xBF|\xe2\x82"));
    assert_string_equal(xml_builder_finish(&b).ptr,
                        "<a v=\"&quot;&lt;&#10;&#9;\">&lt;&amp;&gt;\"&#13;\n\xc3\xa9|" FFFD
                        "|" FFFD "|" FFFD "|" FFFD FFFD "</a>");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(elements_nest),
        cmocka_unit_test(text_stays_text),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
