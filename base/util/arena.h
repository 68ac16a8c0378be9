/* SPDX-License-Identifier: Apache-2.0 */
/* Arena: many small allocations that are freed together (one stanza, one request).
 *
 * Single-threaded. Allocations live until arena_reset() or arena_done(). A caller that fills it
 * from untrusted input must check arena_size() against its own limit. */
#pragma once

#include <stdarg.h>
#include <stddef.h>

#include "base/util/span.h"

struct arena_block;

struct arena {
    struct arena_block *blocks; /* newest first; the oldest survives a reset */
    size_t size;                /* bytes handed out since the last reset */
};

/* Frees all memory. A zeroed arena is valid and empty. */
void arena_done(struct arena *a);

/* The same, and overwrites the contents; for passwords. */
void arena_wipe(struct arena *a);

/* Discards all allocations, but keeps one block for reuse. */
void arena_reset(struct arena *a);

/* Zeroed memory, aligned for any type. size may be 0. */
void *arena_zeroed(struct arena *a, size_t size);

/* The callbacks of a ProtobufCAllocator whose data is an arena. */
void *arena_on_allocate(void *arena, size_t size);
void arena_on_free(void *arena, void *pointer);

/* Copies the bytes and appends a NUL, which the span's size does not count. */
struct span arena_copy(struct arena *a, struct span bytes);
/* The same for fields of generated structs, whose strings are `char *` but never modified.
 * Returns NULL for SPAN_NONE. */
char *arena_text(struct arena *a, struct span text);

/* Formats text into the arena. */
char *arena_printf(struct arena *a, const char *format, ...)
    __attribute__((format(printf, 2, 3), returns_nonnull));
char *arena_vprintf(struct arena *a, const char *format, va_list args)
    __attribute__((format(printf, 2, 0), returns_nonnull));

static inline size_t arena_size(const struct arena *a)
{
    return a->size;
}
