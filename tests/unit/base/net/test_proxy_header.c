/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <netinet/in.h>
#include <uv.h>

#include "base/net/proxy_header.h"
#include "base/util/err.h"

#define V2 "\r\n\r\n\0\r\nQUIT\n"

enum { TEST_FLAGS = 0x5a };

static struct sockaddr_storage proxy_address(void)
{
    struct sockaddr_storage peer = {0};
    assert_int_equal(uv_ip4_addr("192.0.2.5", 1, (struct sockaddr_in *)&peer), 0);
    proxy_header_set_flags(&peer, TEST_FLAGS);
    return peer;
}

static void expect_client(const struct sockaddr_storage *peer, const char *address,
                          unsigned port)
{
    char text[INET6_ADDRSTRLEN];
    assert_int_equal(uv_ip_name((const struct sockaddr *)peer, text, sizeof(text)), 0);
    assert_string_equal(text, address);
    assert_int_equal(ntohs(((const struct sockaddr_in *)peer)->sin_port), port);
    assert_int_equal(proxy_header_flags(peer), TEST_FLAGS);
}

static void headers_are_read_once_complete(void **state)
{
    const struct {
        struct span header;
        const char *address;
        unsigned port;
    } rows[] = {
        {SPAN("PROXY TCP4 198.51.100.1 192.0.2.1 4711 5222\r\n"), "198.51.100.1", 4711},
        {SPAN("PROXY TCP6 2001:db8::1 ::1 65535 0\r\n"), "2001:db8::1", 65535},
        {SPAN("PROXY UNKNOWN\r\n"), "192.0.2.5", 1},
        {SPAN(V2 "\x21\x11\0\x0c\xc6\x33\x64\x01\xc0\0\x02\x01\x01\0\0\x50"), "198.51.100.1",
         256},
        {SPAN(V2 "\x21\x11\0\x0f\x0a\0\0\x01\xc0\0\x02\x01\0\x07\0\x50\x04\0\0"), "10.0.0.1",
         7},
        {SPAN(V2 "\x21\x21\0\x24\x20\x01\x0d\xb8\0\0\0\0\0\0\0\0\0\0\0\x02"
                 "\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\x01\0\x09\0\x50"),
         "2001:db8::2", 9},
        {SPAN(V2 "\x20\0\0\0"), "192.0.2.5", 1},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct sockaddr_storage peer = proxy_address();
        const struct span header = rows[i].header;
        for (size_t size = 0; size < header.size; size++)
            assert_int_equal(proxy_header_parse(span_first(header, size), &peer), 0);
        /* The literal's NUL stands for the data that follows. */
        assert_int_equal(proxy_header_parse(span_of(header.ptr, header.size + 1), &peer),
                         header.size);
        expect_client(&peer, rows[i].address, rows[i].port);
    }
}

static void bad_headers_are_refused(void **state)
{
    char endless[200] = "PROXY ";
    memset(endless + 6, 'x', sizeof(endless) - 6);
    const struct {
        struct span header;
        int rc;
    } rows[] = {
        {SPAN("\x16\x03\x01"), ERR_PROTOCOL},
        {SPAN("PROXY TCP4 198.51.100.1 192.0.2.1 4711 5222\n"), ERR_PROTOCOL},
        {SPAN("PROXY TCP4 ::1 ::1 1 1\r\n"), ERR_PROTOCOL},
        {SPAN("PROXY TCP4 1.1.1.1 1.1.1.1 65536 1\r\n"), ERR_PROTOCOL},
        {SPAN("PROXY TCP4 1.1.1.1 1.1.1.1 1 1 1\r\n"), ERR_PROTOCOL},
        {SPAN("PROXY UDP4 1.1.1.1 1.1.1.1 1 1\r\n"), ERR_PROTOCOL},
        {span_of(endless, sizeof(endless)), ERR_TOO_BIG},
        {SPAN(V2 "\x31\x11\0\0"), ERR_PROTOCOL},
        {SPAN(V2 "\x21\x11\0\x04\x01\x01\x01\x01"), ERR_PROTOCOL},
        {SPAN(V2 "\x21\x11\xff\xff"), ERR_TOO_BIG},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct sockaddr_storage peer = proxy_address();
        assert_int_equal(proxy_header_parse(rows[i].header, &peer), rows[i].rc);
        expect_client(&peer, "192.0.2.5", 1);
    }
}

static void forwarded_addresses_are_read(void **state)
{
    static const struct {
        const char *text, *address; /* NULL: invalid */
        unsigned port;
    } rows[] = {
        {"198.51.100.1", "198.51.100.1", 0},
        {"198.51.100.1:80", "198.51.100.1", 80},
        {"2001:db8::1", "2001:db8::1", 0},
        {"[2001:db8::1]:80", "2001:db8::1", 80},
        {.text = "unknown"},
        {.text = "[::1]80"},
        {.text = "[::1"},
        {.text = "1.1.1.1:"},
        {.text = ""},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct sockaddr_storage peer = proxy_address();
        assert_int_equal(proxy_header_parse_address(span_text(rows[i].text), &peer),
                         rows[i].address ? 0 : ERR_INVALID);
        if (rows[i].address)
            expect_client(&peer, rows[i].address, rows[i].port);
    }
}

static void the_last_element_of_forwarded_is_taken(void **state)
{
    static const struct {
        const char *list, *node, *rest;
    } rows[] = {
        {"for=192.0.2.60;proto=http;by=203.0.113.43", "192.0.2.60", ""},
        {"for=192.0.2.43, for=198.51.100.17", "198.51.100.17", "for=192.0.2.43"},
        {"proto=https; For=\"[2001:db8:cafe::17]:4711\"", "[2001:db8:cafe::17]:4711", ""},
        {"for=\"unclosed,for=192.0.2.1", "192.0.2.1", "for=\"unclosed"},
        {"for=192.0.2.1;host=\"a,for=b;c\"", "192.0.2.1", ""},
        {"for=192.0.2.1;host=\"a,for=b;\\\"\"", "192.0.2.1", ""},
        {"for=192.0.2.1,proto=https", "", "for=192.0.2.1"},
        {"for=\"", "\"", ""},
        {"", "", ""},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct span list = span_text(rows[i].list);
        if (!span_is(proxy_header_take_forwarded(&list), rows[i].node) ||
            !span_is(list, rows[i].rest))
            fail_msg("%s", rows[i].list);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(headers_are_read_once_complete),
        cmocka_unit_test(bad_headers_are_refused),
        cmocka_unit_test(forwarded_addresses_are_read),
        cmocka_unit_test(the_last_element_of_forwarded_is_taken),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
