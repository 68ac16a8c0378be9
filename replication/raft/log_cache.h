/* SPDX-License-Identifier: Apache-2.0 */
/* The end of the Raft log in memory: contiguous entries by index.
 *
 * Entries that entered together share one block of memory, which the cache owns and frees
 * when the last of them leaves. Single-threaded, plain data; zeroed is an empty cache. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"

struct log_cache_block;

struct log_cache_entry {
    uint64_t term;
    struct span payload; /* in its block */
    struct log_cache_block *block;
    uint8_t type;
};

struct log_cache {
    struct log_cache_entry *ring;
    size_t capacity; /* a power of two, or 0 */
    uint64_t first;  /* index of the first entry here; meaningless when count is 0 */
    size_t count;
    size_t size; /* bytes of all payloads here */
};

void log_cache_done(struct log_cache *c);

/* Creates a block, which calls release on its memory when the last of its entries is removed.
 * The caller holds one reference and drops it with log_cache_block_unref(). */
struct log_cache_block *log_cache_block_new(void *memory, void (*release)(void *memory));
void log_cache_block_unref(struct log_cache_block *block);

/* Appends at index, which must follow the last entry unless the cache is empty. */
void log_cache_append(struct log_cache *c, uint64_t index, uint64_t term, uint8_t type,
                      struct span payload, struct log_cache_block *block);

/* Removes the entries from index on. */
void log_cache_truncate(struct log_cache *c, uint64_t index);

/* Removes the entries up to and including index. */
void log_cache_drop(struct log_cache *c, uint64_t index);

/* NULL if the entry is not cached; else borrowed until the cache changes. */
const struct log_cache_entry *log_cache_find(const struct log_cache *c, uint64_t index);
