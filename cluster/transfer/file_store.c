/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/transfer/file_store.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/sys/dir_tree.h"
#include "base/sys/fd_budget.h"
#include "base/util/cleanup.h"
#include "base/util/cursor.h"
#include "base/util/err.h"
#include "base/util/strbuf.h"
#include "base/util/utf8.h"
#include "replication/log/free_space.h"

#define FILE_STORE_MAGIC "PSFILE1\n"
#define FILE_STORE_DRAFT ".part"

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

/* ---- Labels ----------------------------------------------------------------------------- */

void file_store_label_write(const struct file_store_label *label, struct strbuf *out)
{
    const struct span type = utf8_cut(span_text(label->type), FILE_STORE_TYPE_SIZE - 1);
    strbuf_add_text(out, FILE_STORE_MAGIC);
    strbuf_add_u64be(out, label->size);
    strbuf_add_u64be(out, label->created_us);
    strbuf_add_u64be(out, label->origin);
    strbuf_add_byte(out, (char)type.size);
    strbuf_add(out, type);
    while (out->size < FILE_STORE_LABEL_SIZE)
        strbuf_add_byte(out, '\0');
}

static uint64_t label_number(struct cursor *c)
{
    const uint64_t high = cursor_u32be(c);
    return high << 32U | cursor_u32be(c);
}

int file_store_label_read(struct span bytes, struct file_store_label *ret_label)
{
    struct cursor c = cursor_of(bytes.ptr, bytes.size);
    const uint8_t *magic = cursor_take(&c, sizeof(FILE_STORE_MAGIC) - 1);
    struct file_store_label label = {0};
    if (!magic || memcmp(magic, FILE_STORE_MAGIC, sizeof(FILE_STORE_MAGIC) - 1) != 0)
        return ERR_CORRUPT;
    label.size = label_number(&c);
    label.created_us = label_number(&c);
    label.origin = label_number(&c);
    const size_t size = cursor_u8(&c);
    const uint8_t *type = cursor_take(&c, size);
    if (!type || size >= FILE_STORE_TYPE_SIZE)
        return ERR_CORRUPT;
    memcpy(label.type, type, size);
    *ret_label = label;
    return 0;
}

/* ---- Writing ---------------------------------------------------------------------------- */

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

int file_store_create(const char *data_dir, struct span id,
                      const struct file_store_label *label, struct file_store_draft *ret_draft)
{
    struct file_store_draft draft = {0};
    char path[FILE_STORE_PATH_SIZE];
    CLEANUP(strbuf_done) struct strbuf head = {0};
    int rc = file_store_path(data_dir, id, "", path);
    if (rc == 0)
        rc = file_store_path(data_dir, id, FILE_STORE_DRAFT, draft.path);
    if (rc < 0)
        return rc;
    if (access(path, F_OK) == 0)
        return ERR_EXISTS;
    if (!file_store_has_space(data_dir, label->size))
        return ERR_NO_SPACE;
    rc = file_store_make_folder(path);
    if (rc < 0)
        return rc;
    draft.fd = file_store_open_within_budget(draft.path, O_WRONLY | O_CREAT | O_EXCL);
    if (draft.fd < 0)
        return errno == EEXIST ? ERR_EXISTS : -errno;
    draft.is_open = true;
    file_store_label_write(label, &head);
    rc = file_store_write_at(draft.fd, 0, strbuf_span(&head));
    if (rc < 0) {
        file_store_drop(&draft);
        return rc;
    }
    *ret_draft = draft;
    return 0;
}

int file_store_write(const struct file_store_draft *draft, uint64_t offset, struct span bytes)
{
    return file_store_write_at(draft->fd, FILE_STORE_LABEL_SIZE + offset, bytes);
}

void file_store_drop(struct file_store_draft *draft)
{
    if (!draft->is_open)
        return;
    (void)close(draft->fd);
    (void)unlink(draft->path);
    draft->is_open = false;
}

int file_store_finish(struct file_store_draft *draft)
{
    char path[FILE_STORE_PATH_SIZE], folder[FILE_STORE_PATH_SIZE];
    (void)snprintf(path, sizeof(path), "%.*s",
                   (int)(strlen(draft->path) - strlen(FILE_STORE_DRAFT)), draft->path);
    file_store_folder(path, folder);
    int rc = fsync(draft->fd) < 0 ? -errno : 0;
    /* Unlike rename(), link() never replaces an existing file with this id. */
    if (rc == 0 && link(draft->path, path) < 0)
        rc = errno == EEXIST ? ERR_EXISTS : -errno;
    file_store_drop(draft);
    return rc < 0 ? rc : dir_tree_sync(folder);
}

/* ---- Reading ---------------------------------------------------------------------------- */

static long file_store_read_at(int fd, uint64_t offset, void *bytes, size_t size)
{
    size_t done = 0;
    while (done < size) {
        const ssize_t more =
            pread(fd, (char *)bytes + done, size - done, (off_t)(offset + done));
        if (more < 0 && errno == EINTR)
            continue;
        if (more < 0)
            return -errno;
        if (more == 0)
            break;
        done += (size_t)more;
    }
    return (long)done;
}

int file_store_open(const char *data_dir, struct span id, struct file_store_label *ret_label,
                    int *ret_fd)
{
    char path[FILE_STORE_PATH_SIZE], head[FILE_STORE_LABEL_SIZE];
    struct stat stat;
    if (file_store_path(data_dir, id, "", path) < 0)
        return ERR_NOT_FOUND;
    const int fd = file_store_open_within_budget(path, O_RDONLY);
    if (fd < 0)
        return errno == ENOENT ? ERR_NOT_FOUND : -errno;
    const long size = file_store_read_at(fd, 0, head, sizeof(head));
    int rc = size == sizeof(head)
                 ? file_store_label_read(span_of(head, sizeof(head)), ret_label)
                 : ERR_CORRUPT;
    if (rc == 0 && (fstat(fd, &stat) < 0 ||
                    (uint64_t)stat.st_size != FILE_STORE_LABEL_SIZE + ret_label->size))
        rc = ERR_CORRUPT;
    if (rc < 0)
        (void)close(fd);
    else
        *ret_fd = fd;
    return rc;
}

long file_store_read(int fd, uint64_t offset, void *bytes, size_t size)
{
    return file_store_read_at(fd, FILE_STORE_LABEL_SIZE + offset, bytes, size);
}

int file_store_list(const char *data_dir, unsigned folder, struct strbuf *ret_entries)
{
    char path[FILE_STORE_PATH_SIZE];
    struct stat stat;
    if (snprintf(path, sizeof(path), "%s/uploads/%02x", data_dir, folder) >= (int)sizeof(path))
        return -ENAMETOOLONG;
    DIR *files = opendir(path);
    if (!files)
        return errno == ENOENT ? 0 : -errno;
    const struct dirent *entry = NULL;
    for (errno = 0; (entry = readdir(files)) != NULL; errno = 0) {
        if (!file_store_is_id(span_text(entry->d_name)) ||
            fstatat(dirfd(files), entry->d_name, &stat, AT_SYMLINK_NOFOLLOW) < 0 ||
            stat.st_size <= FILE_STORE_LABEL_SIZE)
            continue;
        strbuf_add_text(ret_entries, entry->d_name);
        strbuf_add_u64be(ret_entries, (uint64_t)stat.st_size - FILE_STORE_LABEL_SIZE);
    }
    const int rc = -errno;
    (void)closedir(files);
    return rc;
}

/* ---- Removal ---------------------------------------------------------------------------- */

void file_store_remove(const char *data_dir, struct span id)
{
    char path[FILE_STORE_PATH_SIZE];
    if (file_store_path(data_dir, id, "", path) == 0)
        (void)unlink(path);
}

void file_store_remove_all(const char *data_dir, struct span id)
{
    char path[FILE_STORE_PATH_SIZE];
    file_store_remove(data_dir, id);
    if (file_store_path(data_dir, id, FILE_STORE_DRAFT, path) == 0)
        (void)unlink(path);
}

/* Whether a file or draft has expired. */
static bool file_store_is_expired(int folder, const char *name,
                                  const struct file_store_expiry *expiry)
{
    struct stat stat;
    char head[FILE_STORE_LABEL_SIZE];
    struct file_store_label label;
    if (strlen(name) != FILE_STORE_ID_SIZE) /* a draft */
        return fstatat(folder, name, &stat, AT_SYMLINK_NOFOLLOW) == 0 &&
               (uint64_t)stat.st_mtim.tv_sec * 1000000 < expiry->drafts_before_us;
    if (expiry->before_us == 0 ||
        (expiry->is_kept && expiry->is_kept(span_text(name), expiry->arg)))
        return false;
    const int fd = openat(folder, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (fd < 0)
        return false;
    const bool is_read = file_store_read_at(fd, 0, head, sizeof(head)) == sizeof(head) &&
                         file_store_label_read(span_of(head, sizeof(head)), &label) == 0;
    (void)close(fd);
    return !is_read || label.created_us < expiry->before_us;
}

static uint64_t file_store_sweep_folder(const char *path,
                                        const struct file_store_expiry *expiry)
{
    uint64_t count = 0;
    DIR *folder = opendir(path);
    if (!folder)
        return 0;
    for (const struct dirent *entry = readdir(folder); entry; entry = readdir(folder))
        if (entry->d_name[0] != '.' &&
            file_store_is_expired(dirfd(folder), entry->d_name, expiry) &&
            unlinkat(dirfd(folder), entry->d_name, 0) == 0)
            count += strlen(entry->d_name) == FILE_STORE_ID_SIZE;
    (void)closedir(folder);
    return count;
}

uint64_t file_store_sweep(const char *data_dir, const struct file_store_expiry *expiry)
{
    uint64_t count = 0;
    for (unsigned i = 0; i < FILE_STORE_FOLDERS; i++) {
        char path[FILE_STORE_PATH_SIZE];
        if (snprintf(path, sizeof(path), "%s/uploads/%02x", data_dir, i) < (int)sizeof(path))
            count += file_store_sweep_folder(path, expiry);
    }
    return count;
}
