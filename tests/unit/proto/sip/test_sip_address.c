/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "proto/sip/sip_address.h"

static void both_ways(void **state)
{
    static const struct {
        const char *uri, *address;
        bool is_one_way;
    } rows[] = {
        {"sip:alice@example.com", "alice@example.com", false},
        {"sip:example.com", "example.com", false},
        {"sip:o'neil&co@example.com", "o\\27neil\\26co@example.com", false},
        {"sip:a%20b%40c@example.com", "a\\20b\\40c@example.com", false},
        {"sip:f%C3%BC%23@example.com", "f\xc3\xbc#@example.com", false},
        {"sip:a%2540@example.com", "a%40@example.com", false}, /* decoded once */
        {"sip:a%5C40@example.com", "a\\5c40@example.com", false},
        {"sip:a@xn--bcher-kva.example",
         "a@b\xc3\xbc"
         "cher.example",
         false},
        {"sip:a@[2001:db8::1]", "a@[2001:db8::1]", false},
        {"sips:Alice:secret@Example.COM:5061;transport=tcp", "alice@example.com", true},
        {"im:alice@example.com", "alice@example.com", true},
        {"sip:a/b@example.com", "a\\2fb@example.com", true},
        {"sip:a%00b@example.com", NULL, true},
        {"sip:a%0D%0A@example.com", NULL, true},
        {"sip:%FF@example.com", NULL, true},
        {"tel:+15550100", NULL, true},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        CLEANUP(arena_done) struct arena arena = {0};
        CLEANUP(strbuf_done) struct strbuf uri = {0};
        struct span address = SPAN_NONE;
        const int rc = sip_address_from_text(span_text(rows[i].uri), &arena, &address);
        if (rows[i].address ? rc < 0 || !span_is(address, rows[i].address) : rc == 0)
            fail_msg("%s: %.*s", rows[i].uri, SPAN_ARG(address));
        if (rows[i].is_one_way)
            continue;
        sip_address_to_uri(&uri, address);
        assert_string_equal(uri.data, rows[i].uri);
    }
}

static void resource_is_gruu(void **state)
{
    CLEANUP(strbuf_done) struct strbuf uri = {0};
    (void)state;
    sip_address_to_uri(&uri, SPAN("alice@example.com/my phone;>@"));
    assert_string_equal(uri.data, "sip:alice@example.com;gr=my%20phone%3B%3E%40");
}

static void equivalence(void **state)
{
    static const struct {
        const char *a, *b;
        bool is_equivalent;
    } rows[] = {
        {"sip:%61l@Host;transport=TCP", "sip:al@host;Transport=tcp", true},
        {"sip:al@host;a=1;b=2", "sip:al@host;b=2;a=1", true},
        {"sip:al@host;ob", "sip:al@host", true},
        {"sip:al@host;line=1", "sip:al@host;line=2", false},
        {"sip:al@host", "sip:al@host;transport=udp", false},
        {"sip:al@host", "sip:al@host:5060", false},
        {"sip:al@host;a;b;c;d;e;f;g;h;i;j;k;l;m;n;o;p", "sip:al@host;p", true},
        {"sip:al@host;a;b;c;d;e;f;g;h;i;j;k;l;m;n;o;p;q", "sip:al@host;p", false},
        {"sip:Al@host", "sip:al@host", false},
        {"sips:al@host", "sip:al@host", false},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        CLEANUP(arena_done) struct arena arena = {0};
        struct sip_msg_uri a, b;
        assert_int_equal(sip_msg_uri_parse(span_text(rows[i].a), &arena, &a), 0);
        assert_int_equal(sip_msg_uri_parse(span_text(rows[i].b), &arena, &b), 0);
        if (sip_address_is_equivalent(&a, &b) != rows[i].is_equivalent)
            fail_msg("%s and %s", rows[i].a, rows[i].b);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(both_ways),
        cmocka_unit_test(resource_is_gruu),
        cmocka_unit_test(equivalence),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
