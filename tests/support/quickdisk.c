/* SPDX-License-Identifier: Apache-2.0 */
/* Makes disk access fast for the unit tests. Power cuts are tested elsewhere (tests/sim/crash).
 *
 * A new state database is a copy of an empty one, because RocksDB needs up to a second to
 * create its many column families. The linker redirects calls of rocks_open() here
 * (tests/tests.cmake), and blankstate_main.c creates the database to copy. Syncs do nothing. */
#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>
#include <uv.h>

#include "replication/log/rocks.h"
#include "replication/state/keyspace.h"

enum { QUICKDISK_PATH_SIZE = 512 };

static void quickdisk_copy_file(const char *name, const char *to)
{
    char source[QUICKDISK_PATH_SIZE], target[QUICKDISK_PATH_SIZE];
    uv_fs_t request;
    (void)snprintf(source, sizeof(source), "%s/%s", BLANKSTATE, name);
    (void)snprintf(target, sizeof(target), "%s/%s", to, name);
    if (uv_fs_copyfile(NULL, &request, source, target, 0, NULL) < 0)
        abort();
    uv_fs_req_cleanup(&request);
}

static void quickdisk_copy(const char *to)
{
    DIR *blank = opendir(BLANKSTATE);
    if (!blank)
        abort();
    for (const struct dirent *file = readdir(blank); file; file = readdir(blank))
        if (file->d_name[0] != '.')
            quickdisk_copy_file(file->d_name, to);
    (void)closedir(blank);
}

/* NOLINTBEGIN(readability-identifier-naming): ld names them. */

int __real_rocks_open(const struct rocks_config *config, struct rocks *ret_rocks,
                      struct strbuf *why);
int __wrap_rocks_open(const struct rocks_config *config, struct rocks *ret_rocks,
                      struct strbuf *why);
int __wrap_rocks_open(const struct rocks_config *config, struct rocks *ret_rocks,
                      struct strbuf *why)
{
    const bool is_state = config->family_count == KEYSPACE_CF_COUNT + 1;
    if (is_state && config->may_create && mkdir(config->path, 0700) == 0)
        quickdisk_copy(config->path);
    return __real_rocks_open(config, ret_rocks, why);
}

/* NOLINTEND(readability-identifier-naming) */

/* These override the C library's functions, for RocksDB too. */
int fsync(int fd)
{
    (void)fd;
    return 0;
}

int fdatasync(int fildes)
{
    (void)fildes;
    return 0;
}
