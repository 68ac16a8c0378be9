/* SPDX-License-Identifier: Apache-2.0 */
/* Caches successful password checks for an hour, so that PLAIN-only clients do not cost
 * milliseconds of PBKDF2 at every login.
 *
 * It stores HMAC-SHA-256(key, user, password) under a key that never leaves the process. An
 * entry is valid only for the credentials index it was made with, so a password change
 * invalidates it. Bounded: the oldest entry is evicted.
 *
 * Single-threaded; pure: key and time are passed in. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"

#define PLAIN_CACHE_KEY_SIZE    32
#define PLAIN_CACHE_LIFETIME_MS 3600000 /* from the check, not from the last use */

struct plain_cache; /* opaque */

/* key: fresh random bytes. entries_max >= 1. The caller frees. */
struct plain_cache *plain_cache_new(const uint8_t key[PLAIN_CACHE_KEY_SIZE],
                                    size_t entries_max);
void plain_cache_free(struct plain_cache *c);

/* Replaces PLAIN_CACHE_LIFETIME_MS for this cache. */
void plain_cache_set_lifetime(struct plain_cache *c, uint64_t lifetime_ms);

/* Whether this password was verified for these credentials within the lifetime. */
bool plain_cache_has(const struct plain_cache *c, struct span user, uint64_t credentials_index,
                     struct span password, uint64_t now_ms);

/* Records a successful check. */
void plain_cache_put(struct plain_cache *c, struct span user, uint64_t credentials_index,
                     struct span password, uint64_t now_ms);

/* Call when the user is removed or disabled, or has a new password. */
void plain_cache_forget(struct plain_cache *c, struct span user);
