/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "proto/sip/sip_text.h"

static void parameters(void **state)
{
    static const struct {
        const char *text, *want;
    } rows[] = {
        {"active ; TAG = 5;x", "5"},  {"a;tag", ""},
        {"a;tag=\"x;y\"", "x;y"},     {"<sip:a;tag=1>;tag=2", "2"},
        {"\"\\\";tag=1\" <a>", NULL}, {"a;tags=1", NULL},
        {"\"open;tag=1\\", NULL},     {"", NULL},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        const struct span got = sip_text_param(span_text(rows[i].text), "tag");
        if (!got.ptr != !rows[i].want || !span_is(got, rows[i].want))
            fail_msg("%s", rows[i].text);
    }
    assert_true(span_is(sip_text_value(SPAN(" active ;a")), "active"));
    assert_int_equal(sip_text_seconds(SPAN("120 (busy)"), 7), 120);
    assert_int_equal(sip_text_seconds(SPAN("99999999999999999999999"), 7), INT32_MAX);
    assert_int_equal(sip_text_seconds(SPAN("-1"), 7), 7);
}

static void text_stays_text(void **state)
{
    CLEANUP(strbuf_done) struct strbuf out = {0};
    char large[2000];
    (void)state;
    sip_text_add_header(&out, "Subject", SPAN("\xc3\xa4\r\nVia: x\0\xff"));
    sip_text_add_quoted(&out, SPAN("a\"b\\\n"));
    assert_string_equal(out.data, "Subject: \xc3\xa4  Via: x  \r\n\"a\\\"b\\\\ \"");
    strbuf_clear(&out);
    sip_text_add_header(&out, "S", span_of(memset(large, 'a', sizeof(large)), sizeof(large)));
    assert_int_equal(out.size, strlen("S: \r\n") + 1024);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(parameters),
        cmocka_unit_test(text_stays_text),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
