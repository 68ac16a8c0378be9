/* SPDX-License-Identifier: Apache-2.0 */
/* Records, quotes, line ends, and what is out of place. */
#include "tests/support/unit.h"

#include <stdio.h>

#include "base/util/csv.h"
#include "base/util/err.h"

struct csv_case {
    const char *name, *in;
    const char *want; /* "line:field|field;" a record, "line!;" a broken one */
};

static const struct csv_case cases[] = {
    {"nothing", "", ""},
    {"one record, no end of line", "a,b", "1:a|b;"},
    {"two records", "a,b\nc,d\n", "1:a|b;2:c|d;"},
    {"CRLF", "a,b\r\nc,d\r\n", "1:a|b;2:c|d;"},
    {"byte order mark",
     "\xef\xbb\xbf"
     "a,b\n",
     "1:a|b;"},
    {"empty lines", "\n\r\na,b\n\n", "3:a|b;"},
    {"empty fields", ",\n", "1:|;"},
    {"quotes", "\"a,b\",\"c\"\"d\"\n", "1:a,b|c\"d;"},
    {"line break in quotes", "\"a\nb\",c\nd,e\n", "1:a\nb|c;3:d|e;"},
    {"spaces outside quotes are trimmed", " a , \" b \" \n", "1:a| b ;"},
    {"quote in the middle", "a\"b,c\nd,e\n", "1!;2:d|e;"},
    {"text behind a quote", "\"a\"b,c\nd,e\n", "1!;2:d|e;"},
    {"quote without end", "a,\"b\nc\n", "1!;"},
};

static void csv_case_holds(void **state)
{
    const struct csv_case *t = *state;
    struct csv_reader r;
    struct strbuf seen = {0};
    csv_reader_init(&r, span_text(t->in));
    int rc;
    while ((rc = csv_reader_next(&r)) != 0) {
        strbuf_printf(&seen, "%zu%s", r.line, rc < 0 ? "!" : ":");
        for (size_t i = 0; rc > 0 && i < r.field_count; i++)
            strbuf_printf(&seen, "%s%.*s", i ? "|" : "", SPAN_ARG(r.fields[i]));
        strbuf_add_byte(&seen, ';');
    }
    assert_string_equal(strbuf_span(&seen).ptr, t->want);
    csv_reader_done(&r);
    strbuf_done(&seen);
}

static void field_limit_holds(void **state)
{
    (void)state;
    struct strbuf in = {0};
    for (size_t count = CSV_FIELDS_MAX; count <= CSV_FIELDS_MAX + 1; count++)
        for (size_t i = 1; i <= count; i++)
            strbuf_add_text(&in, i < count ? "x," : "x\n");
    strbuf_add_text(&in, "d,e\n");
    struct csv_reader r;
    csv_reader_init(&r, strbuf_span(&in));
    assert_int_equal(csv_reader_next(&r), 1);
    assert_int_equal(r.field_count, CSV_FIELDS_MAX);
    assert_int_equal(csv_reader_next(&r), ERR_TOO_BIG);
    assert_int_equal(csv_reader_next(&r), 1);
    assert_int_equal(r.line, 3);
    csv_reader_done(&r);
    strbuf_done(&in);
}

static void formulas_are_guarded(void **state)
{
    (void)state;
    const struct span fields[] = {SPAN("=1+1"), SPAN("'@a"), SPAN("'b"), SPAN("c;\"d")};
    struct strbuf out = {0};
    csv_write_record(&out, fields, COUNT_OF(fields));
    assert_string_equal(out.data, "'=1+1,''@a,'b,\"c;\"\"d\"\r\n");
    struct csv_reader r;
    csv_reader_init(&r, strbuf_span(&out));
    assert_int_equal(csv_reader_next(&r), 1);
    for (size_t i = 0; i < COUNT_OF(fields); i++)
        assert_true(span_equal(csv_unguard(r.fields[i]), fields[i]));
    csv_reader_done(&r);
    strbuf_done(&out);
}

int main(void)
{
    struct CMUnitTest tests[COUNT_OF(cases) + 2] = {
        [COUNT_OF(cases)] = cmocka_unit_test(field_limit_holds),
        cmocka_unit_test(formulas_are_guarded),
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++)
        tests[i] = (struct CMUnitTest){.name = cases[i].name,
                                       .test_func = csv_case_holds,
                                       .initial_state = UNCONST(&cases[i])};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
