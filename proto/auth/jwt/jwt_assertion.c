/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/auth/jwt/jwt_assertion.h"

#include <cjose/cjose.h>
#include <limits.h>
#include <openssl/ecdsa.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <stdlib.h>

#include "base/util/cleanup.h"

enum {
    ASSERTION_SIGNATURE_MAX = 1024,
    ASSERTION_COORDINATE_SIZE = 32,
    ASSERTION_RSA_MIN = 2048
};

static void assertion_free_key(EVP_PKEY **key)
{
    EVP_PKEY_free(*key);
    ERR_clear_error();
}

static EVP_PKEY *assertion_read_key(struct span pem)
{
    char no_password[] = "";
    BIO *in = pem.size && pem.size < INT_MAX ? BIO_new_mem_buf(pem.ptr, (int)pem.size) : NULL;
    EVP_PKEY *key = in ? PEM_read_bio_PrivateKey(in, NULL, NULL, no_password) : NULL;

    BIO_free(in);
    return key;
}

static const char *assertion_algorithm_of(const EVP_PKEY *key)
{
    char curve[32] = "";

    if (key && EVP_PKEY_is_a(key, "RSA"))
        return EVP_PKEY_get_bits(key) >= ASSERTION_RSA_MIN &&
                       EVP_PKEY_get_size(key) <= ASSERTION_SIGNATURE_MAX
                   ? "RS256"
                   : NULL;
    return key && EVP_PKEY_get_group_name(key, curve, sizeof(curve), NULL) == 1 &&
                   strcmp(curve, "prime256v1") == 0
               ? "ES256"
               : NULL;
}

const char *jwt_assertion_algorithm(struct span pem)
{
    CLEANUP(assertion_free_key) EVP_PKEY *key = assertion_read_key(pem);
    return assertion_algorithm_of(key);
}

static void assertion_add_bytes(struct strbuf *out, const void *bytes, size_t size)
{
    char *text = NULL;
    size_t text_size = 0;

    if (!cjose_base64url_encode(bytes, size, &text, &text_size, NULL))
        abort(); /* out of memory */
    strbuf_add(out, span_of(text, text_size));
    cjose_get_dealloc()(text);
}

static void assertion_add_json(struct strbuf *out, const json_t *value)
{
    char *text = json_dumps(value, JSON_COMPACT);

    if (text)
        assertion_add_bytes(out, text, strlen(text));
    free(text);
}

/* Converts a DER signature to R concatenated with S (RFC 7518, 3.4). Returns the size, or 0. */
static size_t assertion_flatten(unsigned char *signature, size_t size)
{
    const unsigned char *der = signature;
    ECDSA_SIG *parts = d2i_ECDSA_SIG(NULL, &der, (long)size);
    const bool is_done =
        parts &&
        BN_bn2binpad(ECDSA_SIG_get0_r(parts), signature, ASSERTION_COORDINATE_SIZE) > 0 &&
        BN_bn2binpad(ECDSA_SIG_get0_s(parts), signature + ASSERTION_COORDINATE_SIZE,
                     ASSERTION_COORDINATE_SIZE) > 0;

    ECDSA_SIG_free(parts);
    return is_done ? 2 * ASSERTION_COORDINATE_SIZE : 0;
}

bool jwt_assertion_sign(struct span pem, const char *key_id, const json_t *claims,
                        struct strbuf *out)
{
    CLEANUP(assertion_free_key) EVP_PKEY *key = assertion_read_key(pem);
    CLEANUP(strbuf_done) struct strbuf text = {0};
    const char *algorithm = assertion_algorithm_of(key);
    unsigned char signature[ASSERTION_SIGNATURE_MAX];
    size_t size = sizeof(signature);

    if (!algorithm || !claims)
        return false;
    json_t *header = json_pack("{s:s,s:s,s:s*}", "alg", algorithm, "typ", "JWT", "kid",
                               key_id[0] ? key_id : NULL);
    assertion_add_json(&text, header);
    json_decref(header);
    strbuf_add_byte(&text, '.');
    assertion_add_json(&text, claims);
    EVP_MD_CTX *signer = EVP_MD_CTX_new();
    if (!signer || EVP_DigestSignInit(signer, NULL, EVP_sha256(), NULL, key) != 1 ||
        EVP_DigestSign(signer, signature, &size, (const unsigned char *)text.data, text.size) !=
            1)
        size = 0;
    EVP_MD_CTX_free(signer);
    if (size && algorithm[0] == 'E')
        size = assertion_flatten(signature, size);
    if (size == 0)
        return false;
    strbuf_add(out, strbuf_span(&text));
    strbuf_add_byte(out, '.');
    assertion_add_bytes(out, signature, size);
    return true;
}
