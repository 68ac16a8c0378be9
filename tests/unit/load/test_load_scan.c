/* SPDX-License-Identifier: Apache-2.0 */
/* load_scan.h: streams whole, and cut into pieces at every place, give the same events. */
#include "tests/support/unit.h"

#include "base/util/err.h"
#include "base/util/strbuf.h"
#include "tests/bench/load/load_scan.h"

struct scan_case {
    const char *name;
    const char *bytes;
    const char *want; /* kinds and bytes of what is found, then the error if any */
};

#define ROOT "<stream:stream to='a'>"

static const struct scan_case cases[] = {
    {"nothing", "", ""},
    {"root", "<?xml version='1.0'?>" ROOT, "[1 " ROOT "]"},
    {"stanza", ROOT "<a><b>x</b></a>", "[1 " ROOT "][2 <a><b>x</b></a>]"},
    {"empty stanza", ROOT "<r/>", "[1 " ROOT "][2 <r/>]"},
    {"empty inside", ROOT "<a><b/></a>", "[1 " ROOT "][2 <a><b/></a>]"},
    {"two", ROOT "<a/><b>t</b>", "[1 " ROOT "][2 <a/>][2 <b>t</b>]"},
    {"space between", ROOT "\n <a/> \n<b/>", "[1 " ROOT "][2 <a/>][2 <b/>]"},
    {"closed", ROOT "<a/></stream:stream>", "[1 " ROOT "][2 <a/>][3 </stream:stream>]"},
    {"greater in quotes", ROOT "<a b='>'>'</a>", "[1 " ROOT "][2 <a b='>'>'</a>]"},
    {"quotes in quotes", ROOT "<a b=\"'>\" c='\">'/>", "[1 " ROOT "][2 <a b=\"'>\" c='\">'/>]"},
    {"slash in quotes", ROOT "<a b='/'>t</a>", "[1 " ROOT "][2 <a b='/'>t</a>]"},
    {"quote in text", ROOT "<a>it's</a><b/>", "[1 " ROOT "][2 <a>it's</a>][2 <b/>]"},
    {"unfinished stanza", ROOT "<a><b></b>", "[1 " ROOT "]"},
    {"unfinished tag", ROOT "<a", "[1 " ROOT "]"},
    {"unfinished quote", ROOT "<a b='>", "[1 " ROOT "]"},
    {"comment", ROOT "<!-- a -->", "[1 " ROOT "]E"},
    {"CDATA", ROOT "<a><![CDATA[<]]></a>", "[1 " ROOT "]E"},
    {"instruction inside", ROOT "<?a?>", "[1 " ROOT "]E"},
    {"empty root", "<stream:stream/>", "E"},
    {"end of nothing", "</a>", "E"},
    {"empty tag", ROOT "<>", "[1 " ROOT "]E"},
};

static void scan_all(struct load_scan *scan, struct strbuf *bytes, struct strbuf *out)
{
    struct span found;
    size_t used = 0;
    int kind;
    while ((kind = load_scan_next(scan, strbuf_span(bytes), &found, &used)) > 0) {
        strbuf_printf(out, "[%d %.*s]", kind, SPAN_ARG(found));
        strbuf_consume(bytes, used);
    }
    if (kind < 0)
        strbuf_add_text(out, "E");
}

static void finds_at_every_cut(void **state)
{
    const struct scan_case *t = *state;
    const struct span whole = span_text(t->bytes);
    for (size_t step = 1; step <= whole.size + 1; step++) {
        struct load_scan scan = {0};
        struct strbuf bytes = {0}, out = {0};
        for (size_t i = 0; i < whole.size; i += step) {
            strbuf_add(&bytes, span_first(span_from(whole, i), step));
            if (out.size == 0 || out.data[out.size - 1] != 'E')
                scan_all(&scan, &bytes, &out);
        }
        assert_string_equal(out.data ? out.data : "", t->want);
        strbuf_done(&bytes);
        strbuf_done(&out);
    }
}

static void limits(void **state)
{
    (void)state;
    struct load_scan scan = {0};
    struct strbuf bytes = {0};
    struct span found;
    size_t used = 0;
    for (int i = 0; i < LOAD_SCAN_DEPTH_MAX; i++)
        strbuf_add_text(&bytes, "<a>");
    assert_int_equal(load_scan_next(&scan, strbuf_span(&bytes), &found, &used),
                     LOAD_SCAN_OPENED);
    strbuf_consume(&bytes, used);
    assert_int_equal(load_scan_next(&scan, strbuf_span(&bytes), &found, &used), 0);
    strbuf_add_text(&bytes, "<a>");
    assert_int_equal(load_scan_next(&scan, strbuf_span(&bytes), &found, &used), ERR_TOO_BIG);

    scan = (struct load_scan){.depth = 1};
    strbuf_clear(&bytes);
    strbuf_add_text(&bytes, "<a>");
    memset(strbuf_reserve(&bytes, LOAD_SCAN_MAX), 'x', LOAD_SCAN_MAX);
    bytes.size = LOAD_SCAN_MAX;
    assert_int_equal(load_scan_next(&scan, strbuf_span(&bytes), &found, &used), 0);
    bytes.size++;
    assert_int_equal(load_scan_next(&scan, strbuf_span(&bytes), &found, &used), ERR_TOO_BIG);
    strbuf_done(&bytes);
}

static void looks_inside(void **state)
{
    (void)state;
    const struct span s = SPAN("<message from='a@b/c' to=\"d\" type = 'chat' empty=''>"
                               "<bodyguard/><body xml:lang='en'>hi</body><x/><body>two</body>"
                               "<item jid='1'/><item jid='2'/></message>");
    assert_true(span_is(load_scan_name(s), "message"));
    assert_true(span_is(load_scan_name(SPAN("<r/>")), "r"));
    assert_true(span_is(load_scan_attribute(s, "from"), "a@b/c"));
    assert_true(span_is(load_scan_attribute(s, "to"), "d"));
    assert_true(span_is(load_scan_attribute(s, "empty"), ""));
    assert_true(span_is_none(load_scan_attribute(s, "fro")));
    assert_true(span_is_none(load_scan_attribute(s, "jid")));
    assert_true(span_is_none(load_scan_attribute(SPAN("<r/>"), "h")));
    assert_true(span_is(load_scan_attribute(SPAN("<a h='7'/>"), "h"), "7"));
    const struct span body = load_scan_inner(s, "body");
    assert_true(span_is(load_scan_text(body), "hi"));
    assert_true(span_is(load_scan_text(load_scan_inner(body, "body")), "two"));
    assert_true(span_is(load_scan_text(load_scan_inner(s, "x")), ""));
    assert_true(span_is_none(load_scan_inner(s, "message")));
    assert_true(span_is_none(load_scan_inner(SPAN_NONE, "body")));
    struct span item = load_scan_inner(s, "item");
    assert_true(span_is(load_scan_attribute(item, "jid"), "1"));
    item = load_scan_inner(item, "item");
    assert_true(span_is(load_scan_attribute(item, "jid"), "2"));
    assert_true(span_is_none(load_scan_inner(item, "item")));
}

static void numbers(void **state)
{
    (void)state;
    static const char *const none[] = {"",    "-1",         "1 ",
                                       "0x1", "4294967296", "99999999999999999999999"};
    uint32_t number = 7;
    for (size_t i = 0; i < COUNT_OF(none); i++)
        assert_int_equal(load_scan_number(span_text(none[i]), &number), ERR_PROTOCOL);
    assert_int_equal(load_scan_number(SPAN_NONE, &number), ERR_PROTOCOL);
    assert_int_equal(number, 7);
    assert_int_equal(load_scan_number(SPAN("0"), &number), 0);
    assert_int_equal(number, 0);
    assert_int_equal(load_scan_number(SPAN("4294967295"), &number), 0);
    assert_int_equal(number, UINT32_MAX);
}

int main(void)
{
    struct CMUnitTest tests[COUNT_OF(cases) + 3] = {
        cmocka_unit_test(numbers),
        cmocka_unit_test(limits),
        cmocka_unit_test(looks_inside),
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++)
        tests[i + 3] = (struct CMUnitTest){.name = cases[i].name,
                                           .test_func = finds_at_every_cut,
                                           .initial_state = (void *)&cases[i]};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
