/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <arpa/inet.h>
#include <netinet/in.h>

#include "base/net/cidr.h"
#include "base/util/err.h"

struct network_case {
    const char *name, *network, *address; /* address: NULL where the network is none */
    bool is_inside;
};

static const struct network_case cases[] = {
    {"an address is itself", "192.0.2.1", "192.0.2.1", true},
    {"and no other", "192.0.2.1", "192.0.2.2", false},
    {"within", "10.1.0.0/16", "10.1.255.255", true},
    {"beside", "10.1.0.0/16", "10.2.0.0", false},
    {"not on a byte", "10.0.0.0/9", "10.127.0.1", true},
    {"not on a byte, beside", "10.0.0.0/9", "10.128.0.1", false},
    {"all of IPv4", "0.0.0.0/0", "203.0.113.9", true},
    {"all of IPv4 is not IPv6", "0.0.0.0/0", "2001:db8::1", false},
    {"IPv6", "2001:db8::/32", "2001:db8:1::9", true},
    {"most bits of IPv4", "10.0.0.1/32", "10.0.0.1", true},
    {"too many bits of IPv4", "10.0.0.1/33", NULL, false},
    {"too many bits of IPv6", "::1/129", NULL, false},
    {"no bits", "10.0.0.0/", NULL, false},
    {"bits that are no number", "10.0.0.0/x", NULL, false},
    {"a name", "localhost", NULL, false},
    {"nothing", "", NULL, false},
};

static void network_case_holds(void **state)
{
    const struct network_case *c = *state;
    struct cidr n, single;
    if (!c->address) {
        assert_int_equal(cidr_parse(span_text(c->network), &n), ERR_INVALID);
        return;
    }
    assert_int_equal(cidr_parse(span_text(c->network), &n), 0);
    assert_int_equal(cidr_parse(span_text(c->address), &single), 0);
    assert_int_equal(cidr_has(&n, single.bytes), c->is_inside);
}

static void where_a_peer_is(void **state)
{
    static const struct {
        int family;
        const char *text, *address, *client_network;
    } peers[] = {
        {AF_INET, "192.0.2.7", "192.0.2.7", "192.0.2.7"},
        {AF_INET6, "::ffff:192.0.2.7", "192.0.2.7", "192.0.2.7"},
        {AF_INET6, "2001:db8:1:2:3:4:5:6", "2001:db8:1:2:3:4:5:6", "2001:db8:1:2::"},
        {AF_UNIX, NULL, "::", "::"},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(peers); i++) {
        struct sockaddr_storage peer = {.ss_family = (sa_family_t)peers[i].family};
        void *to = peers[i].family == AF_INET
                       ? (void *)&((struct sockaddr_in *)&peer)->sin_addr
                       : (void *)&((struct sockaddr_in6 *)&peer)->sin6_addr;
        uint8_t address[CIDR_ADDRESS_SIZE];
        struct cidr want;
        if (peers[i].text)
            assert_int_equal(inet_pton(peers[i].family, peers[i].text, to), 1);
        cidr_address(&peer, address);
        assert_int_equal(cidr_parse(span_text(peers[i].address), &want), 0);
        assert_memory_equal(address, want.bytes, sizeof(address));
        cidr_client_network(address);
        assert_int_equal(cidr_parse(span_text(peers[i].client_network), &want), 0);
        assert_memory_equal(address, want.bytes, sizeof(address));
    }
}

static void a_list_is_taken_apart(void **state)
{
    (void)state;
    struct span list = SPAN(" a, b c,,d ");
    const char *const words[] = {"a", "b", "c", "d"};
    for (size_t i = 0; i < COUNT_OF(words); i++)
        assert_true(span_is(cidr_next(&list), words[i]));
    assert_true(span_is_none(cidr_next(&list)));
    assert_true(span_is_none(cidr_next(&list)));
}

int main(void)
{
    struct CMUnitTest tests[COUNT_OF(cases) + 2];
    for (size_t i = 0; i < COUNT_OF(cases); i++)
        tests[i] = (struct CMUnitTest){.name = cases[i].name,
                                       .test_func = network_case_holds,
                                       .initial_state = UNCONST(&cases[i])};
    tests[COUNT_OF(cases)] = (struct CMUnitTest)cmocka_unit_test(a_list_is_taken_apart);
    tests[COUNT_OF(cases) + 1] = (struct CMUnitTest)cmocka_unit_test(where_a_peer_is);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
