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
    JOINTOKEN_FINGERPRINT_SIZE = 32, /* SHA-256 of the CA's certificate (cluster_ca.h) */
    JOINTOKEN_SECRET_SIZE = 16,      /* from entropy_fill() */
    JOINTOKEN_HASH_SIZE = 32,
    JOINTOKEN_TEXT_SIZE = 87, /* characters */
};

struct jointoken {
    uint8_t fingerprint[JOINTOKEN_FINGERPRINT_SIZE];
    uint8_t secret[JOINTOKEN_SECRET_SIZE];
};

/* Appends the token's text. Release out with strbuf_wipe(). */
void jointoken_format(const struct jointoken *token, struct strbuf *out);

/* Ignores surrounding whitespace. Returns ERR_INVALID with an error message in why. */
int jointoken_parse(struct span text, struct jointoken *ret_token, struct strbuf *why);

/* The hash under which the store keeps the token. */
void jointoken_hash(const uint8_t secret[JOINTOKEN_SECRET_SIZE],
                    uint8_t ret_hash[JOINTOKEN_HASH_SIZE]);

/* Wipes it; for CLEANUP(). */
void jointoken_done(struct jointoken *token);
