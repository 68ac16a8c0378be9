/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/auth/totp.h"

#include <openssl/crypto.h>
#include <openssl/hmac.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/util/cleanup.h"

enum {
    TOTP_MAC_SIZE = 20,
    TOTP_DIGITS = 6,
    TOTP_MODULUS = 1000000,
    TOTP_RECOVERY_SIZE = 10,  /* bytes: 80 bits */
    TOTP_RECOVERY_CHARS = 16, /* in base32 */
    TOTP_SECRET_CHARS = 32,
};

static const char totp_alphabet[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";

static void totp_mac(struct span secret, struct span data, uint8_t ret_mac[TOTP_MAC_SIZE])
{
    if (!HMAC(EVP_sha1(), secret.ptr, (int)secret.size, (const uint8_t *)data.ptr, data.size,
              ret_mac, NULL))
        abort(); /* out of memory */
}

/* RFC 4226, 5.3. */
static void totp_code(struct span secret, uint64_t step, char ret_code[TOTP_DIGITS + 1])
{
    CLEANUP(strbuf_done) struct strbuf counter = {0};
    uint8_t mac[TOTP_MAC_SIZE];
    uint32_t value = 0;

    strbuf_add_u64be(&counter, step);
    totp_mac(secret, strbuf_span(&counter), mac);
    for (unsigned i = 0; i < 4; i++)
        value = value << 8U | mac[(mac[TOTP_MAC_SIZE - 1] & 0xfU) + i];
    (void)snprintf(ret_code, TOTP_DIGITS + 1, "%06u", (value & 0x7fffffffU) % TOTP_MODULUS);
}

/* Both sizes in use are multiples of five bytes, so there is no padding. */
void totp_secret_format(struct span secret, struct strbuf *out)
{
    unsigned bits = 0, count = 0;

    for (size_t i = 0; i < secret.size; i++) {
        bits = (bits & 0xffU) << 8U | (uint8_t)secret.ptr[i];
        for (count += 8; count >= 5; count -= 5)
            strbuf_add_byte(out, totp_alphabet[bits >> (count - 5) & 0x1fU]);
    }
}

/* Appends the text in upper case and without separators, or nothing if it is too long. */
static void totp_normalize(struct span text, struct strbuf *out)
{
    for (size_t i = 0; text.size <= TOTP_INPUT_MAX && i < text.size; i++) {
        const char c = text.ptr[i];
        if (c != ' ' && c != '-' && c != '\t' && c != '\r' && c != '\n')
            strbuf_add_byte(out, (char)(c >= 'a' && c <= 'z' ? c - 'a' + 'A' : c));
    }
}

bool totp_secret_parse(struct span text, uint8_t ret_secret[TOTP_SECRET_SIZE])
{
    CLEANUP(strbuf_wipe) struct strbuf plain = {0};
    unsigned bits = 0, count = 0;
    size_t size = 0;

    totp_normalize(text, &plain);
    if (plain.size != TOTP_SECRET_CHARS)
        return false;
    for (size_t i = 0; i < plain.size; i++) {
        const size_t value = span_index(span_text(totp_alphabet), plain.data[i]);
        if (value >= sizeof(totp_alphabet) - 1)
            return false;
        bits = (bits & 0xffU) << 5U | (unsigned)value;
        count += 5;
        if (count >= 8) {
            count -= 8;
            ret_secret[size++] = (uint8_t)(bits >> count);
        }
    }
    return true;
}

static void totp_recovery_plain(struct span secret, unsigned n, struct strbuf *out)
{
    CLEANUP(strbuf_done) struct strbuf label = {0};
    uint8_t mac[TOTP_MAC_SIZE];

    strbuf_printf(&label, "presenced recovery code %u", n);
    totp_mac(secret, strbuf_span(&label), mac);
    totp_secret_format(span_of(mac, TOTP_RECOVERY_SIZE), out);
}

void totp_recovery_code(struct span secret, unsigned n, struct strbuf *out)
{
    CLEANUP(strbuf_wipe) struct strbuf plain = {0};

    totp_recovery_plain(secret, n, &plain);
    for (size_t i = 0; i < plain.size; i += 4)
        strbuf_printf(out, "%s%.4s", i ? "-" : "", plain.data + i);
}

struct totp_match totp_check(struct span secret, struct span typed, uint64_t now_s)
{
    CLEANUP(strbuf_wipe) struct strbuf plain = {0};
    struct totp_match match = {TOTP_WRONG, 0};
    const uint64_t now = now_s / TOTP_STEP_S;

    totp_normalize(typed, &plain);
    for (uint64_t step = now - (now > 0); plain.size == TOTP_DIGITS && step <= now + 1;
         step++) {
        char code[TOTP_DIGITS + 1];
        totp_code(secret, step, code);
        if (CRYPTO_memcmp(code, plain.data, TOTP_DIGITS) == 0)
            match = (struct totp_match){TOTP_CODE, step};
    }
    for (unsigned n = 0; plain.size == TOTP_RECOVERY_CHARS && n < TOTP_RECOVERY_COUNT; n++) {
        CLEANUP(strbuf_wipe) struct strbuf code = {0};
        totp_recovery_plain(secret, n, &code);
        if (CRYPTO_memcmp(code.data, plain.data, TOTP_RECOVERY_CHARS) == 0)
            match = (struct totp_match){TOTP_RECOVERY, n};
    }
    return match;
}
