/* SPDX-License-Identifier: Apache-2.0 */
#include "base/sys/dir_tree.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <stdio.h>
#include <unistd.h>

enum { OPEN_DIRECTORIES_MAX = 8 };

static int remove_one(const char *path, const struct stat *st, int type, struct FTW *walk)
{
    (void)st, (void)type, (void)walk;
    return remove(path) == 0 || errno == ENOENT ? 0 : -errno;
}

int dir_tree_remove(const char *path)
{
    const int rc = nftw(path, remove_one, OPEN_DIRECTORIES_MAX, FTW_DEPTH | FTW_PHYS);
    if (rc == -1)
        return errno == ENOENT ? 0 : -errno;
    return rc;
}

int dir_tree_sync(const char *path)
{
    const int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return -errno;
    const int rc = fsync(fd) == 0 ? 0 : -errno;
    (void)close(fd);
    return rc;
}
