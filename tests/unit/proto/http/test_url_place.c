/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "proto/http/url_place.h"

static const struct place_case {
    const char *text, *host, *rest; /* host NULL: refused */
    uint16_t port;
} place_cases[] = {
    {"https://a.example", "a.example", "", 443},
    {"http://a.example/x?y=/", "a.example", "/x?y=/", 80},
    {"https://a:8443?y", "a", "?y", 8443},
    {"https://[::1]:1/", "::1", "/", 1},
    {"[::1]", "::1", "", 7},
    {"2001:db8::1", "2001:db8::1", "", 7},
    {"a:65535", "a", "", 65535},
    {.text = ""},
    {.text = "https://"},
    {.text = "a:"},
    {.text = "a:0"},
    {.text = "a:65536"},
    {.text = "[::1"},
    {.text = "[::1]x"},
    {.text = "https://u@a/"},
    {.text = "https://a/x\r\nHost: b"},
};

static void hosts_and_ports_are_found(void **state)
{
    (void)state;
    for (const struct place_case *c = place_cases; c < place_cases + COUNT_OF(place_cases);
         c++) {
        struct url_place p;
        if (url_place_parse(span_text(c->text), 7, &p) != (c->host != NULL) ||
            (c->host &&
             (!span_is(p.host, c->host) || !span_is(p.rest, c->rest) || p.port != c->port)))
            fail_msg("%s", c->text);
    }
}

static void origins_are_normalized_or_refused_with_the_cause(void **state)
{
    static const struct {
        const char *text, *origin, *cause;
    } rows[] = {
        {"https://Chat.Example.com/", .origin = "https://chat.example.com"},
        {"https://a:443", .origin = "https://a"},
        {"https://192.0.2.1:08443", .origin = "https://192.0.2.1:8443"},
        {"", .cause = "https://"},
        {"http://a", .cause = "https://"},
        {"https://", .cause = "a host"},
        {"https://a https://b", .cause = "a host"},
        {"https://a:65536", .cause = "port"},
        {"https://u@a", .cause = "user"},
        {"https://a/chat", .cause = "path"},
        {"https://a?", .cause = "query"},
        {"https://a#b", .cause = "fragment"},
        {"https://[::1]", .cause = "DNS name"},
        {"https://a..b", .cause = "DNS name"},
        {"https://a.", .cause = "DNS name"},
        {"https://a;b", .cause = "DNS name"},
        {"https://"
         "0123456789012345678901234567890123456789012345678901234567890123",
         .cause = "DNS name"},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct strbuf out = {0};
        const char *cause = url_place_origin(span_text(rows[i].text), &out);
        if (rows[i].origin ? cause || !span_is(strbuf_span(&out), rows[i].origin)
                           : !cause || !strstr(cause, rows[i].cause) || out.size > 0)
            fail_msg("%s", rows[i].text);
        strbuf_done(&out);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(hosts_and_ports_are_found),
        cmocka_unit_test(origins_are_normalized_or_refused_with_the_cause)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
