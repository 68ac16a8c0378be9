/* SPDX-License-Identifier: Apache-2.0 */
/* jemalloc tuning. Does nothing in programs linked without it (sanitizers bring their own
 * allocator). */
#pragma once

#include <stdint.h>

enum { ALLOCATOR_DECAY_MS = 1000 };

/* Starts jemalloc's background thread, which returns freed pages to the kernel after
 * ALLOCATOR_DECAY_MS even without further allocations. Call once, before other threads start.
 * False: another allocator is in use. */
bool allocator_tune(void);

/* The allocations so far, without each thread's latest ones. 0 with another allocator. */
uint64_t allocator_count(void);

/* Returns all free pages to the kernel. Call it when idle: it takes milliseconds and may block
 * allocations. */
void allocator_trim(void);
