/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <cjose/cjose.h>
#include <jansson.h>

#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "base/util/strbuf.h"
#include "proto/auth/sso/oidc_token.h"

#define CLAIMS "{\"iss\":\"i\",\"sub\":\"s\",\"nonce\":\"n\",\"uid\":\"erin\","

/* userinfo may be NULL. */
static bool log_in(const cjose_jwk_t *key, const char *algorithm, const char *payload,
                   const char *userinfo, const struct oidc_token_terms *terms,
                   struct sso_claims *claims)
{
    CLEANUP(arena_done) struct arena arena = {0};
    CLEANUP(strbuf_done) struct strbuf set = {0};
    CLEANUP(mem_release) char *public = cjose_jwk_to_json(key, false, NULL);
    json_auto_t *header = json_pack("{s:s}", "alg", algorithm);
    cjose_jws_t *jws =
        cjose_jws_sign(key, header, (const uint8_t *)payload, strlen(payload), NULL);
    struct oidc_token_identity identity;
    const char *token = NULL;
    assert_true(cjose_jws_export(jws, &token, NULL));
    strbuf_printf(&set, "{\"keys\":[{\"kty\":\"RSA\",\"n\":\"=\"},%s]}", public);
    const int rc = oidc_token_verify(span_text(token), strbuf_span(&set), terms, &arena,
                                     &identity, claims);
    cjose_jws_release(jws);
    return rc == 0 && oidc_token_finish(
                          identity.wants_userinfo && userinfo ? span_text(userinfo) : SPAN_NONE,
                          terms, &identity, claims);
}

static void expect_verdict(const cjose_jwk_t *key, const char *algorithm, const char *payload,
                           const char *refusal)
{
    const struct oidc_token_terms terms = {"i", "c", "n", "uid", 1000, .skew_s = 60};
    struct sso_claims claims = {0};
    const bool is_accepted = log_in(key, algorithm, payload, NULL, &terms, &claims);
    if (refusal ? is_accepted || !strstr(claims.refusal, refusal)
                : !is_accepted || strcmp(claims.user, "erin") != 0)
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

#define VALID    "{\"sub\":\"s\",\"nonce\":\"n\",\"aud\":\"c\",\"exp\":2000"
#define TOKEN(x) VALID ",\"iss\":\"i\"" x "}"
#define INFO(x)  "{\"sub\":\"s\"" x "}"
#define MAIL     ",\"email\":\"erin@a\""
#define YES      ",\"email_verified\":true"
#define NO       ",\"email_verified\":false"

static void an_email_claim_needs_a_positive_signal(void **state)
{
    static const struct {
        const char *name, *payload, *userinfo;
        bool is_accepted[3]; /* by enum oidc_token_email: verified, not denied, trusted */
    } rows[] = {
        {"verified", TOKEN(MAIL YES), NULL, {true, true, true}},
        {"as text", TOKEN(MAIL ",\"email_verified\":\"true\""), NULL, {true, true, true}},
        {"no signal", TOKEN(MAIL), INFO(MAIL), {false, true, true}},
        {"no signal, no UserInfo", TOKEN(MAIL), NULL, {false, true, true}},
        {"null", TOKEN(MAIL ",\"email_verified\":null"), NULL, {false, true, true}},
        {"denied", TOKEN(MAIL NO), INFO(MAIL YES), {false, false, true}},
        {"denied as text",
         TOKEN(MAIL ",\"email_verified\":\"false\""),
         NULL,
         {false, false, true}},
        {"Entra ID", TOKEN(MAIL ",\"xms_edov\":true"), INFO(MAIL), {true, true, true}},
        {"Entra ID, as text", TOKEN(MAIL ",\"xms_edov\":\"1\""), NULL, {true, true, true}},
        {"Entra ID denies", TOKEN(MAIL YES ",\"xms_edov\":false"), NULL, {false, true, true}},
        {"UserInfo confirms", TOKEN(MAIL), INFO(MAIL YES), {true, true, true}},
        {"UserInfo denies", TOKEN(MAIL YES), INFO(MAIL NO), {false, true, true}},
        {"another address", TOKEN(MAIL), INFO(",\"email\":\"x@a\"" YES), {false, true, true}},
        {"another subject", TOKEN(MAIL), "{\"sub\":\"t\"" MAIL YES "}", {false, true, true}},
        {"UserInfo is no JSON", TOKEN(MAIL YES), "a.b.c", {true, true, true}},
        {"all in UserInfo", TOKEN(""), INFO(MAIL YES), {true, true, true}},
        {"UserInfo without signal", TOKEN(""), INFO(MAIL), {false, true, true}},
        {"denied before UserInfo", TOKEN(NO), INFO(MAIL YES), {false, true, true}},
        {"no claim", TOKEN(YES), INFO(YES), {false, false, false}},
        {"no address", TOKEN(",\"email\":\"erin\"" YES), NULL, {false, false, false}},
    };
    cjose_jwk_t *key = cjose_jwk_create_EC_random(CJOSE_JWK_EC_P_256, NULL);
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        for (unsigned rule = 0; rule < 3; rule++) {
            const struct oidc_token_terms terms = {"i", "c", "n", "email", .email = rule};
            struct sso_claims claims = {0};
            const bool is_accepted =
                log_in(key, "ES256", rows[i].payload, rows[i].userinfo, &terms, &claims);
            if (is_accepted != rows[i].is_accepted[rule] ||
                (is_accepted ? strcmp(claims.user, "erin@a") != 0 : !claims.refusal[0]))
                fail_msg("%s, rule %u: %s", rows[i].name, rule, claims.refusal);
        }
    }
    cjose_jwk_release(key);
}

static void google_has_two_issuers_and_a_hosted_domain(void **state)
{
#define GOOGLE(issuer, x) VALID MAIL YES ",\"iss\":\"" issuer "accounts.google.com\"" x "}"
    static const char google[] = "https://accounts.google.com";
    static const struct {
        const char *name, *issuer, *payload, *refusal;
    } rows[] = {
        {"with scheme", google, GOOGLE("https://", ",\"hd\":\"a\""), ""},
        {"without scheme", google, GOOGLE("", ",\"hd\":\"B\""), ""},
        {"http", google, GOOGLE("http://", ",\"hd\":\"a\""), "wrong issuer"},
        {"another provider", "https://i", GOOGLE("", ",\"hd\":\"a\""), "wrong issuer"},
        {"only Google omits it", "https://i", TOKEN(MAIL YES ",\"hd\":\"a\""), "wrong issuer"},
        {"private account", google, GOOGLE("", ""), "wrong hosted domain"},
        {"another domain", google, GOOGLE("", ",\"hd\":\"a.b\""), "wrong hosted domain"},
    };
    char a[] = "a", b[] = "b", *const domains[] = {a, b};
    cjose_jwk_t *key = cjose_jwk_create_EC_random(CJOSE_JWK_EC_P_256, NULL);
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        const struct oidc_token_terms terms = {
            rows[i].issuer, "c", "n", "email", .domains = domains, .domain_count = 2};
        struct sso_claims claims = {0};
        if (log_in(key, "ES256", rows[i].payload, NULL, &terms, &claims) !=
                !rows[i].refusal[0] ||
            !strstr(claims.refusal, rows[i].refusal))
            fail_msg("%s: %s", rows[i].name, claims.refusal);
    }
    cjose_jwk_release(key);
}

static void the_login_is_read(void **state)
{
    static const struct {
        const char *name, *payload, *acr, *amr;
        int64_t time_s;
    } rows[] = {
        {"nothing", TOKEN(MAIL YES), "", "", 0},
        {"all", TOKEN(MAIL YES ",\"auth_time\":900,\"acr\":\"2\",\"amr\":[\"pwd\",\"otp\"]"),
         "2", "pwd otp", 900},
        {"a time in the future", TOKEN(MAIL YES ",\"auth_time\":1e30"), "", "", 1000},
        {"a negative time", TOKEN(MAIL YES ",\"auth_time\":-5"), "", "", 0},
        {"no method hides in another", TOKEN(MAIL YES ",\"amr\":[\"no otp\",7,\"pwd\"]"), "",
         "pwd", 0},
    };
    const struct oidc_token_terms terms = {"i", "c", "n", "email", .now_s = 1000};
    cjose_jwk_t *key = cjose_jwk_create_EC_random(CJOSE_JWK_EC_P_256, NULL);
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct sso_claims claims = {0};
        if (!log_in(key, "ES256", rows[i].payload, NULL, &terms, &claims) ||
            strcmp(claims.acr, rows[i].acr) != 0 || strcmp(claims.amr, rows[i].amr) != 0 ||
            claims.auth_time_s != rows[i].time_s)
            fail_msg("%s: %s, %s, %s", rows[i].name, claims.acr, claims.amr, claims.refusal);
    }
    cjose_jwk_release(key);
}

static void logout_tokens_are_checked(void **state)
{
#define EVENT     ",\"events\":{\"http://schemas.openid.net/event/backchannel-logout\":{}}"
#define LOGOUT(x) "{\"iss\":\"i\",\"aud\":\"c\",\"jti\":\"j\"" x "}"
#define SID       ",\"sid\":\"a\""
#define NOW       ",\"iat\":1000"
    static const struct {
        const char *name, *payload, *refusal;
    } rows[] = {
        {"a session", LOGOUT(EVENT NOW SID ",\"exp\":1100"), ""},
        {"a subject, without exp", LOGOUT(EVENT NOW ",\"sub\":\"s\""), ""},
        {"nobody", LOGOUT(EVENT NOW), "neither sid nor sub"},
        {"an ID token", LOGOUT(NOW SID), "no back-channel logout event"},
        {"a nonce", LOGOUT(EVENT NOW SID ",\"nonce\":\"n\""), "has a nonce"},
        {"no iat", LOGOUT(EVENT SID), "lacks iat or jti"},
        {"no jti", "{\"iss\":\"i\",\"aud\":\"c\"" EVENT NOW SID "}", "lacks iat or jti"},
        {"expired", LOGOUT(EVENT SID ",\"iat\":900,\"exp\":940"), "expired"},
        {"the oldest", LOGOUT(EVENT SID ",\"iat\":341"), ""},
        {"too old for its exp", LOGOUT(EVENT SID ",\"iat\":340,\"exp\":9000"), "expired"},
        {"from the future", LOGOUT(EVENT SID ",\"iat\":1061"), "not valid yet"},
        {"another client", "{\"iss\":\"i\",\"aud\":\"d\",\"jti\":\"j\"" EVENT NOW SID "}",
         "wrong audience"},
        {"another issuer", "{\"iss\":\"k\",\"aud\":\"c\",\"jti\":\"j\"" EVENT NOW SID "}",
         "wrong issuer"},
    };
    const struct oidc_token_terms terms = {"i", "c", .now_s = 1000, .skew_s = 60};
    cjose_jwk_t *key = cjose_jwk_create_EC_random(CJOSE_JWK_EC_P_256, NULL);
    CLEANUP(mem_release) char *public = cjose_jwk_to_json(key, false, NULL);
    CLEANUP(strbuf_done) struct strbuf set = {0};
    json_auto_t *header = json_pack("{s:s}", "alg", "ES256");
    (void)state;
    strbuf_printf(&set, "{\"keys\":[%s]}", public);
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        const char *payload = rows[i].payload, *token = NULL;
        cjose_jws_t *jws =
            cjose_jws_sign(key, header, (const uint8_t *)payload, strlen(payload), NULL);
        struct sso_claims claims = {0};
        struct oidc_token_logout logout;
        assert_true(cjose_jws_export(jws, &token, NULL));
        const int rc = oidc_token_verify_logout(span_text(token), strbuf_span(&set), &terms,
                                                &logout, &claims);
        cjose_jws_release(jws);
        if ((rc == 0) != !rows[i].refusal[0] || !strstr(claims.refusal, rows[i].refusal) ||
            (rc == 0 && logout.keep_until_s <= 1000))
            fail_msg("%s: %s", rows[i].name, claims.refusal);
    }
    cjose_jwk_release(key);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(id_tokens_are_checked),
        cmocka_unit_test(the_login_is_read),
        cmocka_unit_test(logout_tokens_are_checked),
        cmocka_unit_test(an_email_claim_needs_a_positive_signal),
        cmocka_unit_test(google_has_two_issuers_and_a_hosted_domain),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
