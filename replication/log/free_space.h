/* SPDX-License-Identifier: Apache-2.0 */
/* Free space on the store's disk, and the threshold below which writes are refused.
 *
 * RocksDB may abort the process on a full disk, so the disk must never fill up. */
#pragma once

#include <stdint.h>

#include "base/event/atomic_cell.h"

struct free_space {
    uint64_t free; /* bytes a process without privileges may still use */
    uint64_t size; /* bytes of the file system */
};

/* Returns 0 or -errno. One system call, about a microsecond. */
int free_space_read(const char *path, struct free_space *ret_space);

/* The default threshold: max(5 % of the disk, 1 GB). */
uint64_t free_space_default_min(uint64_t size);

/* Returns 0; ERR_NO_SPACE if less than min (0: the default) is free; ERR_STORAGE if the kernel
 * query fails. Stores the values read in free and size. */
int free_space_check(const char *path, uint64_t min, struct atomic_cell *free,
                     struct atomic_cell *size);
