/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/pki/join_token.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <stdlib.h>

#include "base/util/err.h"
#include "replication/log/crc32c.h"

enum {
    JOIN_TOKEN_BODY_SIZE = JOIN_TOKEN_FINGERPRINT_SIZE + JOIN_TOKEN_SECRET_SIZE,
    JOIN_TOKEN_BYTES = JOIN_TOKEN_BODY_SIZE + sizeof(uint32_t),
    JOIN_TOKEN_HEAD_SIZE = 3, /* "pj1" */
    JOIN_TOKEN_DIGITS = JOIN_TOKEN_TEXT_SIZE - JOIN_TOKEN_HEAD_SIZE,
    JOIN_TOKEN_DIGIT_BITS = 5,
};
static_assert(JOIN_TOKEN_DIGITS == (JOIN_TOKEN_BYTES * 8 + 4) / JOIN_TOKEN_DIGIT_BITS,
              "the digits hold the bytes");

static const char join_token_alphabet[] = "0123456789abcdefghjkmnpqrstvwxyz";

void join_token_done(struct join_token *token)
{
    OPENSSL_cleanse(token, sizeof(*token));
}

void join_token_hash(const uint8_t secret[JOIN_TOKEN_SECRET_SIZE],
                     uint8_t ret_hash[JOIN_TOKEN_HASH_SIZE])
{
    /* A random secret needs neither a salt nor a slow hash. */
    if (EVP_Digest(secret, JOIN_TOKEN_SECRET_SIZE, ret_hash, NULL, EVP_sha256(), NULL) != 1)
        abort(); /* out of memory */
}

static uint32_t join_token_sum(const uint8_t body[JOIN_TOKEN_BODY_SIZE])
{
    return crc32c_add(0, span_of(body, JOIN_TOKEN_BODY_SIZE));
}

void join_token_format(const struct join_token *token, struct strbuf *out)
{
    uint8_t bytes[JOIN_TOKEN_BYTES];
    unsigned held = 0, bits = 0; /* bits not yet encoded */

    memcpy(bytes, token->fingerprint, JOIN_TOKEN_FINGERPRINT_SIZE);
    memcpy(&bytes[JOIN_TOKEN_FINGERPRINT_SIZE], token->secret, JOIN_TOKEN_SECRET_SIZE);
    const uint32_t sum = join_token_sum(bytes);
    for (int i = 0; i < 4; i++)
        bytes[JOIN_TOKEN_BODY_SIZE + i] = (uint8_t)(sum >> (24 - 8 * i));

    (void)strbuf_reserve(out, JOIN_TOKEN_TEXT_SIZE); /* a realloc would leak a copy */
    strbuf_add_text(out, "pj1");
    for (size_t i = 0; i < sizeof(bytes); i++) {
        held = held << 8 | bytes[i];
        for (bits += 8; bits >= JOIN_TOKEN_DIGIT_BITS; bits -= JOIN_TOKEN_DIGIT_BITS)
            strbuf_add_byte(out,
                            join_token_alphabet[held >> (bits - JOIN_TOKEN_DIGIT_BITS) & 0x1f]);
    }
    strbuf_add_byte(out, join_token_alphabet[held << (JOIN_TOKEN_DIGIT_BITS - bits) & 0x1f]);
    OPENSSL_cleanse(bytes, sizeof(bytes));
}

/* ---- Parsing ---------------------------------------------------------------------------- */

static char join_token_lower(char c)
{
    if (c >= 'A' && c <= 'Z')
        return (char)(c - 'A' + 'a');
    return c;
}

/* 0 to 31, or -1. */
static int join_token_digit(char c)
{
    c = join_token_lower(c);
    if (c == 'o')
        c = '0';
    if (c == 'i' || c == 'l')
        c = '1';
    const char *found = c ? strchr(join_token_alphabet, c) : NULL;
    return found ? (int)(found - join_token_alphabet) : -1;
}

static bool join_token_is_space(char c)
{
    return c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

static struct span join_token_trimmed(struct span text)
{
    while (text.size > 0 && join_token_is_space(text.ptr[0]))
        text = span_from(text, 1);
    while (text.size > 0 && join_token_is_space(text.ptr[text.size - 1]))
        text = span_first(text, text.size - 1);
    return text;
}

static int join_token_refuse(struct strbuf *why, const char *text)
{
    strbuf_add_text(why, text);
    return ERR_INVALID;
}

static int join_token_check_head(struct span text, struct strbuf *why)
{
    if (text.size == 0)
        return join_token_refuse(why, "the token is empty");
    if (text.size < JOIN_TOKEN_HEAD_SIZE || join_token_lower(text.ptr[0]) != 'p' ||
        join_token_lower(text.ptr[1]) != 'j')
        return join_token_refuse(why, "not a join token: a token starts with pj1");
    if (text.ptr[2] != '1')
        return join_token_refuse(why, "the token is from another version of presenced");
    return 0;
}

/* Decodes the digits, and checks that the padding bits at the end are zero. */
static int join_token_decode(struct span digits, uint8_t ret_bytes[JOIN_TOKEN_BYTES],
                             struct strbuf *why)
{
    unsigned held = 0, bits = 0;
    size_t count = 0;

    for (size_t i = 0; i < digits.size; i++) {
        const int digit = join_token_digit(digits.ptr[i]);
        if (digit < 0) {
            strbuf_printf(why, "character %zu of the token is invalid",
                          JOIN_TOKEN_HEAD_SIZE + i + 1);
            return ERR_INVALID;
        }
        held = held << JOIN_TOKEN_DIGIT_BITS | (unsigned)digit;
        bits += JOIN_TOKEN_DIGIT_BITS;
        if (bits >= 8 && count < JOIN_TOKEN_BYTES) {
            bits -= 8;
            ret_bytes[count++] = (uint8_t)(held >> bits);
        }
    }
    return held & ((1U << bits) - 1)
               ? join_token_refuse(why, "the end of the token is mistyped")
               : 0;
}

int join_token_parse(struct span text, struct join_token *ret_token, struct strbuf *why)
{
    uint8_t bytes[JOIN_TOKEN_BYTES] = {0};

    text = join_token_trimmed(text);
    int rc = join_token_check_head(text, why);
    if (rc < 0)
        return rc;
    if (text.size != JOIN_TOKEN_TEXT_SIZE) {
        strbuf_printf(why, "the token has %zu characters instead of %d: copy all of it",
                      text.size, JOIN_TOKEN_TEXT_SIZE);
        return ERR_INVALID;
    }
    rc = join_token_decode(span_from(text, JOIN_TOKEN_HEAD_SIZE), bytes, why);
    if (rc == 0) {
        uint32_t sum = 0;
        for (size_t i = JOIN_TOKEN_BODY_SIZE; i < JOIN_TOKEN_BYTES; i++)
            sum = sum << 8 | bytes[i];
        if (sum != join_token_sum(bytes))
            rc = join_token_refuse(why, "the token is mistyped: its checksum is wrong");
    }
    if (rc == 0) {
        memcpy(ret_token->fingerprint, bytes, JOIN_TOKEN_FINGERPRINT_SIZE);
        memcpy(ret_token->secret, &bytes[JOIN_TOKEN_FINGERPRINT_SIZE], JOIN_TOKEN_SECRET_SIZE);
    }
    OPENSSL_cleanse(bytes, sizeof(bytes));
    return rc;
}
