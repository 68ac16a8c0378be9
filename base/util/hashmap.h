/* SPDX-License-Identifier: Apache-2.0 */
/* Hash map from bytes to a pointer, safe against hash flooding (SipHash-1-3 with a random
 * per-process key).
 *
 * The map copies its keys and borrows its values. It uses open addressing and grows without
 * limit, so check hashmap_count() when filling it from untrusted input. Single-threaded. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"

struct hashmap_slot;

struct hashmap {
    struct hashmap_slot *slots;
    size_t count;
    size_t capacity; /* a power of two, or 0 */
};

/* Frees the keys and the table, but not the values. A zeroed map is valid and empty. */
void hashmap_done(struct hashmap *m);

/* The value, or NULL. */
void *hashmap_find(const struct hashmap *m, struct span key);

/* Sets a key's value, which must not be NULL. Returns the previous value, or NULL. */
void *hashmap_set(struct hashmap *m, struct span key, void *value);

/* Removes a key; returns its value, or NULL when it was not there. */
void *hashmap_remove(struct hashmap *m, struct span key);

/* Iterates in unspecified order; start with *position = 0. Returns false at the end. Do not add
 * or remove entries during the iteration, not even the one just returned. Key and value are
 * borrowed; either out pointer may be NULL. */
bool hashmap_next(const struct hashmap *m, size_t *position, struct span *ret_key,
                  void **ret_value);

static inline size_t hashmap_count(const struct hashmap *m)
{
    return m->count;
}

/* The keyed hash itself, stable within the process only. */
uint64_t hashmap_hash(struct span key);
