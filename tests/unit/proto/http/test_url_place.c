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

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(hosts_and_ports_are_found)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
