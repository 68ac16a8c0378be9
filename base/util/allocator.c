/* SPDX-License-Identifier: Apache-2.0 */
#include "base/util/allocator.h"

#include <malloc.h>
#include <stddef.h>
#include <sys/types.h>

/* Weak, so it is NULL without jemalloc. jemalloc's own header would make it required. */
extern int mallctl(const char *name, void *former, size_t *former_size, void *value,
                   size_t value_size) __attribute__((weak));

bool allocator_tune(void)
{
    if (!mallctl)
        return false;
    ssize_t decay_ms = ALLOCATOR_DECAY_MS;
    bool is_on = true;
    return mallctl("arenas.dirty_decay_ms", NULL, NULL, &decay_ms, sizeof(decay_ms)) == 0 &&
           mallctl("background_thread", NULL, NULL, &is_on, sizeof(is_on)) == 0;
}

void allocator_trim(void)
{
    if (mallctl)
        (void)mallctl("arena.4096.purge", NULL, NULL, NULL, 0); /* 4096: all arenas */
    else
        (void)malloc_trim(0);
}
