/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "proto/auth/sso/oidc_provider.h"

#define ENDPOINTS "\"authorization_endpoint\":\"https://a/\",\"token_endpoint\":\"https://t/\""

static void discovery_documents_are_checked(void **state)
{
    static const struct {
        const char *document, *refusal;
    } rows[] = {
        {"<html>", "not JSON"},
        {"{\"issuer\":\"https://i/\"}", "instead of"},
        {"{\"issuer\":\"https://i\"," ENDPOINTS "}", "jwks_uri"},
        {"{\"issuer\":\"https://i\"," ENDPOINTS ",\"jwks_uri\":\"http://k/\"}", "jwks_uri"},
        {"{\"issuer\":\"https://i\"," ENDPOINTS ",\"jwks_uri\":\"https://k/\\r\"}", "jwks_uri"},
        {"{\"issuer\":\"https://i\"," ENDPOINTS ",\"jwks_uri\":\"https://k/\","
         "\"token_endpoint_auth_methods_supported\":[\"client_secret_post\"]}",
         ""},
    };
    CLEANUP(arena_done) struct arena arena = {0};
    struct oidc_provider provider;
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct sso_claims claims = {0};
        assert_int_equal(oidc_provider_parse(span_text(rows[i].document), "https://i", &arena,
                                             &provider, &claims),
                         !rows[i].refusal[0]);
        assert_non_null(strstr(claims.refusal, rows[i].refusal));
    }
    assert_true(provider.wants_secret_in_body);
    assert_null(provider.userinfo_url);
    assert_string_equal(oidc_provider_discovery_url("https://i/", &arena),
                        "https://i/.well-known/openid-configuration");
}

static void the_challenge_is_that_of_rfc_7636(void **state)
{
    CLEANUP(arena_done) struct arena arena = {0};
    (void)state;
    assert_string_equal(
        oidc_provider_challenge("dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk", &arena),
        "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(discovery_documents_are_checked),
        cmocka_unit_test(the_challenge_is_that_of_rfc_7636),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
