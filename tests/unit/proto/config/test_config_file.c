/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "proto/config/config_file.h"

static void refuses_with_the_line_and_the_cause(void **state)
{
    (void)state;
    static const char *const rows[][2] = {
        {"", "line 1: the file is empty"},
        {"- a", "line 1: a document must have keys"},
        {"settings: {a: 1, a: 2}", "line 1: a is given twice"},
        {"settings: {a: [[1]]}", "line 1: a must be one value"},
        {"settings: {a.b: 1, a: {b: 2}}", "line 1: a.b is given twice"},
        {"settings: &s {a: *s}", "line 1: the name of a setting is too long"},
        {"settings: {a: {file: x, env: y}}", "line 1: a reference needs either file or env"},
        {"settings: {a: \"\\0\"}", "line 1: a must be one value"},
        {"domain: {name: a}", "line 1: domain must be a list"},
        {"domain:\n- name: a\n- name: A", "line 3: domain A is given twice"},
        {"domain: [{description: x}]", "line 1: this domain has no name"},
        {"groups: [{name: g, ha: maybe}]", "line 1: ha must be true or false"},
        {"telephony: [{name: t, status: x}]",
         "line 1: telephony has no field status that can be set"},
        {"a: [[[[[[[[[]]]]]]]]]", "line 1: it is nested too deeply"},
        {"domain: &a [*a]", "line 1: domain must have keys"},
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        CLEANUP(arena_done) struct arena arena = {0};
        CLEANUP(strbuf_done) struct strbuf why = {0};
        struct config_file_cluster *clusters = NULL;
        assert_int_equal(config_file_parse(span_text(rows[i][0]), &arena, &clusters, &why),
                         ERR_INVALID);
        assert_string_equal(why.data, rows[i][1]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(refuses_with_the_line_and_the_cause)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
