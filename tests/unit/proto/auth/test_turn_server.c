/* SPDX-License-Identifier: Apache-2.0 */
/* turn_server: how servers are written, and credentials. */
#include "tests/support/unit.h"

#include "base/util/err.h"
#include "proto/auth/turn_server.h"

static const struct uri_case {
    const char *name, *uri;
    int rc;
    const char *type, *host, *transport;
    uint32_t port;
} uris[] = {
    {"a STUN server", "stun:192.0.2.1", 0, "stun", "192.0.2.1", "udp", 3478},
    {"with TLS", "turns:turn.example", 0, "turns", "turn.example", "tcp", 5349},
    {"all of it", "turn:t.example:99?transport=tcp", 0, "turn", "t.example", "tcp", 99},
    {"IPv6", "stun:[2001:db8::1]:7", 0, "stun", "2001:db8::1", "udp", 7},
    {"IPv6 without a port", "stuns:[::1]", 0, "stuns", "::1", "tcp", 5349},
    {"the last port", "stun:a:65535", 0, "stun", "a", "udp", 65535},
    {"a port too far", "stun:a:65536", ERR_INVALID, NULL, NULL, NULL, 0},
    {"port 0", "stun:a:0", ERR_INVALID, NULL, NULL, NULL, 0},
    {"an empty port", "stun:a:", ERR_INVALID, NULL, NULL, NULL, 0},
    {"no host", "turn:", ERR_INVALID, NULL, NULL, NULL, 0},
    {"no scheme", "turn.example", ERR_INVALID, NULL, NULL, NULL, 0},
    {"another scheme", "ftp:files.example", ERR_INVALID, NULL, NULL, NULL, 0},
    {"another transport", "turn:a?transport=sctp", ERR_INVALID, NULL, NULL, NULL, 0},
    {"another query", "turn:a?x=udp", ERR_INVALID, NULL, NULL, NULL, 0},
    {"a bracket that stays open", "stun:[::1", ERR_INVALID, NULL, NULL, NULL, 0},
    {"text behind the address", "stun:[::1]x", ERR_INVALID, NULL, NULL, NULL, 0},
    {"nothing", "", ERR_INVALID, NULL, NULL, NULL, 0},
};

static void uri_is_read(void **state)
{
    const struct uri_case *t = *state;
    struct turn_server s = {0};
    assert_int_equal(turn_server_parse(span_text(t->uri), &s), t->rc);
    if (t->rc < 0)
        return;
    assert_true(span_is(s.type, t->type) && span_is(s.host, t->host));
    assert_true(span_is(s.transport, t->transport));
    assert_int_equal(s.port, t->port);
    assert_int_equal(turn_server_is_restricted(&s), *t->type == 't');
}

/* What a coturn with that static-auth-secret computes. */
static void credentials_are_those_of_the_server(void **state)
{
    (void)state;
    struct turn_server_credentials c;
    turn_server_make_credentials(SPAN("north wind"), SPAN("alice@example.com"),
                                 1800000000ULL * 1000000, &c);
    assert_string_equal(c.username, "1800000000:0ef6bdc6435e61ee");
    assert_string_equal(c.password, "Eks3BpmZ9yH5uAkVhZPZ01G5NDY=");
}

int main(void)
{
    struct CMUnitTest tests[COUNT_OF(uris) + 1];
    size_t n = 0;
    for (; n < COUNT_OF(uris); n++)
        tests[n] = (struct CMUnitTest){
            .name = uris[n].name, .test_func = uri_is_read, .initial_state = (void *)&uris[n]};
    tests[n] = (struct CMUnitTest)cmocka_unit_test(credentials_are_those_of_the_server);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
