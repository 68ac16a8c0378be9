/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/transfer/file_store.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/sys/dir_tree.h"
#include "base/sys/fd_budget.h"
#include "base/util/cleanup.h"
#include "base/util/cursor.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "base/util/strbuf.h"
#include "cluster/transfer/file_label.h"
#include "cluster/transfer/file_mark.h"
#include "replication/log/crc32c.h"
#include "replication/log/free_space.h"

#define FILE_STORE_DRAFT ".part"
#define FILE_STORE_SUMS  ".sums"

/* ---- Paths ------------------------------------------------------------------------------- */

bool file_store_is_id(struct span id)
{
    for (size_t i = 0; i < id.size; i++)
        if (!(id.ptr[i] >= '0' && id.ptr[i] <= '9') && !(id.ptr[i] >= 'a' && id.ptr[i] <= 'f'))
            return false;
    return id.size == FILE_STORE_ID_SIZE;
}

static int file_store_path(const char *data_dir, struct span id, const char *ending,
                           char ret_path[FILE_STORE_PATH_SIZE])
{
    if (!file_store_is_id(id)) /* only hex digits may reach a path */
        return ERR_INVALID;
    const int size = snprintf(ret_path, FILE_STORE_PATH_SIZE, "%s/uploads/%.2s/%.*s%s",
                              data_dir, id.ptr, SPAN_ARG(id), ending);
    return size < FILE_STORE_PATH_SIZE ? 0 : ERR_TOO_BIG;
}

/* The folder of a path. */
static void file_store_folder(const char *path, char ret_folder[FILE_STORE_PATH_SIZE])
{
    const char *end = strrchr(path, '/');
    (void)snprintf(ret_folder, FILE_STORE_PATH_SIZE, "%.*s", (int)(end - path), path);
}

static int file_store_make_folder(const char *path)
{
    char folder[FILE_STORE_PATH_SIZE], uploads[FILE_STORE_PATH_SIZE];
    file_store_folder(path, folder);
    const char *inner = folder;
    file_store_folder(inner, uploads);
    if ((mkdir(uploads, 0700) < 0 && errno != EEXIST) ||
        (mkdir(folder, 0700) < 0 && errno != EEXIST))
        return -errno;
    return 0;
}

/* ---- Disk access ----------------------------------------------------------------------------
 */

/* Like open(). Each transfer keeps its file open, so these count like connections. */
static int file_store_open_within_budget(const char *path, int flags)
{
    const int fd = open(path, flags | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0 || fd_budget_admits(fd, FD_BUDGET_NODE))
        return fd;
    (void)close(fd);
    if (flags & O_CREAT)
        (void)unlink(path);
    errno = EMFILE;
    return -1;
}

bool file_store_has_space(const char *data_dir, uint64_t size)
{
    struct free_space space;
    if (free_space_read(data_dir, &space) < 0)
        return false;
    return space.free > size && space.free - size > 2 * free_space_reserve(space.size);
}

static int file_store_write_at(int fd, uint64_t offset, struct span bytes)
{
    while (bytes.size > 0) {
        const ssize_t done = pwrite(fd, bytes.ptr, bytes.size, (off_t)offset);
        if (done < 0 && errno == EINTR)
            continue;
        if (done < 0)
            return errno == ENOSPC || errno == EDQUOT ? ERR_NO_SPACE : -errno;
        offset += (uint64_t)done;
        bytes = span_from(bytes, (size_t)done);
    }
    return 0;
}

static int file_store_write_label(int fd, const struct file_store_label *label)
{
    CLEANUP(strbuf_done) struct strbuf head = {0};
    file_label_write(label, &head);
    return file_store_write_at(fd, 0, strbuf_span(&head));
}

/* Reads exactly size bytes. ERR_CORRUPT: the file is shorter, or a sector is unreadable. */
static int file_store_read_at(int fd, uint64_t offset, void *bytes, size_t size)
{
    for (size_t done = 0; done < size;) {
        const ssize_t more =
            pread(fd, (char *)bytes + done, size - done, (off_t)(offset + done));
        if (more < 0 && errno == EINTR)
            continue;
        if (more == 0 || (more < 0 && (errno == EIO || errno == EBADMSG || errno == EUCLEAN)))
            return ERR_CORRUPT;
        if (more < 0)
            return -errno;
        done += (size_t)more;
    }
    return 0;
}

/* Tries twice, because a read may overlap file_store_set_checksum(). */
static int file_store_read_label(int fd, struct file_store_label *ret_label)
{
    char head[FILE_STORE_LABEL_SIZE];
    int rc = ERR_CORRUPT;
    for (int i = 0; i < 2 && rc == ERR_CORRUPT; i++) {
        rc = file_store_read_at(fd, 0, head, sizeof(head));
        if (rc == 0)
            rc = file_label_read(span_of(head, sizeof(head)), ret_label);
    }
    return rc;
}

/* The label, if the file has the size that it states. */
static int file_store_check_label(int fd, struct file_store_label *ret_label)
{
    struct stat stat;
    const int rc = file_store_read_label(fd, ret_label);
    if (rc < 0)
        return rc;
    if (fstat(fd, &stat) < 0)
        return -errno;
    return (uint64_t)stat.st_size == FILE_STORE_LABEL_SIZE + ret_label->size ? 0 : ERR_CORRUPT;
}

static int file_store_open_damaged(const char *data_dir, struct span id,
                                   char ret_path[FILE_STORE_PATH_SIZE])
{
    return file_mark_path(data_dir, FILE_MARK_DAMAGED, id, ret_path) < 0
               ? -1
               : open(ret_path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
}

/* ---- Checksums --------------------------------------------------------------------------- */

int file_store_sum(int fd, uint64_t offset, uint64_t size, uint32_t *crc)
{
    CLEANUP(mem_release) char *block = mem_resized(NULL, FILE_STORE_BLOCK_SIZE, 1);
    for (uint64_t at = 0; at < size; at += FILE_STORE_BLOCK_SIZE) {
        const size_t part = MIN(size - at, (uint64_t)FILE_STORE_BLOCK_SIZE);
        const int rc = file_store_read_at(fd, FILE_STORE_LABEL_SIZE + offset + at, block, part);
        if (rc < 0)
            return rc;
        *crc = crc32c_add(*crc, span_of(block, part));
    }
    return 0;
}

/* Reads the whole content, and appends the CRC up to the end of each block. Verifies the
 * label's checksum, or else sets it. */
static int file_store_sum_blocks(int fd, struct file_store_label *label,
                                 struct strbuf *ret_sums)
{
    uint32_t crc = 0;
    for (uint64_t at = 0; at < label->size; at += FILE_STORE_BLOCK_SIZE) {
        const int rc = file_store_sum(
            fd, at, MIN(label->size - at, (uint64_t)FILE_STORE_BLOCK_SIZE), &crc);
        if (rc < 0)
            return rc;
        file_label_add_crc(ret_sums, crc);
    }
    if (label->has_checksum && label->checksum != crc)
        return ERR_CORRUPT;
    label->has_checksum = true;
    label->checksum = crc;
    return 0;
}

/* Not synced, and a failure only costs time. */
static void file_store_save_sums(const char *data_dir, struct span id,
                                 const struct strbuf *sums)
{
    char path[FILE_STORE_PATH_SIZE];
    if (sums->size <= sizeof(uint32_t) ||
        file_store_path(data_dir, id, FILE_STORE_SUMS, path) < 0)
        return;
    CLEANUP(cleanup_close)
    const int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd >= 0)
        (void)file_store_write_at(fd, 0, strbuf_span(sums));
}

/* Whether a block matches. sums may be incomplete. */
static bool file_store_block_matches(const struct file_store_label *label, struct span sums,
                                     uint64_t number, struct span block)
{
    if (label->size <= FILE_STORE_BLOCK_SIZE)
        return crc32c_add(0, block) == label->checksum;
    if (sums.size < (number + 1) * sizeof(uint32_t))
        return false;
    struct cursor last = cursor_of(sums.ptr + sums.size - sizeof(uint32_t), sizeof(uint32_t));
    const size_t from = (number > 0 ? number - 1 : 0) * sizeof(uint32_t);
    struct cursor c = cursor_of(sums.ptr + from, sums.size - from);
    const uint32_t before = number > 0 ? cursor_u32be(&c) : 0;
    return cursor_u32be(&last) == label->checksum &&
           crc32c_add(before, block) == cursor_u32be(&c);
}

static void file_store_load_sums(const char *data_dir, struct span id, uint64_t file_size,
                                 struct strbuf *ret_sums)
{
    char path[FILE_STORE_PATH_SIZE];
    const size_t size =
        (file_size + FILE_STORE_BLOCK_SIZE - 1) / FILE_STORE_BLOCK_SIZE * sizeof(uint32_t);
    if (size <= sizeof(uint32_t) || file_store_path(data_dir, id, FILE_STORE_SUMS, path) < 0)
        return;
    CLEANUP(cleanup_close) const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (fd >= 0 && file_store_read_at(fd, 0, strbuf_reserve(ret_sums, size), size) == 0)
        ret_sums->size = size;
}

int file_store_set_checksum(const char *data_dir, struct span id, struct file_store_label label,
                            uint32_t checksum)
{
    char path[FILE_STORE_PATH_SIZE];
    int rc = file_store_path(data_dir, id, "", path);
    if (rc < 0)
        return rc;
    CLEANUP(cleanup_close) const int fd = open(path, O_WRONLY | O_CLOEXEC | O_NOFOLLOW);
    if (fd < 0)
        return -errno;
    label.has_checksum = true;
    label.checksum = checksum;
    rc = file_store_write_label(fd, &label); /* within one sector, so a crash cannot tear it */
    return rc == 0 && fdatasync(fd) < 0 ? -errno : rc;
}

void file_store_set_aside(const char *data_dir, struct span id, int fd)
{
    char path[FILE_STORE_PATH_SIZE];
    if (file_store_path(data_dir, id, "", path) == 0)
        file_mark_set_aside(data_dir, id, path, fd);
}

bool file_store_reinstate(const char *data_dir, struct span id)
{
    char aside[FILE_STORE_PATH_SIZE], path[FILE_STORE_PATH_SIZE];
    CLEANUP(strbuf_done) struct strbuf sums = {0};
    struct file_store_label label = {0};
    CLEANUP(cleanup_close) const int fd = file_store_open_damaged(data_dir, id, aside);
    return fd >= 0 && file_store_check_label(fd, &label) == 0 && label.has_checksum &&
           file_store_sum_blocks(fd, &label, &sums) == 0 &&
           file_store_path(data_dir, id, "", path) == 0 && rename(aside, path) == 0;
}

/* ---- Writing ----------------------------------------------------------------------------- */

/* A writer locks its draft before the first write, so one that has content and no lock was left
 * by a crash. */
static void file_store_remove_stale(const char *path)
{
    struct stat stat;
    CLEANUP(cleanup_close) const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (fd >= 0 && fstat(fd, &stat) == 0 && stat.st_size > 0 &&
        flock(fd, LOCK_EX | LOCK_NB) == 0 && fstat(fd, &stat) == 0 && stat.st_nlink == 1)
        (void)unlink(path);
}

static int file_store_begin(const char *data_dir, struct span id,
                            const struct file_store_label *label, bool is_copy,
                            struct file_store_draft *ret_draft)
{
    struct file_store_draft draft = {.data_dir = data_dir, .label = *label, .is_copy = is_copy};
    struct file_store_label former = {0};
    char path[FILE_STORE_PATH_SIZE], aside[FILE_STORE_PATH_SIZE];
    int rc = file_store_path(data_dir, id, "", path);
    if (rc == 0)
        rc = file_store_path(data_dir, id, FILE_STORE_DRAFT, draft.path);
    if (rc < 0)
        return rc;
    memcpy(draft.id, id.ptr, sizeof(draft.id));
    CLEANUP(cleanup_close) const int damaged = file_store_open_damaged(data_dir, id, aside);
    if (access(path, F_OK) == 0 || (damaged >= 0 && !is_copy))
        return ERR_EXISTS;
    if (damaged >= 0 && file_store_read_label(damaged, &former) == 0 && former.has_checksum)
        draft.label = former; /* also verifies a copy that comes without a checksum */
    if (draft.label.size != label->size)
        return ERR_CORRUPT;
    if (!file_store_has_space(data_dir, label->size))
        return ERR_NO_SPACE;
    rc = file_store_make_folder(path);
    if (rc < 0)
        return rc;
    file_store_remove_stale(draft.path);
    draft.fd = file_store_open_within_budget(draft.path, O_RDWR | O_CREAT | O_EXCL);
    if (draft.fd < 0)
        return errno == EEXIST ? ERR_EXISTS : -errno;
    draft.is_open = true;
    (void)flock(draft.fd, LOCK_EX);
    rc = file_store_write_label(draft.fd, &draft.label);
    if (rc < 0) {
        file_store_drop(&draft);
        return rc;
    }
    *ret_draft = draft;
    return 0;
}

int file_store_create(const char *data_dir, struct span id,
                      const struct file_store_label *label, struct file_store_draft *ret_draft)
{
    return file_store_begin(data_dir, id, label, false, ret_draft);
}

int file_store_create_copy(const char *data_dir, struct span id,
                           const struct file_store_label *label,
                           struct file_store_draft *ret_draft)
{
    return file_store_begin(data_dir, id, label, true, ret_draft);
}

int file_store_write(const struct file_store_draft *draft, uint64_t offset, struct span bytes)
{
    return file_store_write_at(draft->fd, FILE_STORE_LABEL_SIZE + offset, bytes);
}

int file_store_read_draft(const struct file_store_draft *draft, uint64_t offset, void *bytes,
                          size_t size)
{
    const ssize_t got = pread(draft->fd, bytes, size, (off_t)(FILE_STORE_LABEL_SIZE + offset));

    return got < 0 ? -errno : (size_t)got == size ? 0 : ERR_STORAGE;
}

void file_store_drop(struct file_store_draft *draft)
{
    if (!draft->is_open)
        return;
    (void)unlink(draft->path);
    (void)close(draft->fd);
    draft->is_open = false;
}

int file_store_finish(struct file_store_draft *draft)
{
    char path[FILE_STORE_PATH_SIZE], folder[FILE_STORE_PATH_SIZE];
    (void)snprintf(path, sizeof(path), "%.*s",
                   (int)(strlen(draft->path) - strlen(FILE_STORE_DRAFT)), draft->path);
    file_store_folder(path, folder);
    const struct span id = span_of(draft->id, sizeof(draft->id));
    const bool is_unchecked = draft->is_copy && !draft->label.has_checksum;
    CLEANUP(strbuf_done) struct strbuf sums = {0};
    int rc = is_unchecked ? 0 : file_store_sum_blocks(draft->fd, &draft->label, &sums);
    if (rc == 0 && !draft->is_copy)
        rc = file_store_write_label(draft->fd, &draft->label);
    if (rc == 0 && fsync(draft->fd) < 0)
        rc = -errno;
    /* Unlike rename(), link() never replaces an existing file with this id. */
    if (rc == 0 && link(draft->path, path) < 0)
        rc = errno == EEXIST ? ERR_EXISTS : -errno;
    file_store_drop(draft);
    if (rc == 0)
        rc = dir_tree_sync(folder);
    if (rc < 0)
        return rc;
    file_store_save_sums(draft->data_dir, id, &sums);
    file_mark_clear(draft->data_dir, FILE_MARK_DAMAGED, id);
    if (is_unchecked) /* if this fails, the scrub finds it */
        (void)file_mark_set(draft->data_dir, FILE_MARK_UNCHECKED, id);
    return 0;
}

/* ---- Reading ---------------------------------------------------------------------------- */

int file_store_open(const char *data_dir, struct span id, struct file_store_label *ret_label,
                    int *ret_fd)
{
    char path[FILE_STORE_PATH_SIZE];
    if (file_store_path(data_dir, id, "", path) < 0)
        return ERR_NOT_FOUND;
    const int fd = file_store_open_within_budget(path, O_RDONLY);
    if (fd < 0 && errno != ENOENT)
        return -errno;
    if (fd < 0)
        return file_mark_path(data_dir, FILE_MARK_DAMAGED, id, path) == 0 &&
                       access(path, F_OK) == 0
                   ? ERR_CORRUPT
                   : ERR_NOT_FOUND;
    const int rc = file_store_check_label(fd, ret_label);
    if (rc == ERR_CORRUPT)
        file_store_set_aside(data_dir, id, fd);
    if (rc < 0)
        (void)close(fd);
    else
        *ret_fd = fd;
    return rc;
}

static long file_store_read_blocks(const char *data_dir, struct span id, int fd,
                                   uint64_t offset, char *bytes, size_t size)
{
    CLEANUP(mem_release) char *buffer = mem_resized(NULL, FILE_STORE_BLOCK_SIZE, 1);
    CLEANUP(strbuf_done) struct strbuf sums = {0};
    struct file_store_label label = {0};
    size_t done = 0;
    int rc = file_store_check_label(fd, &label);
    if (rc == 0 && label.has_checksum)
        file_store_load_sums(data_dir, id, label.size, &sums);
    while (rc == 0 && done < size && offset + done < label.size) {
        const uint64_t number = (offset + done) / FILE_STORE_BLOCK_SIZE;
        const uint64_t start = number * FILE_STORE_BLOCK_SIZE;
        const struct span block =
            span_of(buffer, MIN(label.size - start, (uint64_t)FILE_STORE_BLOCK_SIZE));
        rc = file_store_read_at(fd, FILE_STORE_LABEL_SIZE + start, buffer, block.size);
        if (rc == 0 && label.has_checksum &&
            !file_store_block_matches(&label, strbuf_span(&sums), number, block)) {
            strbuf_clear(&sums);
            rc = file_store_sum_blocks(fd, &label, &sums);
            if (rc == 0)
                file_store_save_sums(data_dir, id, &sums);
            if (rc == 0 && !file_store_block_matches(&label, strbuf_span(&sums), number, block))
                rc = ERR_CORRUPT;
        }
        if (rc < 0)
            break;
        const size_t skipped = offset + done - start;
        const size_t count = MIN(block.size - skipped, size - done);
        memcpy(bytes + done, buffer + skipped, count);
        done += count;
    }
    return rc < 0 ? rc : (long)done;
}

long file_store_read(const char *data_dir, struct span id, int fd, uint64_t offset, void *bytes,
                     size_t size)
{
    const long done = file_store_read_blocks(data_dir, id, fd, offset, bytes, size);
    if (done == ERR_CORRUPT)
        file_store_set_aside(data_dir, id, fd);
    return done;
}

static int file_store_list_in(const char *path, const char *prefix, struct strbuf *ret_entries)
{
    struct stat stat;
    DIR *files = opendir(path);
    if (!files)
        return errno == ENOENT ? 0 : -errno;
    const struct dirent *entry = NULL;
    for (errno = 0; (entry = readdir(files)) != NULL; errno = 0) {
        if (!file_store_is_id(span_text(entry->d_name)) ||
            memcmp(entry->d_name, prefix, 2) != 0 ||
            fstatat(dirfd(files), entry->d_name, &stat, AT_SYMLINK_NOFOLLOW) < 0)
            continue;
        strbuf_add_text(ret_entries, entry->d_name);
        /* A truncated file is listed too, so that a reader finds the damage. */
        strbuf_add_u64be(ret_entries, stat.st_size > FILE_STORE_LABEL_SIZE
                                          ? (uint64_t)stat.st_size - FILE_STORE_LABEL_SIZE
                                          : 1);
    }
    const int rc = -errno;
    (void)closedir(files);
    return rc;
}

int file_store_list(const char *data_dir, unsigned folder, enum file_store_listing listing,
                    struct strbuf *ret_entries)
{
    char path[FILE_STORE_PATH_SIZE], prefix[16];
    (void)snprintf(prefix, sizeof(prefix), "%02x", folder);
    if (snprintf(path, sizeof(path), "%s/uploads/%s", data_dir, prefix) >= (int)sizeof(path))
        return -ENAMETOOLONG;
    int rc = file_store_list_in(path, prefix, ret_entries);
    if (rc < 0 || listing == FILE_STORE_LIST_UNDAMAGED)
        return rc;
    rc = file_mark_path(data_dir, FILE_MARK_DAMAGED, SPAN(""), path);
    return rc < 0 ? rc : file_store_list_in(path, prefix, ret_entries);
}

/* ---- Removal ---------------------------------------------------------------------------- */

void file_store_remove(const char *data_dir, struct span id)
{
    char path[FILE_STORE_PATH_SIZE];
    if (file_store_path(data_dir, id, "", path) == 0)
        (void)unlink(path);
    if (file_store_path(data_dir, id, FILE_STORE_SUMS, path) == 0)
        (void)unlink(path);
}

void file_store_remove_all(const char *data_dir, struct span id)
{
    char path[FILE_STORE_PATH_SIZE];
    file_store_remove(data_dir, id);
    if (file_store_path(data_dir, id, FILE_STORE_DRAFT, path) == 0)
        (void)unlink(path);
}
