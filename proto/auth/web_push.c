/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/auth/web_push.h"

#include <cjose/cjose.h>
#include <openssl/core_names.h>
#include <openssl/err.h>
#include <openssl/kdf.h>
#include <openssl/pem.h>

#include "base/sys/entropy.h"
#include "base/util/cleanup.h"
#include "base/util/macros.h"
#include "proto/auth/jwt/jwt_key.h"

enum {
    WEB_PUSH_POINT_SIZE = 65,
    WEB_PUSH_SECRET_SIZE = 32,
    WEB_PUSH_BLOCK_SIZE = 16, /* of the authentication secret, salt, content key and tag */
    WEB_PUSH_NONCE_SIZE = 12,
    WEB_PUSH_RECORD_SIZE = 4096,
};

/* The inputs of the key derivation. The first three members are `key_info` (RFC 8291, 3.4). */
struct web_push_inputs {
    char label[sizeof("WebPush: info")];
    uint8_t browser[WEB_PUSH_POINT_SIZE], server[WEB_PUSH_POINT_SIZE];
    uint8_t auth[WEB_PUSH_BLOCK_SIZE], salt[WEB_PUSH_BLOCK_SIZE];
};

#define WEB_PUSH_BYTES(array) span_of(array, sizeof(array)) /* with a literal's NUL */

static void web_push_free_key(EVP_PKEY **key)
{
    EVP_PKEY_free(*key);
    ERR_clear_error();
}

static void web_push_free_context(EVP_PKEY_CTX **context)
{
    EVP_PKEY_CTX_free(*context);
}

static bool web_push_decode(struct span text, uint8_t *out, size_t wanted)
{
    uint8_t *bytes = NULL;
    size_t size = 0;

    if (text.size != (4 * wanted + 2) / 3 || !jwt_key_is_base64url(text) ||
        !cjose_base64url_decode(text.ptr, text.size, &bytes, &size, NULL))
        return false;
    memcpy(out, bytes, MIN(size, wanted));
    cjose_get_dealloc()(bytes);
    return true;
}

/* Returns the browser's key, or NULL. OpenSSL checks that the point is on the curve. */
static EVP_PKEY *web_push_read_keys(struct span keys, struct web_push_inputs *in)
{
    CLEANUP(web_push_free_context)
    EVP_PKEY_CTX *context = EVP_PKEY_CTX_new_from_name(NULL, "EC", NULL);
    const size_t blank = span_index(keys, ' ');
    char curve[] = "P-256";
    OSSL_PARAM parameters[] = {
        OSSL_PARAM_utf8_string(OSSL_PKEY_PARAM_GROUP_NAME, curve, sizeof(curve) - 1),
        OSSL_PARAM_octet_string(OSSL_PKEY_PARAM_PUB_KEY, in->browser, sizeof(in->browser)),
        OSSL_PARAM_END};
    EVP_PKEY *key = NULL;

    if (web_push_decode(span_first(keys, blank), in->browser, sizeof(in->browser)) &&
        web_push_decode(span_from(keys, blank + 1), in->auth, sizeof(in->auth)) &&
        EVP_PKEY_fromdata_init(context) == 1)
        (void)EVP_PKEY_fromdata(context, &key, EVP_PKEY_PUBLIC_KEY, parameters);
    return key;
}

bool web_push_are_keys(struct span keys)
{
    struct web_push_inputs in = {0};
    CLEANUP(web_push_free_key) EVP_PKEY *key = web_push_read_keys(keys, &in);
    return key != NULL;
}

static bool web_push_point(const EVP_PKEY *key, uint8_t out[WEB_PUSH_POINT_SIZE])
{
    size_t size = 0;
    return key &&
           EVP_PKEY_get_octet_string_param(key, OSSL_PKEY_PARAM_ENCODED_PUBLIC_KEY, out,
                                           WEB_PUSH_POINT_SIZE, &size) == 1 &&
           size == WEB_PUSH_POINT_SIZE;
}

static bool web_push_hkdf(const uint8_t salt[WEB_PUSH_BLOCK_SIZE],
                          const uint8_t secret[WEB_PUSH_SECRET_SIZE], struct span info,
                          uint8_t *out, size_t size)
{
    CLEANUP(web_push_free_context) EVP_PKEY_CTX *c = EVP_PKEY_CTX_new_id(EVP_PKEY_HKDF, NULL);
    return EVP_PKEY_derive_init(c) == 1 && EVP_PKEY_CTX_set_hkdf_md(c, EVP_sha256()) == 1 &&
           EVP_PKEY_CTX_set1_hkdf_salt(c, salt, WEB_PUSH_BLOCK_SIZE) == 1 &&
           EVP_PKEY_CTX_set1_hkdf_key(c, secret, WEB_PUSH_SECRET_SIZE) == 1 &&
           EVP_PKEY_CTX_add1_hkdf_info(c, (const uint8_t *)info.ptr, (int)info.size) == 1 &&
           EVP_PKEY_derive(c, out, &size) == 1;
}

/* Fills in the inputs, and gives the cipher its content key and nonce. */
static bool web_push_start(EVP_CIPHER_CTX *cipher, struct span keys, struct web_push_inputs *in)
{
    CLEANUP(web_push_free_key) EVP_PKEY *browser = web_push_read_keys(keys, in);
    CLEANUP(web_push_free_key) EVP_PKEY *server = EVP_EC_gen("P-256");
    CLEANUP(web_push_free_context) EVP_PKEY_CTX *ecdh = EVP_PKEY_CTX_new(server, NULL);
    struct {
        uint8_t shared[WEB_PUSH_SECRET_SIZE], material[WEB_PUSH_SECRET_SIZE];
        uint8_t key[WEB_PUSH_BLOCK_SIZE], nonce[WEB_PUSH_NONCE_SIZE];
    } s;
    size_t size = sizeof(s.shared);

    entropy_fill(in->salt, sizeof(in->salt));
    const bool is_started =
        browser && web_push_point(server, in->server) && EVP_PKEY_derive_init(ecdh) == 1 &&
        EVP_PKEY_derive_set_peer(ecdh, browser) == 1 &&
        EVP_PKEY_derive(ecdh, s.shared, &size) == 1 &&
        web_push_hkdf(in->auth, s.shared, span_of(in, offsetof(struct web_push_inputs, auth)),
                      s.material, sizeof(s.material)) &&
        web_push_hkdf(in->salt, s.material, WEB_PUSH_BYTES("Content-Encoding: aes128gcm"),
                      s.key, sizeof(s.key)) &&
        web_push_hkdf(in->salt, s.material, WEB_PUSH_BYTES("Content-Encoding: nonce"), s.nonce,
                      sizeof(s.nonce)) &&
        EVP_EncryptInit_ex(cipher, EVP_aes_128_gcm(), NULL, s.key, s.nonce) == 1;
    OPENSSL_cleanse(&s, sizeof(s));
    return is_started;
}

bool web_push_encrypt(struct span keys, struct span plain, struct strbuf *out)
{
    static const uint8_t last_record = 2; /* the delimiter of RFC 8188, 2 */
    struct web_push_inputs in = {.label = "WebPush: info"};
    EVP_CIPHER_CTX *cipher = EVP_CIPHER_CTX_new();
    uint8_t record[WEB_PUSH_RECORD_SIZE], tag[WEB_PUSH_BLOCK_SIZE];
    int size = 0;
    const bool is_encrypted =
        cipher && plain.size <= WEB_PUSH_PLAIN_MAX && web_push_start(cipher, keys, &in) &&
        EVP_EncryptUpdate(cipher, record, &size, (const uint8_t *)plain.ptr, (int)plain.size) &&
        EVP_EncryptUpdate(cipher, record + plain.size, &size, &last_record, 1) &&
        EVP_EncryptFinal_ex(cipher, tag, &size) &&
        EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_GCM_GET_TAG, sizeof(tag), tag) == 1;

    EVP_CIPHER_CTX_free(cipher);
    if (!is_encrypted)
        return false;
    strbuf_add(out, WEB_PUSH_BYTES(in.salt));
    strbuf_add_u32be(out, WEB_PUSH_RECORD_SIZE);
    strbuf_add_byte(out, WEB_PUSH_POINT_SIZE);
    strbuf_add(out, WEB_PUSH_BYTES(in.server));
    strbuf_add(out, span_of(record, plain.size + 1));
    strbuf_add(out, WEB_PUSH_BYTES(tag));
    return true;
}

bool web_push_public_key(const char *pem, struct strbuf *out)
{
    char no_password[] = "", *text = NULL;
    BIO *in = BIO_new_mem_buf(pem, -1);
    CLEANUP(web_push_free_key)
    EVP_PKEY *key = in ? PEM_read_bio_PrivateKey(in, NULL, NULL, no_password) : NULL;
    uint8_t point[WEB_PUSH_POINT_SIZE];
    size_t size = 0;

    BIO_free(in);
    if (!web_push_point(key, point) ||
        !cjose_base64url_encode(point, sizeof(point), &text, &size, NULL))
        return false;
    strbuf_add(out, span_of(text, size));
    cjose_get_dealloc()(text);
    return true;
}
