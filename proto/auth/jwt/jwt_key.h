/* SPDX-License-Identifier: Apache-2.0 */
/* Token keys as JSON Web Keys (RFC 7517): RSA for signing, 256 bits for encryption.
 *
 * A key ID is "ISSUER:HASH": the UUID of the cluster that made the key, and the hexadecimal
 * SHA-256 thumbprint (RFC 7638). So one ID can never name two keys.
 *
 * Threads: any, but one thread at a time per key. */
#pragma once

#include <stddef.h>

#include "base/util/span.h"
#include "base/util/strbuf.h"

enum {
    JWT_KEY_ISSUER_MAX = 63,
    JWT_KEY_ID_MAX = JWT_KEY_ISSUER_MAX + 1 + 64,
    JWT_KEY_TEXT_MAX = 8192, /* bytes of one JWK */
};

enum jwt_key_use { JWT_KEY_SIGNING, JWT_KEY_ENCRYPTION };

struct jwt_key {
    char id[JWT_KEY_ID_MAX + 1];
    enum jwt_key_use use;
    void *jwk; /* cjose's key, for jwt_token.c */
};

/* Makes a new key. A signing key takes a few hundred milliseconds, so keep it off event loops.
 * Returns NULL if the issuer is not 1 to JWT_KEY_ISSUER_MAX letters, digits and hyphens. */
struct jwt_key *jwt_key_generate(enum jwt_key_use use, struct span issuer);

/* Reads one JWK. Returns NULL unless it is an RSA key of 2,048 to 4,096 bits or a 256-bit
 * symmetric key whose ID matches its thumbprint. */
struct jwt_key *jwt_key_parse(struct span text);

/* Accepts NULL. */
void jwt_key_free(struct jwt_key *key);

/* Appends the JWK. An encryption key is always written with its secret; a signing key has its
 * private part only if is_private. */
void jwt_key_write(const struct jwt_key *key, bool is_private, struct strbuf *out);

/* Unpadded base64url with the unused bits zero. Check this before cjose decodes anything: it
 * aborts on a misplaced '=', and accepts several spellings of the same bytes. */
bool jwt_key_is_base64url(struct span text);

/* The issuer part of a key ID; borrowed. */
struct span jwt_key_issuer(struct span id);

/* Reads a JWK set into ret_keys, which the caller frees. Returns the number of keys, or
 * ERR_INVALID, or ERR_TOO_BIG if there are more than keys_max. */
int jwt_key_set_parse(struct span text, struct jwt_key **ret_keys, size_t keys_max);
