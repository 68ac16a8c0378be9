/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/strbuf.h"
#include "proto/sip/body/resource_lists.h"

#define BEGIN "<resource-lists xmlns='" RESOURCE_LISTS_NS "'><list>"
#define END   "</list></resource-lists>"

static void lists_are_flattened(void **state)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct resource_lists lists;
    (void)state;
    assert_int_equal(
        resource_lists_parse(NULL,
                             SPAN(BEGIN "<list><entry uri='sip:a@x'><display-name>A"
                                        "</display-name></entry></list><entry/>"
                                        "<external anchor='x'/><entry "
                                        "uri='sip:b@x'/><entry uri='sip:a@x'/>" END),
                             &arena, &lists),
        0);
    assert_int_equal(lists.count, 2);
    assert_true(span_is(lists.entries[0].name, "A") &&
                span_is(lists.entries[1].uri, "sip:b@x"));
}

static void bad_lists_are_refused(void **state)
{
    CLEANUP(arena_done) struct arena arena = {0};
    CLEANUP(strbuf_done) struct strbuf text = {0};
    struct resource_lists lists;
    (void)state;
    assert_int_equal(resource_lists_parse(NULL, SPAN(BEGIN "<entry>" END), &arena, &lists),
                     ERR_PROTOCOL);
    strbuf_add_text(&text, BEGIN);
    for (int i = 0; i <= RESOURCE_LISTS_ENTRIES_MAX; i++)
        strbuf_printf(&text, "<entry uri='sip:%d@x'/>", i);
    strbuf_add_text(&text, END);
    assert_int_equal(resource_lists_parse(NULL, strbuf_span(&text), &arena, &lists),
                     ERR_TOO_BIG);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(lists_are_flattened),
        cmocka_unit_test(bad_lists_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
