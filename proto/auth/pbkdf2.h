/* SPDX-License-Identifier: Apache-2.0 */
/* PBKDF2 with HMAC-SHA-1, -256 or -512 for one block of output: Hi() of RFC 5802, 2.2.
 *
 * A custom loop over OpenSSL's compression functions. Every HMAC starts from precomputed inner
 * and outer states, so an iteration is only two compressions. Measured on a Zen 5 with SHA
 * extensions, in CPU ms per password at 10,000 iterations:
 *
 *                        SHA-1   SHA-256   SHA-512   all three
 *   PKCS5_PBKDF2_HMAC     1.76      1.88      3.93        7.57
 *   pbkdf2_derive         0.80      0.83      2.50        4.13
 *
 * tests/bench/README.md shows the effect on an import.
 *
 * Threads: any but a loop thread, because it deliberately takes milliseconds. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/util/span.h"

#define PBKDF2_SALT_MAX 64 /* bytes; enforced by an assertion */
#define PBKDF2_OUT_MAX  64

enum pbkdf2_hash {
    PBKDF2_SHA_1,
    PBKDF2_SHA_256,
    PBKDF2_SHA_512,
};

/* Output bytes of a hash: 20, 32, 64. */
size_t pbkdf2_size(enum pbkdf2_hash hash);

/* Whether OpenSSL's FIPS provider is active. OpenSSL's own PBKDF2 then does all hashing. */
bool pbkdf2_is_fips(void);

/* Writes pbkdf2_size(hash) bytes. iterations >= 1. */
void pbkdf2_derive(enum pbkdf2_hash hash, struct span password, struct span salt,
                   uint32_t iterations, uint8_t *out);
