/* SPDX-License-Identifier: Apache-2.0 */
#include "base/sys/file_cipher.h"

#include <assert.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>
#include <stdlib.h>

#include "base/sys/entropy.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"

#define FILE_CIPHER_MAGIC "PRESSEAL"

enum {
    FILE_CIPHER_VERSION = 1,
    VERSION_AT = 8,
    COST_AT = 9,
    SALT_AT = 16,
    SALT_SIZE = 32,
    PROOF_AT = 48,
    PROOF_SIZE = 8,
    DIGEST_AT = 56,
    KEY_SIZE = 32,
    NONCE_SIZE = 12,
    PREFIX_SIZE = 4,
    TAG_SIZE = 16,
    SCRYPT_R = 8,
};

static const uint32_t last_bit = UINT32_C(1) << 31;

struct file_cipher {
    uint8_t head[FILE_CIPHER_HEAD_SIZE];
    EVP_CIPHER_CTX *cipher;
    uint64_t piece_count;
    bool is_writing, is_over;
};

/* For OpenSSL calls that can fail only if memory runs out. */
static void file_cipher_must(int is_done)
{
    if (is_done != 1)
        abort();
}

/* ---- Key derivation ---------------------------------------------------------------------- */

/* Derives the cipher's key. The remaining derived bytes are the key check, which detects a
 * wrong passphrase. name: of a keyed file, whose key is passed as the passphrase; else NULL. */
static void file_cipher_derive(struct file_cipher *s, struct span passphrase, const char *name,
                               uint8_t ret_proof[PROOF_SIZE])
{
    uint8_t secret[SHA512_DIGEST_LENGTH];
    if (name) {
        CLEANUP(strbuf_done) struct strbuf input = {0};
        strbuf_add(&input, span_of(s->head + SALT_AT, SALT_SIZE));
        strbuf_add_text(&input, name);
        file_cipher_must(HMAC(EVP_sha512(), passphrase.ptr, (int)passphrase.size,
                              (const uint8_t *)input.data, input.size, secret, NULL) != NULL);
    } else {
        const uint64_t n = UINT64_C(1) << s->head[COST_AT];
        const uint64_t memory = UINT64_C(128) * SCRYPT_R * (n + 4);
        file_cipher_must(EVP_PBE_scrypt(passphrase.ptr, passphrase.size, s->head + SALT_AT,
                                        SALT_SIZE, n, SCRYPT_R, 1, memory, secret,
                                        KEY_SIZE + PROOF_SIZE));
    }
    s->cipher = EVP_CIPHER_CTX_new();
    file_cipher_must(s->cipher != NULL);
    file_cipher_must(EVP_CipherInit_ex(s->cipher, EVP_aes_256_gcm(), NULL, secret, NULL,
                                       s->is_writing ? 1 : 0));
    memcpy(ret_proof, secret + KEY_SIZE, PROOF_SIZE);
    OPENSSL_cleanse(secret, sizeof(secret));
}

static void file_cipher_digest(const uint8_t *head, uint8_t ret_digest[SHA256_DIGEST_LENGTH])
{
    file_cipher_must(EVP_Digest(head, DIGEST_AT, ret_digest, NULL, EVP_sha256(), NULL));
}

static struct file_cipher *file_cipher_create(struct span passphrase, const char *name,
                                              unsigned cost, struct strbuf *out)
{
    uint8_t digest[SHA256_DIGEST_LENGTH];
    struct file_cipher *s = mem_zeroed(1, sizeof(*s));
    s->is_writing = true;
    memcpy(s->head, FILE_CIPHER_MAGIC, VERSION_AT);
    s->head[VERSION_AT] = FILE_CIPHER_VERSION;
    s->head[COST_AT] = (uint8_t)cost;
    entropy_fill(s->head + SALT_AT, SALT_SIZE);
    file_cipher_derive(s, passphrase, name, s->head + PROOF_AT);
    file_cipher_digest(s->head, digest);
    memcpy(s->head + DIGEST_AT, digest, FILE_CIPHER_HEAD_SIZE - DIGEST_AT);
    strbuf_add(out, span_of(s->head, sizeof(s->head)));
    return s;
}

struct file_cipher *file_cipher_new(struct span passphrase, unsigned cost, struct strbuf *out)
{
    assert(cost > 0 && cost <= FILE_CIPHER_COST_MAX);
    return file_cipher_create(passphrase, NULL, cost, out);
}

struct file_cipher *file_cipher_new_keyed(struct span key, const char *name, struct strbuf *out)
{
    return file_cipher_create(key, name, 0, out);
}

static int file_cipher_check_head(const uint8_t *head, bool is_keyed)
{
    uint8_t digest[SHA256_DIGEST_LENGTH];
    if (memcmp(head, FILE_CIPHER_MAGIC, VERSION_AT) != 0)
        return ERR_PROTOCOL;
    if (head[VERSION_AT] > FILE_CIPHER_VERSION)
        return ERR_FOREIGN;
    file_cipher_digest(head, digest);
    const bool is_whole =
        memcmp(head + DIGEST_AT, digest, FILE_CIPHER_HEAD_SIZE - DIGEST_AT) == 0;
    return is_whole && (head[COST_AT] == 0) == is_keyed && head[COST_AT] <= FILE_CIPHER_COST_MAX
               ? 0
               : ERR_CORRUPT;
}

static void free_sealing(struct file_cipher **s)
{
    file_cipher_free(*s);
}

static int file_cipher_read_head(struct span passphrase, const char *name, struct span head,
                                 struct file_cipher **ret_sealing)
{
    uint8_t proof[PROOF_SIZE];
    if (head.size != FILE_CIPHER_HEAD_SIZE)
        return ERR_PROTOCOL;
    const int rc = file_cipher_check_head((const uint8_t *)head.ptr, name != NULL);
    if (rc < 0)
        return rc;
    CLEANUP(free_sealing) struct file_cipher *s = mem_zeroed(1, sizeof(*s));
    memcpy(s->head, head.ptr, sizeof(s->head));
    file_cipher_derive(s, passphrase, name, proof);
    if (CRYPTO_memcmp(proof, s->head + PROOF_AT, PROOF_SIZE) != 0)
        return ERR_DENIED; /* NOLINT(clang-analyzer-unix.Malloc): CLEANUP() frees it */
    *ret_sealing = STEAL(s);
    return 0;
}

int file_cipher_open(struct span passphrase, struct span head, struct file_cipher **ret_sealing)
{
    return file_cipher_read_head(passphrase, NULL, head, ret_sealing);
}

int file_cipher_open_keyed(struct span key, const char *name, struct span head,
                           struct file_cipher **ret_sealing)
{
    return file_cipher_read_head(key, name, head, ret_sealing);
}

void file_cipher_free(struct file_cipher *s)
{
    if (!s)
        return;
    EVP_CIPHER_CTX_free(s->cipher);
    free(s);
}

/* ---- Chunks ------------------------------------------------------------------------------ */

/* Starts the next chunk: sets its nonce and its associated data (header and size prefix). */
static void file_cipher_begin_piece(struct file_cipher *s, const uint8_t prefix[PREFIX_SIZE])
{
    uint8_t nonce[NONCE_SIZE] = {0};
    int size = 0;
    for (unsigned i = 0; i < 8; i++)
        nonce[NONCE_SIZE - 1 - i] = (uint8_t)(s->piece_count >> 8 * i);
    file_cipher_must(
        EVP_CipherInit_ex(s->cipher, NULL, NULL, NULL, nonce, s->is_writing ? 1 : 0));
    file_cipher_must(EVP_CipherUpdate(s->cipher, NULL, &size, s->head, FILE_CIPHER_HEAD_SIZE));
    file_cipher_must(EVP_CipherUpdate(s->cipher, NULL, &size, prefix, PREFIX_SIZE));
}

void file_cipher_add(struct file_cipher *s, struct span piece, bool is_last, struct strbuf *out)
{
    uint8_t tag[TAG_SIZE], rest[TAG_SIZE];
    int size = 0;
    assert(s->is_writing && !s->is_over && piece.size <= FILE_CIPHER_PIECE_MAX);
    strbuf_add_u32be(out, (uint32_t)piece.size | (is_last ? last_bit : 0));
    file_cipher_begin_piece(s, (const uint8_t *)out->data + out->size - PREFIX_SIZE);
    uint8_t *to = (uint8_t *)strbuf_reserve(out, piece.size);
    if (piece.size > 0)
        file_cipher_must(EVP_CipherUpdate(s->cipher, to, &size, (const uint8_t *)piece.ptr,
                                          (int)piece.size));
    out->size += piece.size;
    file_cipher_must(EVP_CipherFinal_ex(s->cipher, rest, &size)); /* GCM outputs nothing here */
    file_cipher_must(EVP_CIPHER_CTX_ctrl(s->cipher, EVP_CTRL_AEAD_GET_TAG, TAG_SIZE, tag));
    strbuf_add(out, span_of(tag, sizeof(tag)));
    s->piece_count++;
    s->is_over = is_last;
}

int file_cipher_next(struct file_cipher *s, struct cursor *in, struct strbuf *ret_piece)
{
    uint8_t tag[TAG_SIZE], rest[TAG_SIZE];
    struct cursor c = *in;
    int done = 0;
    strbuf_clear(ret_piece);
    if (s->is_over)
        return cursor_left(&c) > 0 ? ERR_CORRUPT : 0;
    const uint8_t *prefix = c.pos;
    const uint32_t word = cursor_u32be(&c);
    const size_t size = word & ~last_bit;
    if (c.is_short)
        return 0;
    if (size > FILE_CIPHER_PIECE_MAX)
        return ERR_CORRUPT;
    const uint8_t *bytes = cursor_take(&c, size);
    const uint8_t *sent_tag = cursor_take(&c, TAG_SIZE);
    if (c.is_short)
        return 0;
    file_cipher_begin_piece(s, prefix);
    uint8_t *to = (uint8_t *)strbuf_reserve(ret_piece, size);
    if (size > 0)
        file_cipher_must(EVP_CipherUpdate(s->cipher, to, &done, bytes, (int)size));
    memcpy(tag, sent_tag, sizeof(tag));
    file_cipher_must(EVP_CIPHER_CTX_ctrl(s->cipher, EVP_CTRL_AEAD_SET_TAG, TAG_SIZE, tag));
    /* Unauthenticated plaintext is not returned: ret_piece stays empty. */
    if (EVP_CipherFinal_ex(s->cipher, rest, &done) != 1)
        return ERR_CORRUPT;
    ret_piece->size = size;
    to[size] = '\0';
    s->piece_count++;
    s->is_over = (word & last_bit) != 0;
    *in = c;
    return 1;
}

bool file_cipher_is_over(const struct file_cipher *s)
{
    return s->is_over;
}
