/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <arpa/inet.h>

#include "base/util/cleanup.h"
#include "proto/sip/sip_stun.h"

#define MASK "\x21\x12\xa4\x42\0\0\0\0\0\0\0\0\0\0\0\x03"

static void only_a_binding_request_is_answered(void **unused)
{
    CLEANUP(strbuf_done) struct strbuf out = {0};
    const struct sockaddr_in6 v6 = {.sin6_family = AF_INET6,
                                    .sin6_port = htons(0x2113),
                                    .sin6_addr = IN6ADDR_LOOPBACK_INIT};
    struct sockaddr_storage source = {0};
    (void)unused;
    memcpy(&source, &v6, sizeof(v6));
    assert_false(sip_stun_answer(SPAN("\1\1\0\0" MASK), &source, &out));
    assert_false(sip_stun_answer(SPAN("\0\1\0\4" MASK), &source, &out));
    assert_false(sip_stun_answer(SPAN("\0\1\0\0\x21"), &source, &out));
    assert_true(sip_stun_answer(SPAN("\0\1\0\0" MASK), &source, &out));
    assert_true(
        span_equal(strbuf_span(&out),
                   SPAN("\1\1\0\x18" MASK
                        "\0\x20\0\x14\0\2\0\1\x21\x12\xa4\x42\0\0\0\0\0\0\0\0\0\0\0\2")));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(only_a_binding_request_is_answered)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
