/* SPDX-License-Identifier: Apache-2.0 */
/* An LD_PRELOAD library that makes disk syncs fail (tests/scenario/crash.py). From sync number
 * PRESENCED_SYNCS of the Raft log's files on, each sync fails with EIO and the unsynced data is
 * lost, because Linux drops pages that it could not write. The time of the first failure, in ms
 * of the monotonic clock, is written to the file PRESENCED_SYNC_FAILED.
 *
 * While the file PRESENCED_SYNCS_HANG exists, syncs wait (tests/support/faults/disk_faults.py):
 * those of the files whose path contains its text, and all if it is empty.
 *
 * RocksDB syncs a log on one thread at a time, so no lock is needed. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static struct {
    long count;
    ino_t file; /* the file synced last, and its size then */
    off_t size;
} synced;

static int path_has(int fd, const char *part)
{
    char entry[64], target[512];
    (void)snprintf(entry, sizeof(entry), "/proc/self/fd/%d", fd);
    const ssize_t size = readlink(entry, target, sizeof(target) - 1);
    if (size < 0)
        return 0;
    target[size] = '\0';
    return strstr(target, part) != NULL;
}

static int is_log(int fd)
{
    return path_has(fd, "/raftdb/") && path_has(fd, ".log");
}

static int is_hung(int fd)
{
    char part[128] = "";
    const char *path = getenv("PRESENCED_SYNCS_HANG");
    const int control = path ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    if (control < 0)
        return 0;
    const ssize_t size = read(control, part, sizeof(part) - 1);
    (void)close(control);
    return size >= 0 && path_has(fd, part);
}

static void wait_while_hung(int fd)
{
    while (is_hung(fd))
        (void)nanosleep(&(struct timespec){.tv_nsec = 50000000}, NULL);
}

int fsync(int fd)
{
    wait_while_hung(fd);
    return (int)syscall(SYS_fsync, fd);
}

static void tell_when(void)
{
    struct timespec now;
    const char *path = getenv("PRESENCED_SYNC_FAILED");
    const int fd = path ? open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600) : -1;
    if (fd < 0)
        return; /* not requested, or already written */
    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    (void)dprintf(fd, "%lld\n", (long long)now.tv_sec * 1000 + now.tv_nsec / 1000000);
    (void)close(fd);
}

/* NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name): libc has declared it. */
int fdatasync(int fd)
{
    struct stat st;
    const char *last = getenv("PRESENCED_SYNCS");
    wait_while_hung(fd);
    if (!last || !is_log(fd) || fstat(fd, &st) != 0)
        return (int)syscall(SYS_fdatasync, fd);
    if (st.st_ino != synced.file)
        synced.size = 0;
    synced.file = st.st_ino;
    if (++synced.count < strtol(last, NULL, 10)) {
        synced.size = st.st_size;
        return (int)syscall(SYS_fdatasync, fd);
    }
    if (ftruncate(fd, synced.size) != 0)
        abort(); /* cannot happen: the file is open for writing */
    tell_when();
    errno = EIO;
    return -1;
}
