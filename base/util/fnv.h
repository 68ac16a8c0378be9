/* SPDX-License-Identifier: Apache-2.0 */
/* FNV-1a, for hashes that are stored, or that every node must compute alike. The results never
 * change. It has no key, so use hashmap_hash() for tables of outside input. Pure. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"

static constexpr uint64_t FNV_64_START = 0xcbf29ce484222325;
static constexpr uint32_t FNV_32_START = 0x811c9dc5;

/* Continues a hash with the bytes. */
uint64_t fnv_64_add(uint64_t hash, struct span bytes);
uint32_t fnv_32_add(uint32_t hash, struct span bytes);
