/* SPDX-License-Identifier: Apache-2.0 */
/* PBKDF2's iterations for many passwords at once, each in a lane of 512-bit vectors: 16 lanes
 * for SHA-1 and SHA-256, 8 for SHA-512. It requires AVX-512; 256-bit vectors gain almost
 * nothing (tests/bench/README.md). Call it through pbkdf2.h, which has the measurements.
 *
 * Pure; any thread. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "proto/auth/pbkdf2.h"

/* The state of one password. inner and outer are the hash's chaining words after the padded key
 * block, in native word and byte order. The caller wipes it. */
struct pbkdf2_lane {
    uint8_t inner[PBKDF2_OUT_MAX];
    uint8_t outer[PBKDF2_OUT_MAX];
    uint8_t sum[PBKDF2_OUT_MAX]; /* in: U1; out: XOR of all U values; big-endian */
};

/* How many lanes there are for this hash, at most PBKDF2_MANY; 0 when this processor has none.
 */
size_t pbkdf2_lanes_width(enum pbkdf2_hash hash);

/* Runs all iterations but the first. 1 <= count <= pbkdf2_lanes_width(hash); the time does not
 * depend on count. */
void pbkdf2_lanes_iterate(enum pbkdf2_hash hash, struct pbkdf2_lane *lanes, size_t count,
                          uint32_t iterations);
