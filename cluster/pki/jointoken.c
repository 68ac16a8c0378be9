/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/pki/jointoken.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <stdbool.h>
#include <stdlib.h>

#include "base/util/err.h"
#include "replication/log/crc32c.h"

enum {
    JOINTOKEN_BODY_SIZE = JOINTOKEN_FINGERPRINT_SIZE + JOINTOKEN_SECRET_SIZE,
    JOINTOKEN_BYTES = JOINTOKEN_BODY_SIZE + sizeof(uint32_t),
    JOINTOKEN_HEAD_SIZE = 3, /* "pj1" */
    JOINTOKEN_DIGITS = JOINTOKEN_TEXT_SIZE - JOINTOKEN_HEAD_SIZE,
    JOINTOKEN_DIGIT_BITS = 5,
};
_Static_assert(JOINTOKEN_DIGITS == (JOINTOKEN_BYTES * 8 + 4) / JOINTOKEN_DIGIT_BITS,
               "the digits hold the bytes");

static const char jointoken_alphabet[] = "0123456789abcdefghjkmnpqrstvwxyz";

void jointoken_done(struct jointoken *token)
{
    OPENSSL_cleanse(token, sizeof(*token));
}

void jointoken_hash(const uint8_t secret[JOINTOKEN_SECRET_SIZE],
                    uint8_t ret_hash[JOINTOKEN_HASH_SIZE])
{
    /* A random secret needs neither a salt nor a slow hash. */
    if (EVP_Digest(secret, JOINTOKEN_SECRET_SIZE, ret_hash, NULL, EVP_sha256(), NULL) != 1)
        abort(); /* out of memory */
}

static uint32_t jointoken_sum(const uint8_t body[JOINTOKEN_BODY_SIZE])
{
    return crc32c_add(0, span_of(body, JOINTOKEN_BODY_SIZE));
}

void jointoken_format(const struct jointoken *token, struct strbuf *out)
{
    uint8_t bytes[JOINTOKEN_BYTES];
    unsigned held = 0, bits = 0; /* bits not yet encoded */

    memcpy(bytes, token->fingerprint, JOINTOKEN_FINGERPRINT_SIZE);
    memcpy(&bytes[JOINTOKEN_FINGERPRINT_SIZE], token->secret, JOINTOKEN_SECRET_SIZE);
    const uint32_t sum = jointoken_sum(bytes);
    for (int i = 0; i < 4; i++)
        bytes[JOINTOKEN_BODY_SIZE + i] = (uint8_t)(sum >> (24 - 8 * i));

    (void)strbuf_reserve(out, JOINTOKEN_TEXT_SIZE); /* a realloc would leak a copy */
    strbuf_add_text(out, "pj1");
    for (size_t i = 0; i < sizeof(bytes); i++) {
        held = held << 8 | bytes[i];
        for (bits += 8; bits >= JOINTOKEN_DIGIT_BITS; bits -= JOINTOKEN_DIGIT_BITS)
            strbuf_add_byte(out,
                            jointoken_alphabet[held >> (bits - JOINTOKEN_DIGIT_BITS) & 0x1f]);
    }
    strbuf_add_byte(out, jointoken_alphabet[held << (JOINTOKEN_DIGIT_BITS - bits) & 0x1f]);
    OPENSSL_cleanse(bytes, sizeof(bytes));
}

/* ---- Parsing ---------------------------------------------------------------------------- */

static char jointoken_lower(char c)
{
    if (c >= 'A' && c <= 'Z')
        return (char)(c - 'A' + 'a');
    return c;
}

/* 0 to 31, or -1. */
static int jointoken_digit(char c)
{
    c = jointoken_lower(c);
    if (c == 'o')
        c = '0';
    if (c == 'i' || c == 'l')
        c = '1';
    const char *found = c ? strchr(jointoken_alphabet, c) : NULL;
    return found ? (int)(found - jointoken_alphabet) : -1;
}

static bool jointoken_is_space(char c)
{
    return c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

static struct span jointoken_trimmed(struct span text)
{
    while (text.size > 0 && jointoken_is_space(text.ptr[0]))
        text = span_from(text, 1);
    while (text.size > 0 && jointoken_is_space(text.ptr[text.size - 1]))
        text = span_first(text, text.size - 1);
    return text;
}

static int jointoken_refuse(struct strbuf *why, const char *text)
{
    strbuf_add_text(why, text);
    return ERR_INVALID;
}

static int jointoken_check_head(struct span text, struct strbuf *why)
{
    if (text.size == 0)
        return jointoken_refuse(why, "the token is empty");
    if (text.size < JOINTOKEN_HEAD_SIZE || jointoken_lower(text.ptr[0]) != 'p' ||
        jointoken_lower(text.ptr[1]) != 'j')
        return jointoken_refuse(why, "not a join token: a token starts with pj1");
    if (text.ptr[2] != '1')
        return jointoken_refuse(why, "the token is from another version of presenced");
    return 0;
}

/* Decodes the digits, and checks that the padding bits at the end are zero. */
static int jointoken_decode(struct span digits, uint8_t ret_bytes[JOINTOKEN_BYTES],
                            struct strbuf *why)
{
    unsigned held = 0, bits = 0;
    size_t count = 0;

    for (size_t i = 0; i < digits.size; i++) {
        const int digit = jointoken_digit(digits.ptr[i]);
        if (digit < 0) {
            strbuf_printf(why, "character %zu of the token is invalid",
                          JOINTOKEN_HEAD_SIZE + i + 1);
            return ERR_INVALID;
        }
        held = held << JOINTOKEN_DIGIT_BITS | (unsigned)digit;
        bits += JOINTOKEN_DIGIT_BITS;
        if (bits >= 8 && count < JOINTOKEN_BYTES) {
            bits -= 8;
            ret_bytes[count++] = (uint8_t)(held >> bits);
        }
    }
    return held & ((1U << bits) - 1) ? jointoken_refuse(why, "the end of the token is mistyped")
                                     : 0;
}

int jointoken_parse(struct span text, struct jointoken *ret_token, struct strbuf *why)
{
    uint8_t bytes[JOINTOKEN_BYTES] = {0};

    text = jointoken_trimmed(text);
    int rc = jointoken_check_head(text, why);
    if (rc < 0)
        return rc;
    if (text.size != JOINTOKEN_TEXT_SIZE) {
        strbuf_printf(why, "the token has %zu characters instead of %d: copy all of it",
                      text.size, JOINTOKEN_TEXT_SIZE);
        return ERR_INVALID;
    }
    rc = jointoken_decode(span_from(text, JOINTOKEN_HEAD_SIZE), bytes, why);
    if (rc == 0) {
        uint32_t sum = 0;
        for (size_t i = JOINTOKEN_BODY_SIZE; i < JOINTOKEN_BYTES; i++)
            sum = sum << 8 | bytes[i];
        if (sum != jointoken_sum(bytes))
            rc = jointoken_refuse(why, "the token is mistyped: its checksum is wrong");
    }
    if (rc == 0) {
        memcpy(ret_token->fingerprint, bytes, JOINTOKEN_FINGERPRINT_SIZE);
        memcpy(ret_token->secret, &bytes[JOINTOKEN_FINGERPRINT_SIZE], JOINTOKEN_SECRET_SIZE);
    }
    OPENSSL_cleanse(bytes, sizeof(bytes));
    return rc;
}
