/* SPDX-License-Identifier: Apache-2.0 */
/* Allocation that aborts when memory runs out; another node then takes over. Check untrusted
 * sizes against a limit first. */
#pragma once

#include <stddef.h>
#include <stdlib.h>
#include <string.h>

/* Returns count zeroed objects of size bytes each; the caller frees them with free(). */
static inline void *mem_zeroed(size_t count, size_t size)
{
    void *memory = calloc(count, size);
    if (!memory)
        abort();
    return memory;
}

/* realloc() for count objects of size bytes; aborts on failure. New bytes are not zeroed. */
static inline void *mem_resized(void *old, size_t count, size_t size)
{
    void *memory = reallocarray(old, count ? count : 1, size);
    if (!memory)
        abort();
    return memory;
}

/* Copies size bytes and appends a NUL; the caller frees the copy. */
static inline char *mem_text(const void *bytes, size_t size)
{
    char *copy = mem_zeroed(size + 1, 1);
    if (size)
        memcpy(copy, bytes, size);
    return copy;
}

/* For CLEANUP() on a pointer from malloc() or one of the functions above. */
static inline void mem_release(void *pointer_to_pointer)
{
    free(*(void **)pointer_to_pointer);
}
