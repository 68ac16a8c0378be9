/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/transfer/filestore.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/sys/dirtree.h"
#include "base/util/cleanup.h"
#include "base/util/cursor.h"
#include "base/util/err.h"
#include "base/util/strbuf.h"
#include "base/util/utf8.h"
#include "replication/log/freespace.h"

#define FILESTORE_MAGIC "PSFILE1\n"
#define FILESTORE_DRAFT ".part"

/* ---- Paths ------------------------------------------------------------------------------- */

bool filestore_is_id(struct span id)
{
    for (size_t i = 0; i < id.size; i++)
        if (!(id.ptr[i] >= '0' && id.ptr[i] <= '9') && !(id.ptr[i] >= 'a' && id.ptr[i] <= 'f'))
            return false;
    return id.size == FILESTORE_ID_SIZE;
}

static int filestore_path(const char *data_dir, struct span id, const char *ending,
                          char ret_path[FILESTORE_PATH_SIZE])
{
    if (!filestore_is_id(id)) /* only hex digits may reach a path */
        return ERR_INVALID;
    const int size = snprintf(ret_path, FILESTORE_PATH_SIZE, "%s/uploads/%.2s/%.*s%s", data_dir,
                              id.ptr, SPAN_ARG(id), ending);
    return size < FILESTORE_PATH_SIZE ? 0 : ERR_TOO_BIG;
}

/* The folder of a path. */
static void filestore_folder(const char *path, char ret_folder[FILESTORE_PATH_SIZE])
{
    const char *end = strrchr(path, '/');
    (void)snprintf(ret_folder, FILESTORE_PATH_SIZE, "%.*s", (int)(end - path), path);
}

static int filestore_make_folder(const char *path)
{
    char folder[FILESTORE_PATH_SIZE], uploads[FILESTORE_PATH_SIZE];
    filestore_folder(path, folder);
    const char *inner = folder;
    filestore_folder(inner, uploads);
    if ((mkdir(uploads, 0700) < 0 && errno != EEXIST) ||
        (mkdir(folder, 0700) < 0 && errno != EEXIST))
        return -errno;
    return 0;
}

/* ---- Labels ----------------------------------------------------------------------------- */

void filestore_label_write(const struct filestore_label *label, struct strbuf *out)
{
    const struct span type = utf8_cut(span_text(label->type), FILESTORE_TYPE_SIZE - 1);
    strbuf_add_text(out, FILESTORE_MAGIC);
    strbuf_add_u64be(out, label->size);
    strbuf_add_u64be(out, label->created_us);
    strbuf_add_u64be(out, label->origin);
    strbuf_add_byte(out, (char)type.size);
    strbuf_add(out, type);
    while (out->size < FILESTORE_LABEL_SIZE)
        strbuf_add_byte(out, '\0');
}

static uint64_t label_number(struct cursor *c)
{
    const uint64_t high = cursor_u32be(c);
    return high << 32U | cursor_u32be(c);
}

int filestore_label_read(struct span bytes, struct filestore_label *ret_label)
{
    struct cursor c = cursor_of(bytes.ptr, bytes.size);
    const uint8_t *magic = cursor_take(&c, sizeof(FILESTORE_MAGIC) - 1);
    struct filestore_label label = {0};
    if (!magic || memcmp(magic, FILESTORE_MAGIC, sizeof(FILESTORE_MAGIC) - 1) != 0)
        return ERR_CORRUPT;
    label.size = label_number(&c);
    label.created_us = label_number(&c);
    label.origin = label_number(&c);
    const size_t size = cursor_u8(&c);
    const uint8_t *type = cursor_take(&c, size);
    if (!type || size >= FILESTORE_TYPE_SIZE)
        return ERR_CORRUPT;
    memcpy(label.type, type, size);
    *ret_label = label;
    return 0;
}

/* ---- Writing ---------------------------------------------------------------------------- */

bool filestore_has_room(const char *data_dir, uint64_t size)
{
    struct freespace space;
    if (freespace_read(data_dir, &space) < 0)
        return false;
    return space.free > size && space.free - size > 2 * freespace_default_min(space.size);
}

static int filestore_write_at(int fd, uint64_t offset, struct span bytes)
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

int filestore_create(const char *data_dir, struct span id, const struct filestore_label *label,
                     struct filestore_draft *ret_draft)
{
    struct filestore_draft draft = {0};
    char path[FILESTORE_PATH_SIZE];
    CLEANUP(strbuf_done) struct strbuf head = {0};
    int rc = filestore_path(data_dir, id, "", path);
    if (rc == 0)
        rc = filestore_path(data_dir, id, FILESTORE_DRAFT, draft.path);
    if (rc < 0)
        return rc;
    if (access(path, F_OK) == 0)
        return ERR_EXISTS;
    if (!filestore_has_room(data_dir, label->size))
        return ERR_NO_SPACE;
    rc = filestore_make_folder(path);
    if (rc < 0)
        return rc;
    draft.fd = open(draft.path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (draft.fd < 0)
        return errno == EEXIST ? ERR_EXISTS : -errno;
    draft.is_open = true;
    filestore_label_write(label, &head);
    rc = filestore_write_at(draft.fd, 0, strbuf_span(&head));
    if (rc < 0) {
        filestore_drop(&draft);
        return rc;
    }
    *ret_draft = draft;
    return 0;
}

int filestore_write(const struct filestore_draft *draft, uint64_t offset, struct span bytes)
{
    return filestore_write_at(draft->fd, FILESTORE_LABEL_SIZE + offset, bytes);
}

void filestore_drop(struct filestore_draft *draft)
{
    if (!draft->is_open)
        return;
    (void)close(draft->fd);
    (void)unlink(draft->path);
    draft->is_open = false;
}

int filestore_finish(struct filestore_draft *draft)
{
    char path[FILESTORE_PATH_SIZE], folder[FILESTORE_PATH_SIZE];
    (void)snprintf(path, sizeof(path), "%.*s",
                   (int)(strlen(draft->path) - strlen(FILESTORE_DRAFT)), draft->path);
    filestore_folder(path, folder);
    int rc = fsync(draft->fd) < 0 ? -errno : 0;
    /* Unlike rename(), link() never replaces an existing file with this id. */
    if (rc == 0 && link(draft->path, path) < 0)
        rc = errno == EEXIST ? ERR_EXISTS : -errno;
    filestore_drop(draft);
    return rc < 0 ? rc : dirtree_sync(folder);
}

/* ---- Reading ---------------------------------------------------------------------------- */

static long filestore_read_at(int fd, uint64_t offset, void *bytes, size_t size)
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

int filestore_open(const char *data_dir, struct span id, struct filestore_label *ret_label,
                   int *ret_fd)
{
    char path[FILESTORE_PATH_SIZE], head[FILESTORE_LABEL_SIZE];
    struct stat stat;
    if (filestore_path(data_dir, id, "", path) < 0)
        return ERR_NOT_FOUND;
    const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (fd < 0)
        return errno == ENOENT ? ERR_NOT_FOUND : -errno;
    const long size = filestore_read_at(fd, 0, head, sizeof(head));
    int rc = size == sizeof(head) ? filestore_label_read(span_of(head, sizeof(head)), ret_label)
                                  : ERR_CORRUPT;
    if (rc == 0 && (fstat(fd, &stat) < 0 ||
                    (uint64_t)stat.st_size != FILESTORE_LABEL_SIZE + ret_label->size))
        rc = ERR_CORRUPT;
    if (rc < 0)
        (void)close(fd);
    else
        *ret_fd = fd;
    return rc;
}

long filestore_read(int fd, uint64_t offset, void *bytes, size_t size)
{
    return filestore_read_at(fd, FILESTORE_LABEL_SIZE + offset, bytes, size);
}

int filestore_list(const char *data_dir, unsigned folder, struct strbuf *ret_entries)
{
    char path[FILESTORE_PATH_SIZE];
    struct stat stat;
    if (snprintf(path, sizeof(path), "%s/uploads/%02x", data_dir, folder) >= (int)sizeof(path))
        return -ENAMETOOLONG;
    DIR *files = opendir(path);
    if (!files)
        return errno == ENOENT ? 0 : -errno;
    const struct dirent *entry = NULL;
    for (errno = 0; (entry = readdir(files)) != NULL; errno = 0) {
        if (!filestore_is_id(span_text(entry->d_name)) ||
            fstatat(dirfd(files), entry->d_name, &stat, AT_SYMLINK_NOFOLLOW) < 0 ||
            stat.st_size <= FILESTORE_LABEL_SIZE)
            continue;
        strbuf_add_text(ret_entries, entry->d_name);
        strbuf_add_u64be(ret_entries, (uint64_t)stat.st_size - FILESTORE_LABEL_SIZE);
    }
    const int rc = -errno;
    (void)closedir(files);
    return rc;
}

/* ---- Removal ---------------------------------------------------------------------------- */

void filestore_remove(const char *data_dir, struct span id)
{
    char path[FILESTORE_PATH_SIZE];
    if (filestore_path(data_dir, id, "", path) == 0)
        (void)unlink(path);
}

void filestore_remove_all(const char *data_dir, struct span id)
{
    char path[FILESTORE_PATH_SIZE];
    filestore_remove(data_dir, id);
    if (filestore_path(data_dir, id, FILESTORE_DRAFT, path) == 0)
        (void)unlink(path);
}

/* Whether a file or draft has expired. */
static bool filestore_is_expired(int folder, const char *name,
                                 const struct filestore_expiry *expiry)
{
    struct stat stat;
    char head[FILESTORE_LABEL_SIZE];
    struct filestore_label label;
    if (strlen(name) != FILESTORE_ID_SIZE) /* a draft */
        return fstatat(folder, name, &stat, AT_SYMLINK_NOFOLLOW) == 0 &&
               (uint64_t)stat.st_mtim.tv_sec * 1000000 < expiry->drafts_before_us;
    if (expiry->before_us == 0 ||
        (expiry->is_kept && expiry->is_kept(span_text(name), expiry->arg)))
        return false;
    const int fd = openat(folder, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (fd < 0)
        return false;
    const bool is_read = filestore_read_at(fd, 0, head, sizeof(head)) == sizeof(head) &&
                         filestore_label_read(span_of(head, sizeof(head)), &label) == 0;
    (void)close(fd);
    return !is_read || label.created_us < expiry->before_us;
}

static uint64_t filestore_sweep_folder(const char *path, const struct filestore_expiry *expiry)
{
    uint64_t count = 0;
    DIR *folder = opendir(path);
    if (!folder)
        return 0;
    for (const struct dirent *entry = readdir(folder); entry; entry = readdir(folder))
        if (entry->d_name[0] != '.' &&
            filestore_is_expired(dirfd(folder), entry->d_name, expiry) &&
            unlinkat(dirfd(folder), entry->d_name, 0) == 0)
            count += strlen(entry->d_name) == FILESTORE_ID_SIZE;
    (void)closedir(folder);
    return count;
}

uint64_t filestore_sweep(const char *data_dir, const struct filestore_expiry *expiry)
{
    uint64_t count = 0;
    for (unsigned i = 0; i < FILESTORE_FOLDERS; i++) {
        char path[FILESTORE_PATH_SIZE];
        if (snprintf(path, sizeof(path), "%s/uploads/%02x", data_dir, i) < (int)sizeof(path))
            count += filestore_sweep_folder(path, expiry);
    }
    return count;
}
