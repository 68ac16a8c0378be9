/* SPDX-License-Identifier: Apache-2.0 */
/* Join token: the string printed by `presencectl node token`, which admits one node.
 *
 *   pj1 + 84 letters and digits: base 32 (Crockford's alphabet) of
 *         fingerprint of the CA:32 secret:16 CRC-32C of both:4, and 4 zero bits
 *
 * It is alphanumeric, so a double click selects it and a shell needs no quoting. It can be
 * dictated: case is ignored, and O, I and L count as the digits they resemble. The checksum
 * detects any single wrong character and any transposition.
 *
 * The fingerprint lets the joining node authenticate the cluster before it sends the secret.
 * The store keeps only a hash of the secret. Pure; threads: any. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"
#include "base/util/strbuf.h"

enum {
    JOIN_TOKEN_FINGERPRINT_SIZE = 32, /* SHA-256 of the CA's certificate (cluster_ca.h) */
    JOIN_TOKEN_SECRET_SIZE = 16,      /* from entropy_fill() */
    JOIN_TOKEN_HASH_SIZE = 32,
    JOIN_TOKEN_TEXT_SIZE = 87, /* characters */
};

struct join_token {
    uint8_t fingerprint[JOIN_TOKEN_FINGERPRINT_SIZE];
    uint8_t secret[JOIN_TOKEN_SECRET_SIZE];
};

/* Appends the token's text. Release out with strbuf_wipe(). */
void join_token_format(const struct join_token *token, struct strbuf *out);

/* Ignores surrounding whitespace. Returns ERR_INVALID with an error message in why. */
int join_token_parse(struct span text, struct join_token *ret_token, struct strbuf *why);

/* The hash under which the store keeps the token. */
void join_token_hash(const uint8_t secret[JOIN_TOKEN_SECRET_SIZE],
                     uint8_t ret_hash[JOIN_TOKEN_HASH_SIZE]);

/* Wipes it; for CLEANUP(). */
void join_token_done(struct join_token *token);
