/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/sim/crash/crash_journal.h"

#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include "base/event/rwlock.h"
#include "base/util/mem.h"

/* A file created while the journal was recording. */
struct journal_file {
    ino_t inode; /* may be reused: the newest file wins */
    uint32_t machine;
    char *path; /* at creation */
};

static struct {
    struct rwlock lock;
    const char *root; /* NULL: not recording */
    size_t root_size;
    struct crash_journal_item *items;
    size_t count, capacity;
    struct journal_file *files; /* file n is files[n - 1] */
    size_t file_count, file_capacity;
    const char *unsynced; /* see crash_journal_skip_syncs() */
} journal = {.lock = {PTHREAD_RWLOCK_INITIALIZER}};

/* ---- Recording --------------------------------------------------------------------------- */

uint32_t crash_journal_machine(const char *path, const char **ret_path)
{
    char *end = NULL;
    if (!journal.root || strncmp(path, journal.root, journal.root_size) != 0 ||
        strncmp(path + journal.root_size, "/m", 2) != 0)
        return 0;
    const unsigned long machine = strtoul(path + journal.root_size + 2, &end, 10);
    if (ret_path)
        *ret_path = *end == '/' ? end + 1 : end;
    return *end == '/' || !*end ? (uint32_t)machine : 0;
}

static char *journal_text(const char *text)
{
    return text ? mem_text(text, strlen(text)) : NULL;
}

static void journal_note(const struct crash_journal_item *item)
{
    if (journal.count == journal.capacity) {
        journal.capacity = journal.capacity ? journal.capacity * 2 : 4096;
        journal.items = mem_resized(journal.items, journal.capacity, sizeof(*journal.items));
    }
    struct crash_journal_item *noted = &journal.items[journal.count++];
    *noted = *item;
    noted->path = journal_text(item->path);
    noted->to = journal_text(item->to);
    if (item->bytes.size > 0)
        noted->bytes = span_of(mem_text(item->bytes.ptr, item->bytes.size), item->bytes.size);
}

static void journal_note_names(enum crash_journal_kind kind, const char *path, const char *to)
{
    const char *below = NULL, *to_below = NULL;
    const uint32_t machine = crash_journal_machine(path, &below);
    if (to && crash_journal_machine(to, &to_below) != machine)
        abort(); /* no link or rename crosses machines */
    if (machine)
        journal_note(&(struct crash_journal_item){
            .kind = kind, .machine = machine, .path = UNCONST(below), .to = UNCONST(to_below)});
}

static void journal_note_new_file(int fd, const char *path)
{
    struct stat st;
    const char *below = NULL;
    const uint32_t machine = crash_journal_machine(path, &below);
    if (fstat(fd, &st) != 0)
        abort();
    if (journal.file_count == journal.file_capacity) {
        journal.file_capacity = journal.file_capacity ? journal.file_capacity * 2 : 512;
        journal.files =
            mem_resized(journal.files, journal.file_capacity, sizeof(*journal.files));
    }
    journal.files[journal.file_count++] = (struct journal_file){
        .inode = st.st_ino, .machine = machine, .path = journal_text(below)};
    journal_note(&(struct crash_journal_item){.kind = CRASH_JOURNAL_MAKE,
                                              .machine = machine,
                                              .file = (uint32_t)journal.file_count,
                                              .path = UNCONST(below)});
}

/* The journal's number for an open file, or 0 if it is not tracked. */
static uint32_t journal_file_of(int fd)
{
    struct stat st;
    if (!journal.root || fstat(fd, &st) != 0 || !S_ISREG(st.st_mode))
        return 0;
    size_t at = journal.file_count;
    while (at > 0 && journal.files[at - 1].inode != st.st_ino)
        at--;
    return (uint32_t)at;
}

static void journal_note_change(enum crash_journal_kind kind, int fd, uint64_t offset,
                                struct span bytes)
{
    const uint32_t file = journal_file_of(fd);
    if (file)
        journal_note(&(struct crash_journal_item){.kind = kind,
                                                  .machine = journal.files[file - 1].machine,
                                                  .file = file,
                                                  .offset = offset,
                                                  .bytes = bytes});
}

static void journal_note_sync(int fd)
{
    char entry[64], target[512];
    struct stat st;
    const uint32_t file = journal_file_of(fd);
    const char *skipped = journal.unsynced;
    if (file && !(skipped && strstr(journal.files[file - 1].path, skipped)))
        journal_note_change(CRASH_JOURNAL_SYNC, fd, 0, SPAN_NONE);
    if (file || !journal.root || fstat(fd, &st) != 0 || !S_ISDIR(st.st_mode))
        return;
    (void)snprintf(entry, sizeof(entry), "/proc/self/fd/%d", fd);
    const ssize_t size = readlink(entry, target, sizeof(target) - 1);
    target[MAX(size, 0)] = '\0';
    if (!(skipped && strcmp(skipped, "/") == 0))
        journal_note_names(CRASH_JOURNAL_SYNC, target, NULL);
}

/* ---- Interface --------------------------------------------------------------------------- */

void crash_journal_begin(const char *root)
{
    journal.root_size = strlen(root);
    journal.root = root;
}

void crash_journal_end(void)
{
    rwlock_write(&journal.lock);
    journal.root = NULL;
    rwlock_leave(&journal.lock);
}

void crash_journal_cut(size_t count)
{
    for (; journal.count > count; journal.count--) {
        const struct crash_journal_item *item = &journal.items[journal.count - 1];
        free(item->path);
        free(item->to);
        free(UNCONST(item->bytes.ptr));
        if (item->kind == CRASH_JOURNAL_MAKE && item->file)
            free(journal.files[--journal.file_count].path);
    }
}

size_t crash_journal_count(void)
{
    return journal.count;
}

const struct crash_journal_item *crash_journal_item(size_t at)
{
    return &journal.items[at];
}

void crash_journal_skip_syncs(const char *part)
{
    journal.unsynced = part;
}

/* ---- Intercepted libc calls -------------------------------------------------------------- */

/* NOLINTBEGIN(readability-inconsistent-declaration-parameter-name,cert-dcl37-c): libc has
 * declared them. */

int open(const char *path, int flags, ...)
{
    mode_t mode = 0;
    if (flags & O_CREAT) {
        va_list arguments;
        va_start(arguments, flags);
        mode = (mode_t)va_arg(arguments, int);
        va_end(arguments);
    }
    rwlock_write(&journal.lock);
    const bool is_ours = crash_journal_machine(path, NULL) != 0;
    if (is_ours && strstr(path, "/OPTIONS-")) {
        /* RocksDB works without this file, and writing it takes half of the startup time. */
        rwlock_leave(&journal.lock);
        errno = EACCES;
        return -1;
    }
    const bool is_new = is_ours && (flags & O_CREAT) && access(path, F_OK) != 0;
    const int fd = openat(AT_FDCWD, path, flags, mode);
    if (fd >= 0 && is_new)
        journal_note_new_file(fd, path);
    else if (fd >= 0 && is_ours && (flags & O_TRUNC))
        journal_note_change(CRASH_JOURNAL_SIZE, fd, 0, SPAN_NONE);
    rwlock_leave(&journal.lock);
    return fd;
}

ssize_t pwrite(int fd, const void *bytes, size_t size, off_t offset)
{
    const struct iovec part = {.iov_base = UNCONST(bytes), .iov_len = size};
    rwlock_write(&journal.lock);
    const ssize_t done = pwritev(fd, &part, 1, offset);
    if (done > 0)
        journal_note_change(CRASH_JOURNAL_WRITE, fd, (uint64_t)offset,
                            span_of(bytes, (size_t)done));
    rwlock_leave(&journal.lock);
    return done;
}

ssize_t write(int fd, const void *bytes, size_t size)
{
    const struct iovec part = {.iov_base = UNCONST(bytes), .iov_len = size};
    rwlock_write(&journal.lock);
    const ssize_t done = writev(fd, &part, 1);
    if (done > 0 && journal_file_of(fd))
        journal_note_change(CRASH_JOURNAL_WRITE, fd,
                            (uint64_t)lseek(fd, 0, SEEK_CUR) - (uint64_t)done,
                            span_of(bytes, (size_t)done));
    rwlock_leave(&journal.lock);
    return done;
}

int ftruncate(int fd, off_t size)
{
    rwlock_write(&journal.lock);
    const int rc = ftruncate64(fd, size);
    if (rc == 0)
        journal_note_change(CRASH_JOURNAL_SIZE, fd, (uint64_t)size, SPAN_NONE);
    rwlock_leave(&journal.lock);
    return rc;
}

/* Preallocating blocks past the end of a file has no visible effect. */
int fallocate(int fd, int mode, off_t offset, off_t size)
{
    (void)fd, (void)offset, (void)size;
    if (!(mode & FALLOC_FL_KEEP_SIZE))
        abort();
    return 0;
}

int fdatasync(int fd)
{
    rwlock_write(&journal.lock);
    journal_note_sync(fd);
    rwlock_leave(&journal.lock);
    return 0;
}

int fsync(int fd)
{
    return fdatasync(fd);
}

/* Only starts writeback and guarantees nothing, so it is not recorded. */
int sync_file_range(int fd, off_t offset, off_t size, unsigned flags)
{
    (void)fd, (void)offset, (void)size, (void)flags;
    return 0;
}

/* Records a directory change if it succeeded, and releases the lock. */
static int journal_name(int rc, enum crash_journal_kind kind, const char *path, const char *to)
{
    const int error = errno;
    if (rc == 0)
        journal_note_names(kind, path, to);
    rwlock_leave(&journal.lock);
    errno = error;
    return rc;
}

int mkdir(const char *path, mode_t mode)
{
    rwlock_write(&journal.lock);
    return journal_name(mkdirat(AT_FDCWD, path, mode), CRASH_JOURNAL_MAKE, path, NULL);
}

int link(const char *path, const char *to)
{
    rwlock_write(&journal.lock);
    return journal_name(linkat(AT_FDCWD, path, AT_FDCWD, to, 0), CRASH_JOURNAL_LINK, path, to);
}

int rename(const char *path, const char *to)
{
    rwlock_write(&journal.lock);
    return journal_name(renameat(AT_FDCWD, path, AT_FDCWD, to), CRASH_JOURNAL_NAME, path, to);
}

int unlink(const char *path)
{
    rwlock_write(&journal.lock);
    return journal_name(unlinkat(AT_FDCWD, path, 0), CRASH_JOURNAL_DROP, path, NULL);
}

int rmdir(const char *path)
{
    rwlock_write(&journal.lock);
    return journal_name(unlinkat(AT_FDCWD, path, AT_REMOVEDIR), CRASH_JOURNAL_DROP, path, NULL);
}

int remove(const char *path)
{
    struct stat st;
    return lstat(path, &st) == 0 && S_ISDIR(st.st_mode) ? rmdir(path) : unlink(path);
}

/* NOLINTEND(readability-inconsistent-declaration-parameter-name,cert-dcl37-c) */
