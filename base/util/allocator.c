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

static uint64_t allocator_statistic(const char *name)
{
    uint64_t value = 0;
    size_t size = sizeof(value);
    return mallctl(name, &value, &size, NULL, 0) == 0 ? value : 0;
}

uint64_t allocator_count(void)
{
    uint64_t epoch = 1; /* writing it refreshes the statistics */
    if (!mallctl || mallctl("epoch", NULL, NULL, &epoch, sizeof(epoch)) != 0)
        return 0;
    return allocator_statistic("stats.arenas.4096.small.nrequests") +
           allocator_statistic("stats.arenas.4096.large.nrequests");
}

void allocator_trim(void)
{
    if (mallctl)
        (void)mallctl("arena.4096.purge", NULL, NULL, NULL, 0); /* 4096: all arenas */
    else
        (void)malloc_trim(0);
}
