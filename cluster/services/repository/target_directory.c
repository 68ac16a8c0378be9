/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/repository/target_directory.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/sys/dir_tree.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"

enum {
    DIRECTORY_READ_SIZE = 256 << 10,
    /* Written data is flushed in steps. One large flush would delay the Raft log's. */
    DIRECTORY_FLUSH_SIZE = 1 << 20,
};

static void directory_path(const struct target *t, const char *path, char ret_path[PATH_MAX])
{
    (void)snprintf(ret_path, PATH_MAX, "%.*s/%s", SPAN_ARG(t->location.path), path);
}

static int directory_fail(struct target *t, const char *verb, const char *path, int error)
{
    const char *hint = NULL;
    if (error == ENOSPC || error == EDQUOT)
        return target_fail(t, ERR_NO_SPACE, "free up space there, or keep fewer backups",
                           "the target is full: cannot write %s: %s", path, strerror(error));
    if (error == EROFS)
        hint = "under systemd, add the directory to the unit's ReadWritePaths=";
    else if (error == EACCES)
        hint = "check the directory's owner and mode";
    return target_fail(t, error == ENOENT ? ERR_NOT_FOUND : ERR_STORAGE, hint,
                       "cannot %s %s: %s", verb, path, strerror(error));
}

/* Syncs the folder that holds a path. Returns 0 or -errno. */
static int directory_sync_parent(char *path)
{
    char *slash = strrchr(path, '/');
    *slash = '\0';
    const int rc = dir_tree_sync(slash == path ? "/" : path);
    *slash = '/';
    return rc;
}

/* Never creates the target itself: if that is missing, a mount may have failed. */
static int directory_make_folders(struct target *t, char *path)
{
    for (char *slash = strchr(path + t->location.path.size + 1, '/'); slash;
         slash = strchr(slash + 1, '/')) {
        *slash = '\0';
        const int rc = mkdir(path, 0700) == 0 ? directory_sync_parent(path) : -errno;
        if (rc < 0 && rc != -EEXIST)
            return directory_fail(t, "create", path, -rc);
        *slash = '/';
    }
    return 0;
}

static int directory_write(int fd, struct span bytes)
{
    while (bytes.size > 0) {
        const ssize_t done = write(fd, bytes.ptr, bytes.size);
        if (done < 0 && errno != EINTR)
            return -1;
        bytes = span_from(bytes, done < 0 ? 0 : (size_t)done);
    }
    return 0;
}

static int directory_put_file(struct target *t, const char *path, target_source_fn source,
                              void *arg)
{
    char full[PATH_MAX];
    directory_path(t, path, full);
    int rc = directory_make_folders(t, full);
    if (rc < 0)
        return rc;
    CLEANUP(cleanup_close)
    const int fd = open(full, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0)
        return directory_fail(t, "create", full, errno);
    struct span bytes = SPAN("");
    for (size_t dirty = 0; (rc = source(&bytes, arg)) == 0 && bytes.size > 0;) {
        if (directory_write(fd, bytes) < 0)
            return directory_fail(t, "write", full, errno);
        dirty += bytes.size;
        if (dirty < DIRECTORY_FLUSH_SIZE)
            continue;
        (void)sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WRITE); /* fsync() reports errors */
        dirty = 0;
    }
    if (rc == 0 && fsync(fd) < 0)
        return directory_fail(t, "write", full, errno);
    (void)posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
    return rc;
}

static int directory_get(struct target *t, const char *path, target_sink_fn sink, void *arg)
{
    char full[PATH_MAX];
    directory_path(t, path, full);
    CLEANUP(cleanup_close) const int fd = open(full, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0)
        return directory_fail(t, "read", full, errno);
    CLEANUP(mem_release) char *buffer = mem_resized(NULL, DIRECTORY_READ_SIZE, 1);
    int rc = 0;
    for (ssize_t got = 0; rc == 0 && (got = read(fd, buffer, DIRECTORY_READ_SIZE)) != 0;) {
        if (got > 0)
            rc = sink(span_of(buffer, (size_t)got), arg);
        else if (errno != EINTR)
            rc = directory_fail(t, "read", full, errno);
    }
    (void)posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
    return rc;
}

static int directory_list(struct target *t, const char *path, target_entry_fn each, void *arg)
{
    char full[PATH_MAX];
    struct stat stat;
    directory_path(t, path, full);
    DIR *folder = opendir(full);
    if (!folder)
        return directory_fail(t, "read", full, errno);
    int rc = 0;
    const struct dirent *entry = NULL;
    for (errno = 0; rc == 0 && (entry = readdir(folder)) != NULL; errno = 0) {
        if (entry->d_name[0] == '.')
            continue;
        if (fstatat(dirfd(folder), entry->d_name, &stat, 0) == 0)
            rc = each(span_text(entry->d_name), (uint64_t)stat.st_size, arg);
        else if (errno != ENOENT)
            break;
    }
    if (rc == 0 && errno != 0)
        rc = directory_fail(t, "read", full, errno);
    (void)closedir(folder);
    return rc;
}

/* Never replaces a file. NFS lacks the flag, and some file systems also lack links. */
static int directory_move(const char *from, const char *to)
{
    const int rc = renameat2(AT_FDCWD, from, AT_FDCWD, to, RENAME_NOREPLACE);
    if (rc == 0 || errno != EINVAL)
        return rc;
    if (link(from, to) == 0)
        return unlink(from);
    if (access(to, F_OK) < 0)
        return rename(from, to);
    errno = EEXIST;
    return -1;
}

static int directory_rename(struct target *t, const char *from, const char *to)
{
    char old_path[PATH_MAX], new_path[PATH_MAX];
    directory_path(t, from, old_path);
    directory_path(t, to, new_path);
    const int rc =
        directory_move(old_path, new_path) == 0 ? directory_sync_parent(new_path) : -errno;
    return rc < 0 ? directory_fail(t, "rename", old_path, -rc) : 0;
}

static int directory_remove(struct target *t, const char *path)
{
    char full[PATH_MAX];
    directory_path(t, path, full);
    const int rc = unlink(full) == 0 ? directory_sync_parent(full) : -errno;
    return rc < 0 ? directory_fail(t, "delete", full, -rc) : 0;
}

const struct target_ops target_directory_ops = {.put = directory_put_file,
                                                .get = directory_get,
                                                .list = directory_list,
                                                .rename = directory_rename,
                                                .remove = directory_remove};
