/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/auth/dialback_key.h"

#include <openssl/crypto.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>

#include "base/util/cleanup.h"
#include "base/util/hex.h"
#include "base/util/strbuf.h"

struct span dialback_key_make(const struct dialback_key_input *input,
                              char ret_key[DIALBACK_KEY_SIZE])
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    unsigned char hash[SHA256_DIGEST_LENGTH];
    char secret[DIALBACK_KEY_SIZE];

    (void)SHA256((const unsigned char *)input->secret.ptr, input->secret.size, hash);
    (void)hex_write(span_of(hash, sizeof(hash)), secret);
    strbuf_printf(&text, "%.*s %.*s %.*s", SPAN_ARG(input->receiving),
                  SPAN_ARG(input->originating), SPAN_ARG(input->stream_id));
    (void)HMAC(EVP_sha256(), secret, sizeof(secret), (const unsigned char *)text.data,
               text.size, hash, NULL);
    OPENSSL_cleanse(secret, sizeof(secret));
    return hex_write(span_of(hash, sizeof(hash)), ret_key);
}

bool dialback_key_matches(const struct dialback_key_input *input, struct span key)
{
    char expected[DIALBACK_KEY_SIZE];

    return key.size == DIALBACK_KEY_SIZE &&
           CRYPTO_memcmp(dialback_key_make(input, expected).ptr, key.ptr, key.size) == 0;
}
