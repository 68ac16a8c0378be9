/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "proto/auth/jwt/jwt_key.h"

/* The example key of RFC 7638, 3.1, and its thumbprint. */
#define RFC_KEY                                                                                \
    "\"kty\":\"RSA\",\"e\":\"AQAB\",\"n\":\"0vx7agoebGcQSuuPiLJXZptN9nndrQmbXEps2aiAFbWhM78L"  \
    "hWx4cbbfAAtVT86zwu1RK7aPFFxuhDR1L6tSoc_BJECPebWKRXjBZCiFV4n3oknjhMstn64tZ_2W-5JsGY4Hc5n"  \
    "9yBXArwl93lqt7_RN5w6Cf0h4QyQ5v-65YGjQR0_FDW2QvzqY368QQMicAtaSqzs8KJZgnYb9c7d0zgdAZHzu6q"  \
    "MQvRL5hajrn1n91CbOpbISD08qNLyrdkt-bFTWhAI4vMQFh6WeZu0fM4lFd2NcRwr3XPksINHaQ-G_xBniIqbw0"  \
    "Ls1jF44-csFCur-kEgU8awapJzKnqDKgw\""
#define RFC_HASH "3736cbb1787cb8309c77ee8c3705c5e16ffb9e859715901f1e4c59b11182f57b"
#define RFC_JWK  "{" RFC_KEY ",\"kid\":\"a:" RFC_HASH "\"}"

static void id_must_be_the_thumbprint(void **state)
{
    static const char *const refused[] = {
        "",
        "[]",
        "{" RFC_KEY "}",
        "{" RFC_KEY ",\"kid\":\"a:00\"}",
        "{" RFC_KEY ",\"kid\":\":" RFC_HASH "\"}",
        "{" RFC_KEY ",\"kid\":\"a b:" RFC_HASH "\"}",
        "{\"kty\":\"RSA\",\"e\":\"AQAB\",\"n\":\"AQAB\",\"kid\":\"a:b\"}",
        "{\"kty\":\"oct\",\"k\":\"AAAA\",\"kid\":\"a:b\"}",
        "{\"kty\":\"RSA\",\"e\":\"AQAB\",\"n\":\"AQABA=BAQAB\",\"kid\":\"a:b\"}",
        "{\"kty\":\"EC\",\"kid\":\"a:b\"}",
    };
    (void)state;
    struct jwt_key *key = jwt_key_parse(SPAN(RFC_JWK));
    assert_non_null(key);
    assert_int_equal(key->use, JWT_KEY_SIGNING);
    jwt_key_free(key);
    for (size_t i = 0; i < COUNT_OF(refused); i++)
        if (jwt_key_parse(span_text(refused[i])))
            fail_msg("accepted: %s", refused[i]);
}

static void private_part_is_written_only_on_request(void **state)
{
    (void)state;
    struct jwt_key *key = jwt_key_generate(JWT_KEY_SIGNING, SPAN("cluster-1"));
    for (int is_private = 0; is_private <= 1; is_private++) {
        CLEANUP(strbuf_done) struct strbuf text = {0};
        jwt_key_write(key, is_private, &text);
        assert_int_equal(strstr(text.data, "\"d\":") != NULL, is_private);
        assert_int_equal(strstr(text.data, "\"p\":") != NULL, is_private);
        struct jwt_key *copy = jwt_key_parse(strbuf_span(&text));
        assert_string_equal(copy->id, key->id);
        jwt_key_free(copy);
    }
    assert_true(span_is(jwt_key_issuer(span_text(key->id)), "cluster-1"));
    jwt_key_free(key);
    assert_null(jwt_key_generate(JWT_KEY_ENCRYPTION, SPAN("a:b")));
}

static void set_is_read_whole_or_not_at_all(void **state)
{
    struct jwt_key *keys[2];
    (void)state;
    assert_int_equal(jwt_key_set_parse(SPAN("{\"keys\":[]}"), keys, 2), 0);
    assert_int_equal(jwt_key_set_parse(SPAN("{}"), keys, 2), ERR_INVALID);
    assert_int_equal(jwt_key_set_parse(SPAN("{\"keys\":[1,2,3]}"), keys, 2), ERR_TOO_BIG);
    assert_int_equal(jwt_key_set_parse(SPAN("{\"keys\":[" RFC_JWK ",7]}"), keys, 2),
                     ERR_INVALID);
    assert_int_equal(jwt_key_set_parse(SPAN("{\"keys\":[" RFC_JWK "]}"), keys, 2), 1);
    jwt_key_free(keys[0]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(id_must_be_the_thumbprint),
        cmocka_unit_test(private_part_is_written_only_on_request),
        cmocka_unit_test(set_is_read_whole_or_not_at_all),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
