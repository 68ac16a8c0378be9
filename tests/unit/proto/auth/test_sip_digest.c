/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/strbuf.h"
#include "proto/auth/sip_digest.h"

/* The example of RFC 7616, 3.9.1. */
#define EXAMPLE                                                                                \
    "Digest username=\"Mufasa\", realm=\"http-auth@example.org\", uri=\"/dir/index.html\", "   \
    "nonce=\"7ypf/xlj9XXwfDPEoM4URrv/xwf94BcCAzFZH4GiTo0v\", nc=00000001, qop=auth, "          \
    "cnonce=\"f2/wE4q74E6zIJEtWaHKaf5wv/H5QzzpXusqGemxURZJ\", "
#define BASE "Digest username=\"a\", realm=\"r\", nonce=\"n\", uri=\"u\", response=\"x\""

static void responses(void **state)
{
    static const char *const headers[] = {
        EXAMPLE "response=\"8ca523f5e9506fed4657c9700eebdbec\"", EXAMPLE
        "algorithm=SHA-256, "
        "response=\"753927fa0e85d155564e2e272a28d1802ca10daf4496794697cf8db5856cb6c1\""};
    (void)state;
    for (size_t i = 0; i < COUNT_OF(headers); i++) {
        CLEANUP(arena_done) struct arena arena = {0};
        struct sip_digest d;
        char hex[SIP_DIGEST_HEX_MAX];
        assert_int_equal(sip_digest_parse(span_text(headers[i]), &arena, &d), 0);
        assert_int_equal(d.count, 1);
        const struct span ha1 =
            sip_digest_ha1(d.algorithm, d.username, d.realm, SPAN("Circle of Life"), hex);
        assert_true(sip_digest_verify(&d, SPAN("GET"), ha1));
        assert_false(sip_digest_verify(&d, SPAN("PUT"), ha1));
        assert_false(sip_digest_verify(&d, SPAN("GET"), SPAN("")));
    }
}

static void headers(void **state)
{
    static const struct {
        const char *text;
        int want;
    } rows[] = {
        {BASE, 0},
        {"digest  username = \"a\\\"\" ,,realm=r,nonce=n,uri=u,response=x,other=\",\"", 0},
        {"Basic YTpi", ERR_NOT_FOUND},
        {BASE ", algorithm=MD5-sess", ERR_NOT_FOUND},
        {"Digest", ERR_PROTOCOL},
        {"Digest username", ERR_PROTOCOL},
        {"Digest username=\"a\\", ERR_PROTOCOL}, /* the class of CVE-2023-28098 */
        {BASE ", username=\"b\"", ERR_PROTOCOL},
        {BASE ", qop=auth", ERR_PROTOCOL},
        {BASE ", qop=auth, cnonce=c, nc=0000000g", ERR_PROTOCOL},
        {BASE ", qop=auth-int, cnonce=c, nc=00000001", ERR_PROTOCOL},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        CLEANUP(arena_done) struct arena arena = {0};
        struct sip_digest digest;
        if (sip_digest_parse(span_text(rows[i].text), &arena, &digest) != rows[i].want)
            fail_msg("%s", rows[i].text);
    }
}

static void nonces(void **state)
{
    const uint8_t key[SIP_DIGEST_KEY_SIZE] = {1}, other[SIP_DIGEST_KEY_SIZE] = {2};
    char text[SIP_DIGEST_NONCE_SIZE];
    uint64_t issued = 0;
    (void)state;
    const struct span nonce = sip_digest_nonce(key, SPAN("here"), 1800000000, 42, text);
    assert_true(sip_digest_nonce_check(key, SPAN("here"), nonce, &issued));
    assert_int_equal(issued, 1800000000);
    assert_false(sip_digest_nonce_check(other, SPAN("here"), nonce, &issued));
    assert_false(sip_digest_nonce_check(key, SPAN("there"), nonce, &issued));
    assert_false(sip_digest_nonce_check(key, SPAN("here"), span_from(nonce, 1), &issued));
    for (size_t i = 0; i < sizeof(text); i++) {
        text[i] ^= 1;
        assert_false(sip_digest_nonce_check(key, SPAN("here"), nonce, &issued));
        text[i] ^= 1;
    }
}

/* The example of RFC 2617, 3.5. */
static void a_challenge_is_answered(void **state)
{
    const struct sip_digest_client client = {SPAN("Mufasa"), SPAN("Circle Of Life"),
                                             SPAN("GET"), SPAN("/dir/index.html"),
                                             SPAN("0a4f113b")};
    struct strbuf out = {0};
    (void)state;
    assert_int_equal(
        sip_digest_answer(SPAN("Digest realm=\"testrealm@host.com\", qop=\"auth,auth-int\", "
                               "nonce=\"dcd98b7102dd2f0e8b11d0f600bfb0c093\", opaque=\"o\""),
                          &client, &out),
        0);
    assert_non_null(
        strstr(out.data, "response=\"6629fae49393a05397450978507c4ef1\", opaque=\"o\""));
    assert_int_equal(
        sip_digest_answer(SPAN("Digest realm=r, nonce=n, qop=auth-int"), &client, &out),
        ERR_NOT_FOUND);
    assert_int_equal(sip_digest_answer(SPAN("Digest realm=r"), &client, &out), ERR_PROTOCOL);
    strbuf_done(&out);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_challenge_is_answered),
        cmocka_unit_test(responses),
        cmocka_unit_test(headers),
        cmocka_unit_test(nonces),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
