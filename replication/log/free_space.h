/* SPDX-License-Identifier: Apache-2.0 */
/* Free space on the store's disk.
 *
 * Below the reserve, a node refuses what users would store, and keeps the rest of the space for
 * logins, administration and deletion. Below the minimum it refuses everything, because RocksDB
 * may abort the process on a full disk. Threads: any. */
#pragma once

#include <stdint.h>

#include "base/event/atomic_cell.h"

enum { FREE_SPACE_IN_RESERVE = 1 };

struct free_space {
    uint64_t free; /* bytes a process without privileges may still use */
    uint64_t size; /* used and free bytes; as in df(1), reserved blocks do not count */
};

/* Returns 0 or -errno. One system call, about a microsecond. */
int free_space_read(const char *path, struct free_space *ret_space);

/* Sets the reserve of this process, at least 256 MiB. 0: max(5 % of the disk, 1 GB). */
void free_space_set_reserve(uint64_t reserve);

/* The reserve on a disk of this size. */
uint64_t free_space_reserve(uint64_t size);
uint64_t free_space_floor(uint64_t reserve);

/* Returns 0; FREE_SPACE_IN_RESERVE; ERR_NO_SPACE below the minimum; or ERR_STORAGE if the
 * kernel query fails. reserve 0: free_space_reserve(). Stores the values read in free and size.
 */
int free_space_check(const char *path, uint64_t reserve, struct atomic_cell *free,
                     struct atomic_cell *size);
