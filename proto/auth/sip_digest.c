/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/auth/sip_digest.h"

#include <ctype.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/hex.h"
#include "base/util/strbuf.h"

enum { DIGEST_STAMP_SIZE = 32, DIGEST_COUNT_SIZE = 8 };

const char *sip_digest_name(enum sip_digest_algorithm algorithm)
{
    return algorithm == SIP_DIGEST_MD5 ? "MD5" : "SHA-256";
}

/* Hashes the parts, joined by colons. */
static struct span digest_hash(enum sip_digest_algorithm algorithm, const struct span *parts,
                               size_t count, char ret_hex[SIP_DIGEST_HEX_MAX])
{
    CLEANUP(strbuf_wipe) struct strbuf text = {0};
    uint8_t hash[EVP_MAX_MD_SIZE];
    unsigned size = 0;
    strbuf_reserve(&text, 255);
    for (size_t i = 0; i < count; i++) {
        if (i > 0)
            strbuf_add_byte(&text, ':');
        strbuf_add(&text, parts[i]);
    }
    if (EVP_Digest(text.data, text.size, hash, &size,
                   algorithm == SIP_DIGEST_MD5 ? EVP_md5() : EVP_sha256(), NULL) != 1)
        size = 0; /* FIPS mode has no MD5; verification then fails */
    return hex_write(span_of(hash, size), ret_hex);
}

struct span sip_digest_ha1(enum sip_digest_algorithm algorithm, struct span username,
                           struct span realm, struct span password,
                           char ret_hex[SIP_DIGEST_HEX_MAX])
{
    return digest_hash(algorithm, (struct span[]){username, realm, password}, 3, ret_hex);
}

static struct span digest_response(const struct sip_digest *digest, struct span method,
                                   struct span ha1, char ret_hex[SIP_DIGEST_HEX_MAX])
{
    char ha2_hex[SIP_DIGEST_HEX_MAX];
    const struct span ha2 =
        digest_hash(digest->algorithm, (struct span[]){method, digest->uri}, 2, ha2_hex);
    const struct span with_qop[] = {ha1, digest->nonce, digest->nc, digest->cnonce, digest->qop,
                                    ha2};
    const struct span without_qop[] = {ha1, digest->nonce, ha2};
    return digest->qop.ptr ? digest_hash(digest->algorithm, with_qop, 6, ret_hex)
                           : digest_hash(digest->algorithm, without_qop, 3, ret_hex);
}

bool sip_digest_verify(const struct sip_digest *digest, struct span method, struct span ha1)
{
    char hex[SIP_DIGEST_HEX_MAX];
    const struct span right = digest_response(digest, method, ha1, hex);
    return right.size > 0 && ha1.size == right.size && digest->response.size == right.size &&
           CRYPTO_memcmp(right.ptr, digest->response.ptr, right.size) == 0;
}

/* ---- Parsing ---------------------------------------------------------------------------- */

static bool digest_is(struct span text, const char *other)
{
    return text.size == strlen(other) && strncasecmp(text.ptr, other, text.size) == 0;
}

static void digest_skip(struct span *text, const char *bytes)
{
    while (text->size > 0 && text->ptr[0] != '\0' && strchr(bytes, text->ptr[0]))
        *text = span_from(*text, 1);
}

static struct span digest_take_token(struct span *text)
{
    size_t size = 0;
    while (size < text->size && !strchr(" \t,=\"", text->ptr[size]))
        size++;
    const struct span token = span_first(*text, size);
    *text = span_from(*text, size);
    digest_skip(text, " \t");
    return token;
}

/* SPAN_NONE if the quotes are not closed. */
static struct span digest_take_value(struct span *text, struct arena *arena)
{
    char value[SIP_DIGEST_VALUE_MAX];
    size_t size = 0;
    if (text->size == 0 || text->ptr[0] != '"')
        return arena_copy(arena, digest_take_token(text));
    for (size_t i = 1; i < text->size && size < sizeof(value); i++) {
        if (text->ptr[i] == '"') {
            *text = span_from(*text, i + 1);
            return arena_copy(arena, span_of(value, size));
        }
        if (text->ptr[i] == '\\' && i + 1 < text->size)
            i++;
        value[size++] = text->ptr[i];
    }
    return SPAN_NONE;
}

static int digest_read_params(struct span text, struct arena *arena, struct sip_digest *digest,
                              struct span *algorithm)
{
    const struct {
        const char *name;
        struct span *value;
    } params[] = {{"username", &digest->username}, {"realm", &digest->realm},
                  {"nonce", &digest->nonce},       {"uri", &digest->uri},
                  {"response", &digest->response}, {"qop", &digest->qop},
                  {"cnonce", &digest->cnonce},     {"nc", &digest->nc},
                  {"opaque", &digest->opaque},     {"algorithm", algorithm}};
    for (digest_skip(&text, " \t,"); text.size > 0; digest_skip(&text, " \t,")) {
        const struct span name = digest_take_token(&text);
        if (name.size == 0 || !span_has_prefix(text, SPAN("=")))
            return ERR_PROTOCOL;
        text = span_from(text, 1);
        digest_skip(&text, " \t");
        const struct span value = digest_take_value(&text, arena);
        if (!value.ptr || value.size > SIP_DIGEST_VALUE_MAX)
            return ERR_PROTOCOL;
        for (size_t i = 0; i < COUNT_OF(params); i++) {
            if (!digest_is(name, params[i].name))
                continue;
            if (params[i].value->ptr)
                return ERR_PROTOCOL;
            *params[i].value = value;
        }
    }
    return 0;
}

static bool digest_offers_auth(struct span qop)
{
    for (digest_skip(&qop, " \t,=\""); qop.size > 0 && qop.ptr[0]; digest_skip(&qop, " \t,=\""))
        if (digest_is(digest_take_token(&qop), "auth"))
            return true;
    return false;
}

static void digest_add_quoted(struct strbuf *out, const char *name, struct span value)
{
    if (!value.ptr)
        return;
    strbuf_printf(out, "%s=\"", name);
    for (size_t i = 0; i < value.size; i++) {
        if (value.ptr[i] == '"' || value.ptr[i] == '\\')
            strbuf_add_byte(out, '\\');
        strbuf_add_byte(out, iscntrl((uint8_t)value.ptr[i]) ? ' ' : value.ptr[i]);
    }
    strbuf_add_text(out, "\", ");
}

int sip_digest_answer(struct span challenge, const struct sip_digest_client *client,
                      struct strbuf *out)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct sip_digest d = {.algorithm = SIP_DIGEST_MD5};
    struct span algorithm = SPAN_NONE;
    char ha1_hex[SIP_DIGEST_HEX_MAX], hex[SIP_DIGEST_HEX_MAX];
    if (!digest_is(digest_take_token(&challenge), "Digest"))
        return ERR_NOT_FOUND;
    if (digest_read_params(challenge, &arena, &d, &algorithm) < 0 || !d.realm.ptr ||
        !d.nonce.ptr)
        return ERR_PROTOCOL;
    if (digest_is(algorithm, "SHA-256"))
        d.algorithm = SIP_DIGEST_SHA256;
    else if (algorithm.ptr && !digest_is(algorithm, "MD5"))
        return ERR_NOT_FOUND;
    if (d.qop.ptr && !digest_offers_auth(d.qop))
        return ERR_NOT_FOUND;
    d.uri = client->uri;
    d.qop = d.qop.ptr ? SPAN("auth") : SPAN_NONE;
    d.cnonce = d.qop.ptr ? client->cnonce : SPAN_NONE;
    d.nc = SPAN("00000001");
    const struct span ha1 =
        sip_digest_ha1(d.algorithm, client->username, d.realm, client->password, ha1_hex);
    strbuf_add_text(out, "Digest ");
    digest_add_quoted(out, "username", client->username);
    digest_add_quoted(out, "realm", d.realm);
    digest_add_quoted(out, "nonce", d.nonce);
    digest_add_quoted(out, "uri", d.uri);
    digest_add_quoted(out, "response", digest_response(&d, client->method, ha1, hex));
    digest_add_quoted(out, "opaque", d.opaque);
    digest_add_quoted(out, "cnonce", d.cnonce);
    strbuf_printf(out, "%salgorithm=%s", d.qop.ptr ? "qop=auth, nc=00000001, " : "",
                  sip_digest_name(d.algorithm));
    return 0;
}

static bool digest_read_hex(struct span digits, uint64_t *ret_number)
{
    *ret_number = 0;
    for (size_t i = 0; i < digits.size; i++) {
        const int digit = tolower((uint8_t)digits.ptr[i]);
        if (!isxdigit(digit))
            return false;
        *ret_number =
            *ret_number << 4 | (uint64_t)(digit <= '9' ? digit - '0' : digit - 'a' + 10);
    }
    return true;
}

int sip_digest_parse(struct span value, struct arena *arena, struct sip_digest *ret_digest)
{
    struct sip_digest digest = {.algorithm = SIP_DIGEST_MD5};
    struct span algorithm = SPAN_NONE;
    uint64_t count = 0;
    if (!digest_is(digest_take_token(&value), "Digest"))
        return ERR_NOT_FOUND;
    const int rc = digest_read_params(value, arena, &digest, &algorithm);
    if (rc < 0)
        return rc;
    if (!digest.username.ptr || !digest.realm.ptr || !digest.nonce.ptr || !digest.uri.ptr ||
        !digest.response.ptr)
        return ERR_PROTOCOL;
    if (digest.qop.ptr &&
        (!digest_is(digest.qop, "auth") || digest.cnonce.size == 0 ||
         digest.nc.size != DIGEST_COUNT_SIZE || !digest_read_hex(digest.nc, &count)))
        return ERR_PROTOCOL;
    if (digest_is(algorithm, "SHA-256"))
        digest.algorithm = SIP_DIGEST_SHA256;
    else if (algorithm.ptr && !digest_is(algorithm, "MD5"))
        return ERR_NOT_FOUND;
    digest.count = (uint32_t)count;
    *ret_digest = digest;
    return 0;
}

/* ---- Nonces ----------------------------------------------------------------------------- */

/* Computes a nonce's MAC. The input has a fixed layout and the hash is truncated, which rules
 * out length extension. */
static void digest_sign(const uint8_t key[SIP_DIGEST_KEY_SIZE], struct span client,
                        const char *stamp, char ret_hex[SIP_DIGEST_HEX_MAX])
{
    const struct span parts[] = {span_of(key, SIP_DIGEST_KEY_SIZE),
                                 span_of(stamp, DIGEST_STAMP_SIZE), client};
    if (digest_hash(SIP_DIGEST_SHA256, parts, 3, ret_hex).size == 0)
        abort(); /* out of memory */
}

struct span sip_digest_nonce(const uint8_t key[SIP_DIGEST_KEY_SIZE], struct span client,
                             uint64_t issued, uint64_t random,
                             char ret_nonce[SIP_DIGEST_NONCE_SIZE])
{
    char mac[SIP_DIGEST_HEX_MAX];
    (void)snprintf(ret_nonce, SIP_DIGEST_NONCE_SIZE, "%016llx%016llx",
                   (unsigned long long)issued, (unsigned long long)random);
    const char *stamp = ret_nonce;
    digest_sign(key, client, stamp, mac);
    memcpy(ret_nonce + DIGEST_STAMP_SIZE, mac, SIP_DIGEST_NONCE_SIZE - DIGEST_STAMP_SIZE);
    return span_of(ret_nonce, SIP_DIGEST_NONCE_SIZE);
}

bool sip_digest_nonce_check(const uint8_t key[SIP_DIGEST_KEY_SIZE], struct span client,
                            struct span nonce, uint64_t *ret_issued)
{
    char mac[SIP_DIGEST_HEX_MAX];
    if (nonce.size != SIP_DIGEST_NONCE_SIZE)
        return false;
    digest_sign(key, client, nonce.ptr, mac);
    return CRYPTO_memcmp(mac, nonce.ptr + DIGEST_STAMP_SIZE,
                         SIP_DIGEST_NONCE_SIZE - DIGEST_STAMP_SIZE) == 0 &&
           digest_read_hex(span_first(nonce, DIGEST_STAMP_SIZE / 2), ret_issued);
}
