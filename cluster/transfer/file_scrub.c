/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/transfer/file_scrub.h"

#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "base/util/cleanup.h"
#include "base/util/cursor.h"
#include "base/util/err.h"
#include "base/util/macros.h"
#include "cluster/transfer/file_mark.h"

enum { FILE_SCRUB_STEP_SIZE = 2 << 20, FILE_SCRUB_STEP_FILES = 256 };

static int file_scrub_open_position(const struct file_scrub *s, int flags)
{
    CLEANUP(strbuf_done) struct strbuf path = {0};
    strbuf_printf(&path, "%s/uploads/.scrub", s->data_dir);
    return open(path.data, flags | O_CLOEXEC, 0600);
}

/* One byte, the folder, or none after the pass. Not synced: a loss only repeats work. */
static void file_scrub_save(const struct file_scrub *s)
{
    const uint8_t folder = (uint8_t)s->folder;
    CLEANUP(cleanup_close)
    const int fd = file_scrub_open_position(s, O_WRONLY | O_CREAT | O_TRUNC);
    if (fd >= 0 && s->is_running)
        (void)!write(fd, &folder, 1);
}

void file_scrub_init(struct file_scrub *s, const char *data_dir)
{
    uint8_t folder = 0;
    *s = (struct file_scrub){.data_dir = data_dir};
    CLEANUP(cleanup_close) const int fd = file_scrub_open_position(s, O_RDONLY);
    s->is_running = fd >= 0 && read(fd, &folder, 1) == 1;
    s->folder = folder;
}

void file_scrub_done(struct file_scrub *s)
{
    strbuf_done(&s->entries);
}

void file_scrub_start(struct file_scrub *s)
{
    file_scrub_done(s);
    *s = (struct file_scrub){.data_dir = s->data_dir, .is_running = true};
    file_scrub_save(s);
}

static uint64_t file_scrub_entry_size(const char *entry)
{
    struct cursor c = cursor_of(entry + FILE_STORE_ID_SIZE, sizeof(uint64_t));
    const uint64_t high = cursor_u32be(&c);
    return high << 32U | cursor_u32be(&c);
}

static void file_scrub_measure(struct file_scrub *s)
{
    for (unsigned folder = 0; folder < FILE_STORE_FOLDERS; folder++) {
        CLEANUP(strbuf_done) struct strbuf entries = {0};
        (void)file_store_list(s->data_dir, folder, FILE_STORE_LIST_ALL, &entries);
        for (size_t at = 0; at < entries.size; at += FILE_STORE_ENTRY_SIZE)
            s->size += file_scrub_entry_size(entries.data + at);
        if (folder < s->folder)
            s->verified_size = s->size;
    }
    s->is_measured = true;
}

/* Reads up to limit bytes of a file, and adds them to *read_size. Returns whether it is done.
 */
static bool file_scrub_read(struct file_scrub *s, struct span id, uint64_t limit,
                            uint64_t *read_size)
{
    struct file_store_label label;
    CLEANUP(cleanup_close) int fd = -1;
    if (file_store_open(s->data_dir, id, &label, &fd) < 0 || s->offset > label.size)
        return true;
    const uint64_t size = MIN(label.size - s->offset, limit);
    if (s->offset == 0)
        (void)posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED); /* read the disk, not the cache */
    const int rc = file_store_sum(fd, s->offset, size, &s->crc);
    s->offset += size;
    *read_size += size;
    (void)posix_fadvise(fd, 0, (off_t)(FILE_STORE_LABEL_SIZE + s->offset), POSIX_FADV_DONTNEED);
    if (rc == 0 && s->offset < label.size)
        return false;
    if (rc == ERR_CORRUPT || (rc == 0 && label.has_checksum && s->crc != label.checksum))
        file_store_set_aside(s->data_dir, id, fd);
    else if (!label.has_checksum)
        (void)file_mark_set(s->data_dir, FILE_MARK_UNCHECKED, id);
    return true;
}

/* Returns false after the last file. */
static bool file_scrub_find(struct file_scrub *s)
{
    while (s->is_running && s->entry_at == s->entries.size) {
        s->is_running = s->folder < FILE_STORE_FOLDERS;
        if (s->entries.size > 0 || !s->is_running)
            file_scrub_save(s);
        strbuf_clear(&s->entries);
        s->entry_at = 0;
        if (s->is_running)
            (void)file_store_list(s->data_dir, s->folder++, FILE_STORE_LIST_ALL, &s->entries);
    }
    return s->is_running;
}

uint64_t file_scrub_step(struct file_scrub *s)
{
    uint64_t size = 0;
    if (!s->is_measured)
        file_scrub_measure(s);
    for (int i = 0;
         i < FILE_SCRUB_STEP_FILES && size < FILE_SCRUB_STEP_SIZE && file_scrub_find(s); i++) {
        const struct span id = span_of(s->entries.data + s->entry_at, FILE_STORE_ID_SIZE);
        if (!file_scrub_read(s, id, FILE_SCRUB_STEP_SIZE - size, &size))
            break;
        s->entry_at += FILE_STORE_ENTRY_SIZE;
        s->offset = s->crc = 0;
    }
    s->verified_size = s->is_running ? MIN(s->verified_size + size, s->size) : s->size;
    return size;
}
