/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/auth/hashed_token.h"

#include <openssl/crypto.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>

#include "base/util/base64.h"
#include "base/util/err.h"

static const struct {
    const char *name;
    enum channel_binding_type binding;
} hashed_tokens[HASHED_TOKEN_KINDS + 1] = {
    [HASHED_TOKEN_UNBOUND] = {"HT-SHA-256-NONE", CHANNEL_BINDING_NONE},
    [HASHED_TOKEN_EXPORTER] = {"HT-SHA-256-EXPR", CHANNEL_BINDING_TLS_EXPORTER},
    [HASHED_TOKEN_END_POINT] = {"HT-SHA-256-ENDP", CHANNEL_BINDING_TLS_SERVER_END_POINT},
};

const char *hashed_token_name(enum hashed_token_kind kind)
{
    return hashed_tokens[kind].name;
}

enum hashed_token_kind hashed_token_find(struct span name)
{
    for (int kind = HASHED_TOKEN_UNBOUND; kind <= HASHED_TOKEN_KINDS; kind++)
        if (span_is(name, hashed_tokens[kind].name))
            return (enum hashed_token_kind)kind;
    return 0;
}

enum channel_binding_type hashed_token_binding(enum hashed_token_kind kind)
{
    return hashed_tokens[kind].binding;
}

void hashed_token_make(const uint8_t random[HASHED_TOKEN_RANDOM_SIZE],
                       char ret_text[HASHED_TOKEN_TEXT_SIZE],
                       uint8_t ret_key[HASHED_TOKEN_KEY_SIZE])
{
    struct strbuf text = {0};
    base64_encode(&text, span_of(random, HASHED_TOKEN_RANDOM_SIZE));
    memcpy(ret_text, text.data, HASHED_TOKEN_TEXT_SIZE);
    (void)SHA256((const unsigned char *)text.data, text.size, ret_key);
    strbuf_wipe(&text);
}

int hashed_token_parse(struct span message, struct span *ret_user, struct span *ret_proof)
{
    const size_t end = span_index(message, '\0');
    if (end == 0 || message.size != end + 1 + HASHED_TOKEN_KEY_SIZE)
        return ERR_INVALID;
    *ret_user = span_first(message, end);
    *ret_proof = span_from(message, end + 1);
    return 0;
}

static void hashed_token_hmac(const uint8_t key[HASHED_TOKEN_KEY_SIZE], const char *who,
                              struct span binding, uint8_t ret_hash[HASHED_TOKEN_KEY_SIZE])
{
    struct strbuf text = {0};
    strbuf_add_text(&text, who);
    strbuf_add(&text, binding);
    HMAC(EVP_sha256(), key, HASHED_TOKEN_KEY_SIZE, (const unsigned char *)text.data, text.size,
         ret_hash, NULL);
    strbuf_done(&text);
}

bool hashed_token_matches(const uint8_t key[HASHED_TOKEN_KEY_SIZE], struct span binding,
                          const uint8_t proof[HASHED_TOKEN_KEY_SIZE])
{
    uint8_t wanted[HASHED_TOKEN_KEY_SIZE];
    hashed_token_hmac(key, "Initiator", binding, wanted);
    return CRYPTO_memcmp(wanted, proof, sizeof(wanted)) == 0;
}

void hashed_token_answer(const uint8_t key[HASHED_TOKEN_KEY_SIZE], struct span binding,
                         uint8_t ret_answer[HASHED_TOKEN_KEY_SIZE])
{
    hashed_token_hmac(key, "Responder", binding, ret_answer);
}
