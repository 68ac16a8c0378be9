/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/spool/spool_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/sys/dir_tree.h"
#include "base/sys/faults.h"
#include "base/util/cleanup.h"
#include "base/util/cursor.h"
#include "base/util/mem.h"
#include "replication/log/crc32c.h"

#define SPOOL_FILE_MARKER SPAN("\xffSP\x01")

static bool spool_file_record_at(struct span bytes, size_t at, struct spool_file_record *ret)
{
    struct cursor in = cursor_of(bytes.ptr + at, bytes.size - at);
    const uint8_t *marker = cursor_take(&in, SPOOL_FILE_MARKER.size);
    const uint32_t size = cursor_u32be(&in), crc = cursor_u32be(&in);
    const uint8_t *content = cursor_take(&in, (size_t)size + 1);

    if (!content || !span_equal(span_of(marker, SPOOL_FILE_MARKER.size), SPOOL_FILE_MARKER) ||
        crc32c_add(0, span_of(content, (size_t)size + 1)) != crc)
        return false;
    *ret = (struct spool_file_record){.type = (enum spool_file_type)content[0],
                                      .offset = at + SPOOL_FILE_HEAD_SIZE,
                                      .payload = span_of(content + 1, size)};
    return true;
}

struct spool_file_scan spool_file_parse(struct span bytes, spool_file_record_fn each, void *arg)
{
    struct spool_file_scan scan = {0};
    struct spool_file_record record;

    for (size_t at = 0; at < bytes.size;) {
        if (!spool_file_record_at(bytes, at, &record)) {
            at++;
            continue;
        }
        scan.damaged_size += at - scan.end;
        scan.end = at = record.offset + record.payload.size;
        each(&record, arg);
    }
    return scan;
}

static int spool_file_open_named(const struct spool_file *f, const char *name, int flags)
{
    CLEANUP(strbuf_done) struct strbuf path = {0};

    strbuf_printf(&path, "%s/%s", f->data_dir, name);
    const int fd = open(path.data, O_RDWR | O_CLOEXEC | flags, 0600);
    return fd < 0 ? -errno : fd;
}

/* Parses the file without changing it. *ret_size is that of the whole file. */
static int spool_file_load(struct spool_file *f, const char *data_dir,
                           spool_file_record_fn each, void *arg,
                           struct spool_file_scan *ret_scan, size_t *ret_size)
{
    struct stat status;

    *f = (struct spool_file){.data_dir = mem_text(data_dir, strlen(data_dir)), .fd = -1};
    *ret_scan = (struct spool_file_scan){0};
    *ret_size = 0;
    const int fd = spool_file_open_named(f, "spool", 0);
    if (fd < 0)
        return fd == -ENOENT ? 0 : fd;
    f->fd = fd;
    if (fstat(fd, &status) < 0)
        return -errno;
    const size_t size = (size_t)status.st_size;
    if (size == 0)
        return 0;
    void *bytes = mmap(NULL, size, PROT_READ, MAP_PRIVATE, fd, 0);
    if (bytes == MAP_FAILED)
        return -errno;
    *ret_scan = spool_file_parse(span_of(bytes, size), each, arg);
    *ret_size = size;
    (void)munmap(bytes, size);
    return 0;
}

int spool_file_open(struct spool_file *f, const char *data_dir, spool_file_record_fn each,
                    void *arg, uint64_t *ret_damaged_size)
{
    struct spool_file_scan scan;
    size_t size = 0;

    const int rc = spool_file_load(f, data_dir, each, arg, &scan, &size);
    f->size = scan.end;
    *ret_damaged_size = scan.damaged_size;
    return scan.end < size && ftruncate(f->fd, (off_t)scan.end) < 0 ? -errno : rc;
}

static void spool_file_count_record(const struct spool_file_record *record, void *arg)
{
    size_t *count = arg;
    *count += record->type == SPOOL_FILE_MESSAGE;
}

size_t spool_file_count(const char *data_dir)
{
    CLEANUP(spool_file_close) struct spool_file f = {0};
    struct spool_file_scan scan;
    size_t size = 0, count = 0;

    (void)spool_file_load(&f, data_dir, spool_file_count_record, &count, &scan, &size);
    return count;
}

void spool_file_close(struct spool_file *f)
{
    if (f->data_dir && f->fd >= 0)
        (void)close(f->fd);
    strbuf_done(&f->pending);
    free(f->data_dir);
    *f = (struct spool_file){.fd = -1};
}

uint64_t spool_file_add(struct spool_file *f, enum spool_file_type type, struct span payload)
{
    const char type_byte = (char)type;

    strbuf_add(&f->pending, SPOOL_FILE_MARKER);
    strbuf_add_u32be(&f->pending, (uint32_t)payload.size);
    strbuf_add_u32be(&f->pending, crc32c_add(crc32c_add(0, span_of(&type_byte, 1)), payload));
    strbuf_add_byte(&f->pending, type_byte);
    const uint64_t offset = f->size + f->pending.size;
    strbuf_add(&f->pending, payload);
    return offset;
}

void spool_file_add_number(struct spool_file *f, enum spool_file_type type, uint64_t number)
{
    CLEANUP(strbuf_done) struct strbuf payload = {0};

    strbuf_add_u64be(&payload, number);
    (void)spool_file_add(f, type, strbuf_span(&payload));
}

static int spool_file_write(int fd, uint64_t offset, struct span bytes)
{
    if (FAULT("spool.write"))
        return -ENOSPC;
    for (size_t done = 0; done < bytes.size;) {
        const ssize_t size =
            pwrite(fd, bytes.ptr + done, bytes.size - done, (off_t)(offset + done));
        if (size < 0 && errno != EINTR)
            return -errno;
        done += size < 0 ? 0 : (size_t)size;
    }
    return fdatasync(fd) < 0 ? -errno : 0;
}

static int spool_file_create(struct spool_file *f)
{
    const int fd = spool_file_open_named(f, "spool", O_CREAT);
    if (fd < 0)
        return fd;
    const int rc = dir_tree_sync(f->data_dir);
    if (rc < 0)
        (void)close(fd);
    else
        f->fd = fd;
    return rc;
}

int spool_file_sync(struct spool_file *f)
{
    if (f->pending.size == 0)
        return 0;
    int rc = f->fd < 0 ? spool_file_create(f) : 0;
    if (rc == 0)
        rc = spool_file_write(f->fd, f->size, strbuf_span(&f->pending));
    if (rc == 0)
        f->size += f->pending.size;
    else if (f->fd >= 0 && ftruncate(f->fd, (off_t)f->size) < 0)
        rc = -errno;
    strbuf_clear(&f->pending);
    return rc;
}

int spool_file_read(const struct spool_file *f, uint64_t offset, uint32_t size,
                    struct strbuf *out)
{
    strbuf_clear(out);
    const ssize_t got = pread(f->fd, strbuf_reserve(out, size), size, (off_t)offset);
    if (got != (ssize_t)size)
        return got < 0 ? -errno : -EIO;
    out->size = size;
    return 0;
}

int spool_file_reset(struct spool_file *f, uint64_t last_sequence)
{
    CLEANUP(strbuf_done) struct strbuf from = {0}, to = {0};
    struct spool_file fresh = {.fd = spool_file_open_named(f, "spool.new", O_CREAT | O_TRUNC)};

    if (fresh.fd < 0)
        return fresh.fd;
    strbuf_printf(&from, "%s/spool.new", f->data_dir);
    strbuf_printf(&to, "%s/spool", f->data_dir);
    spool_file_add_number(&fresh, SPOOL_FILE_BASE, last_sequence);
    int rc = spool_file_sync(&fresh);
    strbuf_done(&fresh.pending);
    if (rc == 0 && rename(from.data, to.data) < 0)
        rc = -errno;
    (void)close(fresh.fd);
    if (rc < 0)
        return rc;
    /* The next write opens the new file, and syncs the directory first. */
    (void)close(f->fd);
    f->fd = -1;
    f->size = fresh.size;
    strbuf_done(&f->pending);
    f->pending = (struct strbuf){0};
    return 0;
}
