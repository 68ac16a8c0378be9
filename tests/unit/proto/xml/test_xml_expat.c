/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "base/util/strbuf.h"
#include "proto/xml/xml_expat.h"

static void a_start_tag_is_split_into_names_and_namespaces(void **state)
{
    const char *attributes[] = {"id", "1", "urn:y\1id", "2", NULL}, *none[] = {NULL};
    CLEANUP(arena_done) struct arena arena = {0};
    (void)state;
    const struct xml_node *parent = xml_expat_element("urn:x\1p", attributes, NULL, &arena);
    assert_true(xml_node_is(parent, "p", "urn:x"));
    assert_true(span_is(xml_node_attr(parent, "id"), "1"));
    assert_true(span_is(xml_node_attr_ns(parent, "id", "urn:y"), "2"));
    assert_ptr_equal(xml_expat_element("urn:x\1i", none, parent, &arena)->ns.ptr,
                     parent->ns.ptr);
    assert_true(xml_node_is(xml_expat_element("i", none, parent, &arena), "i", ""));
}

/* Parses a tag whose attributes each expand to 64 KiB. */
static enum XML_Error parse_prefixed_attributes(unsigned count)
{
    CLEANUP(strbuf_done) struct strbuf tag = {0};
    XML_Parser parser = xml_expat_new("UTF-8", XML_EXPAT_SEPARATOR);
    strbuf_printf(&tag, "<a xmlns:p='%0*d'", 64 << 10, 0);
    for (unsigned i = 0; i < count; i++)
        strbuf_printf(&tag, " p:a%u=''", i);
    strbuf_add_text(&tag, "/>");
    (void)xml_expat_parse(parser, strbuf_span(&tag), true);
    const enum XML_Error error = XML_GetErrorCode(parser);
    XML_ParserFree(parser);
    return error;
}

static void each_call_has_its_own_memory_budget(void **state)
{
    (void)state;
    assert_int_equal(parse_prefixed_attributes(1000), XML_ERROR_NO_MEMORY);
    assert_int_equal(parse_prefixed_attributes(10), XML_ERROR_NONE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_start_tag_is_split_into_names_and_namespaces),
        cmocka_unit_test(each_call_has_its_own_memory_budget),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
