/* SPDX-License-Identifier: Apache-2.0 */
/* Backoff after failed logins: which attempts are delayed, which are exempt, and when failures
 * expire. */
#include "tests/support/unit.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>

#include "base/util/err.h"
#include "base/util/strbuf.h"
#include "node/auth/auth_penalty.h"

#define ALICE SPAN("alice@demo.example")

static struct sockaddr_storage peer_at(const char *text)
{
    struct sockaddr_storage peer = {.ss_family = strchr(text, ':') ? AF_INET6 : AF_INET};
    void *to = peer.ss_family == AF_INET ? (void *)&((struct sockaddr_in *)&peer)->sin_addr
                                         : (void *)&((struct sockaddr_in6 *)&peer)->sin6_addr;
    assert_int_equal(inet_pton(peer.ss_family, text, to), 1);
    return peer;
}

/* The delay, or UINT64_MAX for a refusal. */
static uint64_t asked(struct auth_penalty *g, struct span account, const char *from,
                      uint64_t now_ms)
{
    const struct sockaddr_storage peer = peer_at(from);
    uint64_t delay_ms = 0;
    const int rc = auth_penalty_ask(g, account, &peer, now_ms, &delay_ms);
    assert_true(rc == 0 || rc == ERR_FULL);
    return rc < 0 ? UINT64_MAX : delay_ms;
}

static void fails(struct auth_penalty *g, struct span account, const char *from,
                  uint64_t now_ms)
{
    const struct sockaddr_storage peer = peer_at(from);
    auth_penalty_failed(g, account, &peer, now_ms);
}

static void succeeds(struct auth_penalty *g, struct span account, const char *from,
                     uint64_t now_ms)
{
    const struct sockaddr_storage peer = peer_at(from);
    auth_penalty_succeeded(g, account, &peer, now_ms);
}

static void delays_grow_to_a_minute(void **state)
{
    (void)state;
    static const uint64_t want[] = {0,    0,     0,     0,     1000,  2000, 4000,
                                    8000, 16000, 32000, 60000, 60000, 60000};
    struct auth_penalty *g = auth_penalty_new();
    uint64_t now_ms = 1000000;
    for (size_t i = 0; i < COUNT_OF(want); i++) {
        const uint64_t delay_ms = asked(g, ALICE, "192.0.2.1", now_ms);
        assert_int_equal(delay_ms, want[i]);
        now_ms += delay_ms;
        fails(g, ALICE, "192.0.2.1", now_ms);
    }
    assert_int_equal(asked(g, ALICE, "192.0.2.2", now_ms), 0); /* another IP is not delayed */
    assert_int_equal(asked(g, ALICE, "192.0.2.1", now_ms + 60000), 0);
    auth_penalty_free(g);
    auth_penalty_free(NULL);
}

static void concurrent_attempts_are_queued(void **state)
{
    (void)state;
    struct auth_penalty *g = auth_penalty_new();
    for (int i = 0; i < 8; i++)
        fails(g, ALICE, "192.0.2.1", 1000);
    assert_int_equal(asked(g, ALICE, "192.0.2.1", 1000), 16000);
    assert_int_equal(asked(g, ALICE, "192.0.2.1", 1000), 32000);
    assert_int_equal(asked(g, ALICE, "192.0.2.1", 1000), 48000);
    assert_int_equal(asked(g, ALICE, "192.0.2.1", 1000), UINT64_MAX);
    /* a refusal adds no delay */
    assert_int_equal(asked(g, ALICE, "192.0.2.1", 1000), UINT64_MAX);
    assert_int_equal(asked(g, SPAN("bob@demo.example"), "192.0.2.1", 1000), 0);
    assert_int_equal(asked(g, ALICE, "192.0.2.1", 5000), 60000);
    auth_penalty_free(g);
}

static void a_successful_login_resets_the_delay(void **state)
{
    (void)state;
    struct auth_penalty *g = auth_penalty_new();
    for (int i = 0; i < 8; i++)
        fails(g, ALICE, "192.0.2.1", 1000);
    succeeds(g, ALICE, "192.0.2.1", 20000);
    assert_int_equal(asked(g, ALICE, "192.0.2.1", 20000), 0);
    auth_penalty_free(g);
}

static void password_spraying_from_one_ip_is_throttled(void **state)
{
    (void)state;
    struct auth_penalty *g = auth_penalty_new();
    char account[32];
    succeeds(g, ALICE, "192.0.2.1", 1000);
    for (int i = 0; i < AUTH_PENALTY_ADDRESS_FREE + 3; i++) {
        (void)snprintf(account, sizeof(account), "u%d@demo.example", i);
        if (i < AUTH_PENALTY_ADDRESS_FREE)
            assert_int_equal(asked(g, span_text(account), "192.0.2.1", 1000), 0);
        fails(g, span_text(account), "192.0.2.1", 1000);
    }
    assert_int_equal(asked(g, SPAN("new@demo.example"), "192.0.2.1", 1000), 8000);
    assert_int_equal(asked(g, SPAN("new@demo.example"), "192.0.2.2", 1000), 0);
    /* has logged in from this IP before */
    assert_int_equal(asked(g, ALICE, "192.0.2.1", 1000), 0);
    auth_penalty_free(g);
}

/* 5,000 clients behind one IP reconnect after a node failure, while an attacker on the same IP
 * keeps guessing. The IP is trusted because it is a NAT. */
static void a_login_storm_behind_one_ip_is_not_delayed(void **state)
{
    (void)state;
    struct auth_penalty *g = auth_penalty_new();
    char account[32];
    uint64_t guesser_ms = 1000;
    assert_int_equal(auth_penalty_trust_list(g, SPAN("198.51.100.0/24")), 0);
    for (int i = 0; i < 5000; i++) {
        const uint64_t now_ms = 1000 + (uint64_t)i;
        (void)snprintf(account, sizeof(account), "u%d@demo.example", i);
        assert_int_equal(asked(g, span_text(account), "198.51.100.7", now_ms), 0);
        succeeds(g, span_text(account), "198.51.100.7", now_ms);
        if (now_ms >= guesser_ms) {
            guesser_ms = now_ms + asked(g, ALICE, "198.51.100.7", now_ms);
            fails(g, ALICE, "198.51.100.7", guesser_ms);
        }
    }
    assert_true(asked(g, ALICE, "198.51.100.7", 6000) >= 1000);
    auth_penalty_free(g);
}

static void failures_expire(void **state)
{
    (void)state;
    struct auth_penalty *g = auth_penalty_new();
    for (int i = 0; i < 30; i++)
        fails(g, ALICE, "192.0.2.1", 1000);
    assert_true(asked(g, ALICE, "192.0.2.1", 1000) > 0);
    assert_int_equal(asked(g, ALICE, "192.0.2.1", 1000 + AUTH_PENALTY_FORGET_MS), 0);
    for (int i = 0; i < 4; i++) {
        assert_int_equal(asked(g, ALICE, "192.0.2.1", 2000 + AUTH_PENALTY_FORGET_MS), 0);
        /* the count restarts at 0 */
        fails(g, ALICE, "192.0.2.1", 2000 + AUTH_PENALTY_FORGET_MS);
    }
    auth_penalty_free(g);
}

static void an_ipv6_prefix_counts_as_one_address(void **state)
{
    (void)state;
    struct auth_penalty *g = auth_penalty_new();
    char from[64];
    for (int i = 0; i < 6; i++) {
        (void)snprintf(from, sizeof(from), "2001:db8:1:2:%d::%d", i, i);
        fails(g, ALICE, from, 1000);
    }
    assert_int_equal(asked(g, ALICE, "2001:db8:1:2:ffff::1", 1000), 4000);
    assert_int_equal(asked(g, ALICE, "2001:db8:1:3::1", 1000), 0);
    for (int i = 0; i < 6; i++)
        fails(g, ALICE, "::ffff:192.0.2.9", 1000);
    assert_int_equal(asked(g, ALICE, "192.0.2.9", 1000), 4000); /* IPv4-mapped equals IPv4 */
    assert_int_equal(asked(g, ALICE, "192.0.2.8", 1000), 0);
    auth_penalty_free(g);
}

static void the_table_is_bounded(void **state)
{
    (void)state;
    struct auth_penalty *g = auth_penalty_new();
    char account[32];
    for (int i = 0; i < 8; i++)
        fails(g, ALICE, "192.0.2.1", 1000);
    for (int i = 0; i < AUTH_PENALTY_ENTRIES_MAX - 2; i++) {
        (void)snprintf(account, sizeof(account), "u%d@demo.example", i);
        succeeds(g, span_text(account), "192.0.2.1", 1000);
    }
    assert_int_equal(asked(g, ALICE, "192.0.2.1", 1000), 16000);
    succeeds(g, SPAN("one@more"), "192.0.2.1", 1000);
    assert_int_equal(asked(g, ALICE, "192.0.2.1", 1000), 0);
    auth_penalty_free(g);
}

struct trust_case {
    const char *name;
    struct span network;
    const char *from;
    int want;
    bool is_trusted;
};

#define TEXT(literal) {("" literal ""), sizeof(literal) - 1}
static const struct trust_case trust_cases[] = {
    {"one address", TEXT("192.0.2.1"), "192.0.2.1", 0, true},
    {"another address", TEXT("192.0.2.1"), "192.0.2.2", 0, false},
    {"in the network", TEXT("192.0.0.0/20"), "192.0.15.255", 0, true},
    {"just past the network", TEXT("192.0.0.0/20"), "192.0.16.0", 0, false},
    {"all of IPv4", TEXT("0.0.0.0/0"), "203.0.113.9", 0, true},
    {"IPv4 only", TEXT("0.0.0.0/0"), "2001:db8::1", 0, false},
    {"IPv6 network", TEXT("2001:db8::/33"), "2001:db8:7fff::1", 0, true},
    {"just past the IPv6 network", TEXT("2001:db8::/33"), "2001:db8:8000::1", 0, false},
    {"all of IPv6", TEXT("::/0"), "2001:db8::1", 0, true},
    {"prefix too long", TEXT("192.0.2.0/33"), "192.0.2.1", ERR_INVALID, false},
    {"IPv6 prefix too long", TEXT("2001:db8::/129"), "192.0.2.1", ERR_INVALID, false},
    {"empty prefix length", TEXT("192.0.2.0/"), "192.0.2.1", ERR_INVALID, false},
    {"prefix length not a number", TEXT("192.0.2.0/2x"), "192.0.2.1", ERR_INVALID, false},
    {"prefix length with too many digits", TEXT("192.0.2.0/0024"), "192.0.2.1", ERR_INVALID,
     false},
    {"a host name", TEXT("localhost"), "192.0.2.1", ERR_INVALID, false},
    {"empty", TEXT(""), "192.0.2.1", 0, false},
    {"NUL", TEXT("192.0.2.1\0/8"), "192.0.2.1", ERR_INVALID, false},
    {"very long", TEXT("1111:1111:1111:1111:1111:1111:1111:1111:1111:1111"), "192.0.2.1",
     ERR_INVALID, false},
};

static void trust_case_holds(void **state)
{
    const struct trust_case *t = *state;
    struct auth_penalty *g = auth_penalty_new();
    char account[32];
    assert_int_equal(auth_penalty_trust_list(g, t->network), t->want);
    for (int i = 0; i < AUTH_PENALTY_ADDRESS_FREE + 1; i++) {
        (void)snprintf(account, sizeof(account), "u%d@x", i);
        fails(g, span_text(account), t->from, 1000);
    }
    assert_int_equal(asked(g, ALICE, t->from, 1000) == 0, t->is_trusted);
    auth_penalty_free(g);
}

static void networks_have_a_limit(void **state)
{
    (void)state;
    struct auth_penalty *g = auth_penalty_new();
    struct strbuf list = {0};
    for (int i = 0; i <= AUTH_PENALTY_NETWORKS_MAX; i++) {
        strbuf_add_text(&list, "192.0.2.1 ");
        assert_int_equal(auth_penalty_trust_list(g, strbuf_span(&list)),
                         i < AUTH_PENALTY_NETWORKS_MAX ? 0 : ERR_FULL);
    }
    assert_int_equal(auth_penalty_trust_list(g, SPAN("192.0.2.1")), 0);
    strbuf_done(&list);
    auth_penalty_free(g);
}

static void lifting_a_penalty_exempts_one_account_of_a_throttled_ip(void **state)
{
    struct auth_penalty *g = auth_penalty_new();
    const struct sockaddr_storage peer = peer_at("192.0.2.1");
    struct auth_penalty_row rows[4] = {{.address = {[10] = 0xff, 0xff, 192, 0, 2, 1}}};
    (void)state;
    for (int i = 0; i < AUTH_PENALTY_ADDRESS_FREE; i++)
        auth_penalty_failed(g, SPAN("bob@demo.example"), &peer, 1);
    assert_int_equal(auth_penalty_list(g, ALICE, false, 1, rows, 0, 4), 0);
    assert_int_equal(auth_penalty_list(g, ALICE, true, 1, rows, 1, 4), 1);
    assert_true(rows[0].is_whole_address);
    assert_int_equal(rows[0].wait_ms, 1000);
    assert_int_equal(asked(g, ALICE, "192.0.2.1", 1), 0);
    assert_int_equal(asked(g, SPAN("carol@demo.example"), "192.0.2.1", 1), 1000);
    assert_int_equal(auth_penalty_list(g, SPAN("bob@demo.example"), false, 1, rows, 1, 4), 1);
    assert_false(rows[0].is_whole_address);
    auth_penalty_free(g);
}

static void an_ip_that_guesses_names_learns_no_homes(void **state)
{
    static const struct {
        const char *name, *unknown, *from;
        uint64_t now_ms;
        bool is_allowed;
    } rows[] = {
        {"the first", "a@x", "192.0.2.1", 1, true},
        {"a repetition is free", "a@x", "192.0.2.1", 2, true},
        {"the second", "b@x", "192.0.2.1", 3, false},
        {"another IP", "c@x", "192.0.2.2", 6, true},
        {"a further one does not extend the period", "c@x", "192.0.2.1", AUTH_PENALTY_FORGET_MS,
         false},
        {"the next period", "c@x", "192.0.2.1", AUTH_PENALTY_FORGET_MS + 1, true},
        {"trusted", "a@x", "10.0.0.1", AUTH_PENALTY_FORGET_MS + 1, true},
        {"trusted, the second", "b@x", "10.0.0.1", AUTH_PENALTY_FORGET_MS + 1, true},
    };
    struct auth_penalty *g = auth_penalty_new();
    (void)state;
    assert_int_equal(auth_penalty_trust_list(g, SPAN("10.0.0.0/8")), 0);
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        const struct sockaddr_storage peer = peer_at(rows[i].from);
        auth_penalty_count_unknown(g, span_text(rows[i].unknown), &peer, 2, rows[i].now_ms);
        if (auth_penalty_may_refer(g, &peer, 2, rows[i].now_ms) != rows[i].is_allowed)
            fail_msg("%s", rows[i].name);
    }
    assert_int_equal(asked(g, ALICE, "192.0.2.1", AUTH_PENALTY_FORGET_MS + 1), 0);
    auth_penalty_free(g);
}

int main(void)
{
    const struct CMUnitTest fixed[] = {
        cmocka_unit_test(delays_grow_to_a_minute),
        cmocka_unit_test(concurrent_attempts_are_queued),
        cmocka_unit_test(a_successful_login_resets_the_delay),
        cmocka_unit_test(password_spraying_from_one_ip_is_throttled),
        cmocka_unit_test(a_login_storm_behind_one_ip_is_not_delayed),
        cmocka_unit_test(failures_expire),
        cmocka_unit_test(an_ip_that_guesses_names_learns_no_homes),
        cmocka_unit_test(an_ipv6_prefix_counts_as_one_address),
        cmocka_unit_test(the_table_is_bounded),
        cmocka_unit_test(networks_have_a_limit),
        cmocka_unit_test(lifting_a_penalty_exempts_one_account_of_a_throttled_ip),
    };
    struct CMUnitTest tests[COUNT_OF(fixed) + COUNT_OF(trust_cases)];

    memcpy(tests, fixed, sizeof(fixed));
    for (size_t i = 0; i < COUNT_OF(trust_cases); i++)
        tests[COUNT_OF(fixed) + i] =
            (struct CMUnitTest){.name = trust_cases[i].name,
                                .test_func = trust_case_holds,
                                .initial_state = (void *)&trust_cases[i]};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
