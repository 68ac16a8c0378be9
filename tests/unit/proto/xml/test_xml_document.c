/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/strbuf.h"
#include "proto/xml/xml_document.h"

static void real_documents_are_read(void **state)
{
    const struct span rows[] = {
        SPAN("<a xmlns='urn:x' k='v'>\xc3\xa9&lt;</a>"),
        SPAN("\xEF\xBB\xBF<?xml version='1.0'?>\n<!-- c --><?pi?><p:a xmlns:p='urn:x' k='v'>"
             "\xc3\xa9<!-- c --><![CDATA[<]]></p:a>\n"),
        SPAN("<?xml version='1.0' encoding='ISO-8859-1'?><a xmlns='urn:x' k='v'>\xe9&#60;</a>"),
    };
    CLEANUP(arena_done) struct arena arena = {0};
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct xml_node *root = NULL;
        const char *error = NULL;
        assert_int_equal(xml_document_parse(rows[i], &arena, &root, &error), 0);
        assert_true(xml_node_is(root, "a", "urn:x"));
        assert_string_equal(xml_node_attr(root, "k").ptr, "v");
        assert_string_equal(xml_node_first_text(root).ptr, "\xc3\xa9<");
    }
}

/* The document is head, then count times piece, then tail. */
static void bad_documents_are_refused(void **state)
{
    static const struct {
        const char *head, *piece, *tail, *error;
        size_t count;
        int rc;
    } rows[] = {
        {"", "", "", "no element found", 0, ERR_PROTOCOL},
        {"<a>\n</b>", "", "", "line 2", 0, ERR_PROTOCOL},
        {"<a/><a/>", "", "", "junk", 0, ERR_PROTOCOL},
        {"<p:a/>", "", "", "unbound prefix", 0, ERR_PROTOCOL},
        {"<a>&e;</a>", "", "", "undefined entity", 0, ERR_PROTOCOL},
        {"<!DOCTYPE a [<!ENTITY e 'x'>]><a>&e;</a>", "", "", "document type", 0, ERR_PROTOCOL},
        {"", "<a>", "", "too deeply", XML_DOCUMENT_DEPTH_MAX + 1, ERR_TOO_BIG},
        {"<a>", "<b/>", "</a>", "too many", XML_DOCUMENT_NODES_MAX, ERR_TOO_BIG},
        {"<a xmlns:p='", "x", "'/>", "too long", XML_DOCUMENT_NAME_MAX + 1, ERR_TOO_BIG},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        CLEANUP(arena_done) struct arena arena = {0};
        CLEANUP(strbuf_done) struct strbuf text = {0};
        struct xml_node *root = NULL;
        const char *error = NULL;
        strbuf_add_text(&text, rows[i].head);
        for (size_t k = 0; k < rows[i].count; k++)
            strbuf_add_text(&text, rows[i].piece);
        strbuf_add_text(&text, rows[i].tail);
        assert_int_equal(xml_document_parse(strbuf_span(&text), &arena, &root, &error),
                         rows[i].rc);
        assert_null(root);
        assert_non_null(strstr(error, rows[i].error));
    }
}

static void a_namespace_on_many_attributes_is_refused(void **state)
{
    CLEANUP(arena_done) struct arena arena = {0};
    CLEANUP(strbuf_done) struct strbuf text = {0};
    struct xml_node *root = NULL;
    const char *error = NULL;
    (void)state;
    strbuf_printf(&text, "<a xmlns:p='%0500d'><b", 0);
    for (unsigned i = 0; i < 90000; i++)
        strbuf_printf(&text, " p:a%x=''", i);
    strbuf_add_text(&text, "/></a>");
    assert_int_equal(xml_document_parse(strbuf_span(&text), &arena, &root, &error),
                     ERR_TOO_BIG);
    assert_non_null(strstr(error, "together with their namespaces"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(real_documents_are_read),
        cmocka_unit_test(bad_documents_are_refused),
        cmocka_unit_test(a_namespace_on_many_attributes_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
