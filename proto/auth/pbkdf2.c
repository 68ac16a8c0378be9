/* SPDX-License-Identifier: Apache-2.0 */
/* OpenSSL 3 deprecates the low-level hashes in favour of EVP, which cannot resume from a saved
 * state without allocating; pbkdf2.h shows the cost. They remain in libcrypto throughout
 * version 3. */
#define OPENSSL_SUPPRESS_DEPRECATED
#include "proto/auth/pbkdf2.h"

#include <assert.h>
#include <endian.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/provider.h>
#include <openssl/sha.h>
#include <stdlib.h>

/* In each context the chaining words come first, and a compression changes nothing else. */
union pbkdf2_state {
    SHA_CTX sha1;
    SHA256_CTX sha256;
    SHA512_CTX sha512;
};
static_assert(offsetof(SHA_CTX, h0) == 0 && offsetof(SHA_CTX, h4) == 16, "words first");
static_assert(offsetof(SHA256_CTX, h) == 0 && offsetof(SHA512_CTX, h) == 0, "words first");

enum { BLOCK_MAX = SHA512_CBLOCK };

struct pbkdf2_work {
    /* The chaining words after the padded key block, in native word and byte order. */
    uint8_t inner[PBKDF2_OUT_MAX];
    uint8_t outer[PBKDF2_OUT_MAX];
    uint8_t sum[PBKDF2_OUT_MAX]; /* the XOR of the U values so far; big-endian */
};

static void start_sha1(union pbkdf2_state *state)
{
    SHA1_Init(&state->sha1);
}

static void compress_sha1(union pbkdf2_state *state, const uint8_t *block)
{
    SHA1_Transform(&state->sha1, block);
}

static void start_sha256(union pbkdf2_state *state)
{
    SHA256_Init(&state->sha256);
}

static void compress_sha256(union pbkdf2_state *state, const uint8_t *block)
{
    SHA256_Transform(&state->sha256, block);
}

static void start_sha512(union pbkdf2_state *state)
{
    SHA512_Init(&state->sha512);
}

static void compress_sha512(union pbkdf2_state *state, const uint8_t *block)
{
    SHA512_Transform(&state->sha512, block);
}

struct pbkdf2_kind {
    size_t size; /* of the output, and of the chaining words */
    size_t word_size;
    size_t block_size;
    const EVP_MD *(*md)(void);
    void (*start)(union pbkdf2_state *state);
    void (*compress)(union pbkdf2_state *state, const uint8_t *block);
};

static const struct pbkdf2_kind pbkdf2_kinds[] = {
    [PBKDF2_SHA_1] = {SHA_DIGEST_LENGTH, 4, SHA_CBLOCK, EVP_sha1, start_sha1, compress_sha1},
    [PBKDF2_SHA_256] = {SHA256_DIGEST_LENGTH, 4, SHA256_CBLOCK, EVP_sha256, start_sha256,
                        compress_sha256},
    [PBKDF2_SHA_512] = {SHA512_DIGEST_LENGTH, 8, SHA512_CBLOCK, EVP_sha512, start_sha512,
                        compress_sha512},
};

size_t pbkdf2_size(enum pbkdf2_hash hash)
{
    return pbkdf2_kinds[hash].size;
}

/* Compresses HMAC's padded key as the first block of the inner or outer hash (RFC 2104). */
static void absorb_key(const struct pbkdf2_kind *kind, const uint8_t *key, uint8_t pad,
                       uint8_t *ret_words)
{
    union pbkdf2_state state;
    uint8_t block[BLOCK_MAX];
    for (size_t i = 0; i < kind->block_size; i++)
        block[i] = key[i] ^ pad;
    kind->start(&state);
    kind->compress(&state, block);
    memcpy(ret_words, &state, kind->size);
    OPENSSL_cleanse(&state, sizeof(state));
    OPENSSL_cleanse(block, sizeof(block));
}

/* Writes the chaining words in big-endian order. */
static void pbkdf2_write_words(const struct pbkdf2_kind *kind, const union pbkdf2_state *state,
                               uint8_t *out)
{
    for (size_t i = 0; i < kind->size; i += kind->word_size) {
        if (kind->word_size == sizeof(uint32_t)) {
            uint32_t word;
            memcpy(&word, (const uint8_t *)state + i, sizeof(word));
            word = htobe32(word);
            memcpy(out + i, &word, sizeof(word));
        } else {
            uint64_t word;
            memcpy(&word, (const uint8_t *)state + i, sizeof(word));
            word = htobe64(word);
            memcpy(out + i, &word, sizeof(word));
        }
    }
}

/* Runs all iterations but the first. */
static void pbkdf2_iterate(const struct pbkdf2_kind *kind, struct pbkdf2_work *work,
                           uint32_t iterations)
{
    /* Each hash input is one key block and one digest, so its padding and length are
     * constant. */
    uint8_t block[BLOCK_MAX] = {0};
    const size_t bits = (kind->block_size + kind->size) * 8;
    memcpy(block, work->sum, kind->size);
    block[kind->size] = 0x80;
    block[kind->block_size - 2] = (uint8_t)(bits >> 8);
    block[kind->block_size - 1] = (uint8_t)(bits & 0xff);

    union pbkdf2_state state;
    kind->start(&state);
    for (uint32_t i = 1; i < iterations; i++) {
        memcpy(&state, work->inner, kind->size);
        kind->compress(&state, block);
        pbkdf2_write_words(kind, &state, block);
        memcpy(&state, work->outer, kind->size);
        kind->compress(&state, block);
        pbkdf2_write_words(kind, &state, block);
        for (size_t k = 0; k < kind->size; k++)
            work->sum[k] ^= block[k];
    }
    OPENSSL_cleanse(&state, sizeof(state));
    OPENSSL_cleanse(block, sizeof(block));
}

/* Runs the first iteration, and precomputes the inner and outer states for the others. */
static void pbkdf2_begin(const struct pbkdf2_kind *kind, struct span password, struct span salt,
                         struct pbkdf2_work *work)
{
    assert(salt.size <= PBKDF2_SALT_MAX);
    uint8_t key[BLOCK_MAX] = {0};
    if (password.size > kind->block_size)
        EVP_Digest(password.ptr, password.size, key, NULL, kind->md(), NULL);
    else if (password.size)
        memcpy(key, password.ptr, password.size);

    uint8_t first[PBKDF2_SALT_MAX + 4] = {0};
    if (salt.size)
        memcpy(first, salt.ptr, salt.size);
    first[salt.size + 3] = 1; /* INT(1) */
    HMAC(kind->md(), key, (int)kind->block_size, first, salt.size + 4, work->sum, NULL);
    absorb_key(kind, key, 0x36, work->inner);
    absorb_key(kind, key, 0x5c, work->outer);
    OPENSSL_cleanse(key, sizeof(key));
}

bool pbkdf2_is_fips(void)
{
    return OSSL_PROVIDER_available(NULL, "fips") == 1;
}

void pbkdf2_derive(enum pbkdf2_hash hash, struct span password, struct span salt,
                   uint32_t iterations, uint8_t *out)
{
    const struct pbkdf2_kind *kind = &pbkdf2_kinds[hash];
    struct pbkdf2_work work;
    assert(iterations >= 1);
    if (pbkdf2_is_fips()) {
        if (PKCS5_PBKDF2_HMAC(password.size ? password.ptr : "", (int)password.size,
                              (const uint8_t *)salt.ptr, (int)salt.size, (int)iterations,
                              kind->md(), (int)kind->size, out) != 1)
            abort(); /* any other result could match a wrong password */
        return;
    }
    pbkdf2_begin(kind, password, salt, &work);
    pbkdf2_iterate(kind, &work, iterations);
    memcpy(out, work.sum, kind->size);
    OPENSSL_cleanse(&work, sizeof(work));
}
