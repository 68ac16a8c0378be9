/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "proto/sip/sip_render.h"

#define START "OPTIONS sip:b@example.com SIP/2.0\r\n"
#define REST  "From: <sip:a@example.com>;tag=1\r\nCall-ID: c\r\nCSeq: 1 OPTIONS\r\n"

static void response_heads(void **state)
{
    static const struct {
        const char *name, *request, *want;
    } rows[] = {
        {"rport, in the first entry only",
         START "v: SIP/2.0/UDP a;rport;received=x;branch=1, SIP/2.0/UDP b;rport\r\n"
               "Via: SIP/2.0/TCP c\r\nt: <sip:b@example.com;tag=no>\r\nSubject: x\r\n" REST
               "\r\n",
         "Via: SIP/2.0/UDP a;branch=1;received=192.0.2.1;rport=5070, SIP/2.0/UDP b;rport\r\n"
         "Via: SIP/2.0/TCP c\r\nTo: <sip:b@example.com;tag=no>;tag=ours\r\n" REST},
        {"nothing to add",
         START "Via: SIP/2.0/UDP 192.0.2.1\r\nTo: sip:b@example.com;tag=2\r\n" REST "\r\n",
         "Via: SIP/2.0/UDP 192.0.2.1\r\nTo: sip:b@example.com;tag=2\r\n" REST},
        {"bad fields are not copied",
         START "Via: SIP/2.0/UDP a\r\nTo: a\rb\r\n" REST REST "\r\n",
         "Via: SIP/2.0/UDP a;received=192.0.2.1\r\n" REST},
    };
    const struct sip_render_response response = {.status = 489,
                                                 .to_tag = SPAN("ours"),
                                                 .source = SPAN("192.0.2.1"),
                                                 .source_port = 5070};
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        CLEANUP(strbuf_done) struct strbuf out = {0};
        const struct span status = SPAN("SIP/2.0 489 Bad Event\r\n");
        struct sip_msg *request = NULL;
        assert_int_equal(sip_msg_parse(span_text(rows[i].request), &request), 0);
        sip_render_response_head(&out, request, &response);
        sip_msg_free(request);
        assert_true(span_has_prefix(strbuf_span(&out), status));
        assert_string_equal(out.data + status.size, rows[i].want);
    }
}

static void bodies(void **state)
{
    CLEANUP(strbuf_done) struct strbuf out = {0};
    (void)state;
    sip_render_body(&out, SPAN("a/b"), SPAN_NONE);
    sip_render_body(&out, SPAN("a/b"), SPAN("hi"));
    assert_string_equal(
        out.data, "Content-Length: 0\r\n\r\nContent-Type: a/b\r\nContent-Length: 2\r\n\r\nhi");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(response_heads),
        cmocka_unit_test(bodies),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
