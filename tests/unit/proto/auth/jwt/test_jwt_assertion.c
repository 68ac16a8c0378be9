/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <cjose/cjose.h>
#include <openssl/pem.h>

#include "base/util/cleanup.h"
#include "proto/auth/jwt/jwt_assertion.h"

static struct span pem_of(EVP_PKEY *key, struct strbuf *out)
{
    BIO *memory = BIO_new(BIO_s_mem());
    char *text = NULL;

    assert_int_equal(PEM_write_bio_PrivateKey(memory, key, NULL, NULL, 0, NULL, NULL), 1);
    const long size = BIO_get_mem_data(memory, &text);
    strbuf_clear(out);
    strbuf_add(out, span_of(text, (size_t)size));
    BIO_free(memory);
    EVP_PKEY_free(key);
    return strbuf_span(out);
}

static void only_p256_and_strong_rsa_keys_sign(void **state)
{
    CLEANUP(strbuf_done) struct strbuf pem = {0};
    (void)state;

    assert_string_equal(jwt_assertion_algorithm(pem_of(EVP_EC_gen("P-256"), &pem)), "ES256");
    assert_null(jwt_assertion_algorithm(pem_of(EVP_EC_gen("P-384"), &pem)));
    assert_null(jwt_assertion_algorithm(pem_of(EVP_RSA_gen(1024), &pem)));
    assert_null(jwt_assertion_algorithm(SPAN("")));
}

/* One signature in 128 has a coordinate with a leading zero byte. */
static void an_es256_signature_always_has_64_bytes(void **state)
{
    CLEANUP(strbuf_done) struct strbuf pem = {0}, jws = {0};
    json_t *claims = json_pack("{s:s}", "iss", "team");
    (void)state;

    (void)pem_of(EVP_EC_gen("P-256"), &pem);
    for (int i = 0; i < 256; i++) {
        strbuf_clear(&jws);
        assert_true(jwt_assertion_sign(strbuf_span(&pem), "key", claims, &jws));
        assert_int_equal(strlen(strrchr(jws.data, '.') + 1), 86);
    }
    cjose_jws_t *parsed = cjose_jws_import(jws.data, jws.size, NULL);
    assert_string_equal(cjose_header_get(cjose_jws_get_protected(parsed), "kid", NULL), "key");
    cjose_jws_release(parsed);
    json_decref(claims);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_p256_and_strong_rsa_keys_sign),
        cmocka_unit_test(an_es256_signature_always_has_64_bytes)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
