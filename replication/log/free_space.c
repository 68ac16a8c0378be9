/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/log/free_space.h"

#include <errno.h>
#include <sys/statvfs.h>

#include "base/sys/faults.h"
#include "base/util/err.h"

#define RESERVE_MIN_SIZE UINT64_C(1000000000)

int free_space_read(const char *path, struct free_space *ret_space)
{
    struct statvfs s;
    if (statvfs(path, &s) != 0)
        return -errno;
    ret_space->free = (uint64_t)s.f_bavail * s.f_frsize;
    ret_space->size = (uint64_t)s.f_blocks * s.f_frsize;
    if (FAULT("freespace.full"))
        ret_space->free = 0;
    return 0;
}

uint64_t free_space_default_min(uint64_t size)
{
    const uint64_t share = size / 20;
    return MAX(share, RESERVE_MIN_SIZE);
}

int free_space_check(const char *path, uint64_t min, struct atomic_cell *free,
                     struct atomic_cell *size)
{
    struct free_space space = {0};
    if (free_space_read(path, &space) < 0)
        return ERR_STORAGE;
    atomic_cell_set(free, space.free);
    atomic_cell_set(size, space.size);
    return space.free < (min ? min : free_space_default_min(space.size)) ? ERR_NO_SPACE : 0;
}
