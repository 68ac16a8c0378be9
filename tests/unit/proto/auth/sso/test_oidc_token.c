/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <cjose/cjose.h>
#include <jansson.h>

#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "base/util/strbuf.h"
#include "proto/auth/sso/oidc_token.h"

#define CLAIMS "{\"iss\":\"i\",\"sub\":\"s\",\"nonce\":\"n\",\"uid\":\"erin\","

static void expect_verdict(const cjose_jwk_t *key, const char *algorithm, const char *payload,
                           const char *refusal)
{
    const struct oidc_token_terms terms = {"i", "c", "n", "uid", 1000, 60};
    CLEANUP(arena_done) struct arena arena = {0};
    CLEANUP(strbuf_done) struct strbuf set = {0};
    CLEANUP(mem_release) char *public = cjose_jwk_to_json(key, false, NULL);
    json_auto_t *header = json_pack("{s:s}", "alg", algorithm);
    cjose_jws_t *jws =
        cjose_jws_sign(key, header, (const uint8_t *)payload, strlen(payload), NULL);
    struct sso_claims claims = {0};
    const char *token = NULL, *subject = NULL;
    assert_true(cjose_jws_export(jws, &token, NULL));
    strbuf_printf(&set, "{\"keys\":[{\"kty\":\"RSA\",\"n\":\"=\"},%s]}", public);
    const int rc = oidc_token_verify(span_text(token), strbuf_span(&set), &terms, &arena,
                                     &subject, &claims);
    cjose_jws_release(jws);
    if (refusal ? rc == 0 || !strstr(claims.refusal, refusal)
                : rc != 0 || strcmp(claims.user, "erin") != 0)
        fail_msg("%s %s: %s", algorithm, payload, claims.refusal);
}

static void id_tokens_are_checked(void **state)
{
    static const struct {
        const char *algorithm, *payload, *refusal;
    } rows[] = {
        {"RS256", CLAIMS "\"aud\":\"c\",\"exp\":941}", NULL},
        {"PS384", CLAIMS "\"aud\":[\"c\"],\"exp\":941,\"iat\":1060}", NULL},
        {"RS512", CLAIMS "\"aud\":[\"x\",\"c\"],\"azp\":\"c\",\"exp\":941}", NULL},
        {"RS256", CLAIMS "\"aud\":[\"x\",\"c\"],\"exp\":941}", "audience"},
        {"RS256", CLAIMS "\"aud\":\"c\",\"exp\":940}", "expired"},
        {"RS256", CLAIMS "\"aud\":\"c\"}", "expired"},
        {"RS256", CLAIMS "\"aud\":\"c\",\"exp\":2000,\"nbf\":1061}", "not valid yet"},
        {"RS256", CLAIMS "\"aud\":\"c\",\"exp\":941,\"uid\":\"root\"}", "malformed"},
    };
    cjose_jwk_t *key = cjose_jwk_create_RSA_random(2048, NULL, 0, NULL);
    cjose_jwk_t *weak = cjose_jwk_create_RSA_random(1024, NULL, 0, NULL);
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++)
        expect_verdict(key, rows[i].algorithm, rows[i].payload, rows[i].refusal);
    expect_verdict(weak, "RS256", rows[0].payload, "does not verify");
    cjose_jwk_release(key);
    cjose_jwk_release(weak);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(id_tokens_are_checked)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
