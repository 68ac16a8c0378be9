/* SPDX-License-Identifier: Apache-2.0 */
/* The limit on in-band registrations per hour and IP address. */
#include "tests/support/unit.h"

#include <arpa/inet.h>
#include <string.h>

#include "node/auth/register_limit.h"

static struct sockaddr_storage address_of(const char *text)
{
    struct sockaddr_storage peer = {0};
    struct sockaddr_in *four = (struct sockaddr_in *)&peer;
    struct sockaddr_in6 *six = (struct sockaddr_in6 *)&peer;
    peer.ss_family = strchr(text, ':') ? AF_INET6 : AF_INET;
    assert_int_equal(inet_pton(peer.ss_family, text,
                               peer.ss_family == AF_INET6 ? (void *)&six->sin6_addr
                                                          : (void *)&four->sin_addr),
                     1);
    return peer;
}

static const struct newcomers_case {
    const char *name, *from;
    uint64_t now_ms;
    bool is_taken;
} cases[] = {
    {"the first", "192.0.2.1", 1000, true},
    {"the second", "192.0.2.1", 2000, true},
    {"one too many", "192.0.2.1", 3000, false},
    {"another address", "192.0.2.2", 3000, true},
    {"an IPv6 address", "2001:db8::1", 3000, true},
    {"the same IPv6 prefix", "2001:db8::2", 3000, true},
    {"one too many in that prefix", "2001:db8::3", 3000, false},
    {"another IPv6 prefix", "2001:db8:0:1::1", 3000, true},
    {"within the hour", "192.0.2.1", 1000 + REGISTER_LIMIT_HOUR_MS - 1, false},
    {"an hour later", "192.0.2.1", 1000 + REGISTER_LIMIT_HOUR_MS, true},
};

static void each_address_has_its_own_limit(void **state)
{
    (void)state;
    static struct register_limit n;
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        const struct sockaddr_storage peer = address_of(cases[i].from);
        if (register_limit_take(&n, &peer, 2, cases[i].now_ms) != cases[i].is_taken)
            fail_msg("%s", cases[i].name);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_address_has_its_own_limit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
