/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/log/free_space.h"

#include <errno.h>
#include <sys/statvfs.h>

#include "base/sys/faults.h"
#include "base/util/err.h"

static constexpr uint64_t RESERVE_MIN_SIZE = 1000000000; /* of the default */
static constexpr uint64_t RESERVE_LEAST_SIZE = UINT64_C(256) << 20;
static constexpr uint64_t RESERVE_FLOOR_MAX = UINT64_C(256) << 20;

static struct atomic_cell reserve_setting;

int free_space_read(const char *path, struct free_space *ret_space)
{
    struct statvfs s;
    if (statvfs(path, &s) != 0)
        return -errno;
    ret_space->free = (uint64_t)s.f_bavail * s.f_frsize;
    ret_space->size = (uint64_t)(s.f_blocks - s.f_bfree + s.f_bavail) * s.f_frsize;
    if (FAULT("freespace.full"))
        ret_space->free = 0;
    return 0;
}

void free_space_set_reserve(uint64_t reserve)
{
    atomic_cell_set(&reserve_setting, reserve ? MAX(reserve, RESERVE_LEAST_SIZE) : 0);
}

uint64_t free_space_reserve(uint64_t size)
{
    const uint64_t set = atomic_cell_get(&reserve_setting);
    return set ? set : MAX(size / 20, RESERVE_MIN_SIZE);
}

uint64_t free_space_floor(uint64_t reserve)
{
    return MIN(reserve / 4, RESERVE_FLOOR_MAX);
}

int free_space_check(const char *path, uint64_t reserve, struct atomic_cell *free,
                     struct atomic_cell *size)
{
    struct free_space space = {0};
    if (free_space_read(path, &space) < 0)
        return ERR_STORAGE;
    atomic_cell_set(free, space.free);
    atomic_cell_set(size, space.size);
    reserve = reserve ? reserve : free_space_reserve(space.size);
    if (space.free < free_space_floor(reserve))
        return ERR_NO_SPACE;
    return space.free < reserve ? FREE_SPACE_IN_RESERVE : 0;
}
