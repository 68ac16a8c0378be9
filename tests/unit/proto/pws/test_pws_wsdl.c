/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "proto/pws/pws_request.h"
#include "proto/pws/pws_wsdl.h"
#include "proto/xml/xml_document.h"

static void both_bindings_have_every_operation(void **state)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    CLEANUP(arena_done) struct arena arena = {0};
    struct xml_node *root = NULL;
    const char *error = NULL;
    size_t count = 0;
    (void)state;
    pws_wsdl_write(&text, "https://h/soap");
    assert_int_equal(xml_document_parse(strbuf_span(&text), &arena, &root, &error), 0);
    for (const struct xml_node *binding = xml_node_child(root, "binding", NULL); binding;
         binding = xml_node_next(binding, "binding", NULL), count++) {
        const struct xml_node *n = xml_node_child(binding, "operation", NULL);
        for (enum pws_operation op = 0; op < PWS_OPERATIONS; op++) {
            assert_non_null(n);
            assert_true(span_is(xml_node_attr(n, "name"), pws_request_name(op)));
            n = xml_node_next(n, "operation", NULL);
        }
    }
    assert_int_equal(count, 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(both_bindings_have_every_operation)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
