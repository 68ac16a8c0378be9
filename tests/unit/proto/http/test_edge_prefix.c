/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "proto/http/edge_prefix.h"

static void prefixes_are_found(void **state)
{
    static const struct {
        const char *name, *path;
        size_t size;
    } rows[] = {
        {"domain", "/ZXhhbXBsZS5jb20/get_edge_config/", 16},
        {"padded", "/ZXhhbXBsZS5jb20=/get_edge_sso", 17},
        {"server", "/YS5iL2h0dHBzL2gvODQ0Mw/cucm-uds/version", 23},
        {"nothing follows", "/ZXhhbXBsZS5jb20", 0},
        {"no dot", "/ZXhhbXBsZQ/x", 0},
        {"no port", "/YS5iL2h0dHBzL2g/x", 0},
        {"UDS", "/cucm-uds/version", 0},
        {"SOAP", "/EPASSoap/service", 0},
        {"AXL", "/axl/", 0},
        {"empty", "//", 0},
        {"asterisk", "*", 0},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++)
        if (edge_prefix_find(span_text(rows[i].path)).size != rows[i].size)
            fail_msg("%s", rows[i].name);
}

static void a_prefix_is_written_without_padding(void **state)
{
    CLEANUP(strbuf_done) struct strbuf out = {0};
    (void)state;
    edge_prefix_write(&out, "a.b", "h", 8443);
    assert_string_equal(out.data, "/YS5iL2h0dHBzL2gvODQ0Mw");
}

static void a_domain_differs_from_a_server(void **state)
{
    CLEANUP(strbuf_done) struct strbuf domain = {0}, other = {0};
    (void)state;
    assert_true(edge_prefix_is_domain(SPAN("/YS5i"), &domain));
    assert_string_equal(domain.data, "a.b");
    assert_false(edge_prefix_is_domain(SPAN(""), &other));
    assert_false(edge_prefix_is_domain(SPAN("/YS5iL2h0dHBzL2gvODQ0Mw"), &other));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(prefixes_are_found),
        cmocka_unit_test(a_domain_differs_from_a_server),
        cmocka_unit_test(a_prefix_is_written_without_padding),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
