/* SPDX-License-Identifier: Apache-2.0 */
/* An allocator with a per-thread budget, for a library that parses outside input and can
 * recover from a failed allocation. Freed blocks are not credited. Free them with free(). */
#pragma once

#include <stddef.h>

/* Sets the bytes that this thread may still allocate, and returns the former value so that the
 * caller can restore it. SIZE_MAX, the initial value, means no limit. */
size_t mem_budget_set(size_t size);

/* malloc() and realloc(), which return NULL if the size exceeds the budget. */
void *mem_budget_malloc(size_t size);
void *mem_budget_realloc(void *block, size_t size);
