/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <openssl/evp.h>
#include <openssl/pem.h>

#include "base/util/cleanup.h"
#include "cluster/pki/pem.h"

static void key_becomes_text_and_back(void **state)
{
    (void)state;
    CLEANUP(pem_release_key) EVP_PKEY *key = EVP_EC_gen("P-256");
    CLEANUP(strbuf_wipe) struct strbuf text = {0};
    strbuf_add_text(&text, "before\n");
    pem_write_key(key, &text);
    assert_true(span_has_prefix(strbuf_span(&text), SPAN("before\n-----BEGIN PRIVATE KEY")));
    CLEANUP(pem_release_key) EVP_PKEY *again = pem_read_key(strbuf_span(&text));
    assert_non_null(again);
    assert_int_equal(EVP_PKEY_eq(key, again), 1);
    assert_null(pem_read_key(span_first(strbuf_span(&text), text.size - 30)));
    assert_null(pem_read_certificate(strbuf_span(&text)));
    assert_null(pem_read_request(strbuf_span(&text)));
}

static void empty_or_truncated_pem_is_refused(void **state)
{
    (void)state;
    assert_null(pem_read_key(SPAN("")));
    assert_null(pem_read_key(SPAN_NONE));
    assert_null(pem_read_certificate(SPAN("-----BEGIN CERTIFICATE-----\n")));
}

/* OpenSSL must not prompt for the password. */
static void encrypted_key_is_refused(void **state)
{
    (void)state;
    CLEANUP(pem_release_key) EVP_PKEY *key = EVP_EC_gen("P-256");
    BIO *bio = BIO_new(BIO_s_mem());
    char *text = NULL;
    assert_int_equal(PEM_write_bio_PrivateKey(bio, key, EVP_aes_128_cbc(),
                                              (const unsigned char *)"secret", 6, NULL, NULL),
                     1);
    const long size = BIO_get_mem_data(bio, &text);
    assert_null(pem_read_key(span_of(text, (size_t)size)));
    BIO_free(bio);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(key_becomes_text_and_back),
        cmocka_unit_test(empty_or_truncated_pem_is_refused),
        cmocka_unit_test(encrypted_key_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
