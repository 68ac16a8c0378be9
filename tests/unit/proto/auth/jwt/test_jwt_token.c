/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "proto/auth/jwt/jwt_token.h"

enum { SIGNING, ENCRYPTION, OTHER_ISSUER, KEYS, NOW_S = 1000 };

static struct jwt_key *keys[KEYS];
static size_t known_count = KEYS;
static struct arena arena;
static const struct jwt_claims erin = {.subject = "erin@example.org",
                                       .user_id = "é\"rin",
                                       .expires_s = NOW_S + 1,
                                       .credentials_index = 7};

static const struct jwt_key *find_test_key(const char *id, void *arg)
{
    (void)arg;
    for (size_t i = 0; i < known_count; i++)
        if (strcmp(keys[i]->id, id) == 0)
            return keys[i];
    return NULL;
}

static int verify_at(const struct strbuf *token, enum jwt_token_type type, uint64_t now_s,
                     struct jwt_claims *ret_claims)
{
    const struct jwt_token_reader reader = {find_test_key, NULL, now_s, &arena};
    arena_reset(&arena);
    return jwt_token_parse(strbuf_span(token), type, &reader, ret_claims);
}

static struct strbuf issue(enum jwt_token_type type, size_t encryption)
{
    struct strbuf token = {0};
    assert_int_equal(jwt_token_write(type, &erin, keys[SIGNING], keys[encryption], &token), 0);
    return token;
}

static void each_type_is_accepted_only_as_itself(void **state)
{
    struct jwt_claims claims;
    (void)state;
    for (enum jwt_token_type type = 0; type <= JWT_TOKEN_ONE_TIME; type++) {
        CLEANUP(strbuf_done) struct strbuf token = issue(type, ENCRYPTION);
        for (enum jwt_token_type as = 0; as <= JWT_TOKEN_ONE_TIME; as++)
            assert_int_equal(verify_at(&token, as, NOW_S, &claims),
                             as == type ? 0 : ERR_INVALID);
        assert_int_equal(verify_at(&token, type, NOW_S + 1, &claims), ERR_TIMEOUT);
        assert_string_equal(claims.user_id, erin.user_id);
        assert_string_equal(claims.issuer, "ours");
        assert_string_equal(claims.scope, "");
        assert_int_equal(claims.credentials_index, 7);
    }
}

static void any_changed_or_missing_byte_is_refused(void **state)
{
    static const enum jwt_token_type types[] = {JWT_TOKEN_ACCESS, JWT_TOKEN_SESSION};
    struct jwt_claims claims;
    (void)state;
    for (size_t t = 0; t < COUNT_OF(types); t++) {
        CLEANUP(strbuf_done) struct strbuf token = issue(types[t], ENCRYPTION);
        for (size_t i = 0; i < token.size; i++) {
            const struct strbuf cut = {.data = token.data, .size = i};
            assert_true(verify_at(&cut, types[t], NOW_S, &claims) < 0);
            token.data[i]++;
            assert_true(verify_at(&token, types[t], NOW_S, &claims) < 0);
            token.data[i]--;
        }
        assert_int_equal(verify_at(&token, types[t], NOW_S, &claims), 0);
    }
}

static void keys_must_be_known_and_of_one_issuer(void **state)
{
    CLEANUP(strbuf_done) struct strbuf token = issue(JWT_TOKEN_ACCESS, ENCRYPTION);
    CLEANUP(strbuf_done) struct strbuf mixed = issue(JWT_TOKEN_ACCESS, OTHER_ISSUER);
    struct jwt_claims claims;
    (void)state;
    assert_int_equal(verify_at(&mixed, JWT_TOKEN_ACCESS, NOW_S, &claims), ERR_INVALID);
    for (known_count = 0; known_count <= ENCRYPTION; known_count++)
        assert_int_equal(verify_at(&token, JWT_TOKEN_ACCESS, NOW_S, &claims), ERR_NOT_FOUND);
    known_count = KEYS;
}

static void pkce_example_of_rfc_7636(void **state)
{
    const struct span challenge = SPAN("E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM");
    (void)state;
    assert_true(jwt_token_matches_challenge(SPAN("dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk"),
                                            challenge));
    assert_false(jwt_token_matches_challenge(challenge, challenge));
    assert_false(jwt_token_matches_challenge(SPAN_NONE, challenge));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_type_is_accepted_only_as_itself),
        cmocka_unit_test(any_changed_or_missing_byte_is_refused),
        cmocka_unit_test(keys_must_be_known_and_of_one_issuer),
        cmocka_unit_test(pkce_example_of_rfc_7636),
    };
    keys[SIGNING] = jwt_key_generate(JWT_KEY_SIGNING, SPAN("ours"));
    keys[ENCRYPTION] = jwt_key_generate(JWT_KEY_ENCRYPTION, SPAN("ours"));
    keys[OTHER_ISSUER] = jwt_key_generate(JWT_KEY_ENCRYPTION, SPAN("theirs"));
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);
    for (size_t i = 0; i < KEYS; i++)
        jwt_key_free(keys[i]);
    arena_done(&arena);
    return failed;
}
