/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/repository/repository_index.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/util/cleanup.h"
#include "base/util/cursor.h"
#include "base/util/err.h"
#include "base/util/hex.h"

void repository_index_format(const struct repository_index_entry *entry, struct strbuf *out)
{
    uint8_t subject[REPOSITORY_ID_SIZE] = {0};
    if (entry->type == REPOSITORY_INDEX_UPLOAD)
        (void)repository_parse_id(entry->upload, subject);
    else
        for (unsigned i = 0; i < 4; i++)
            subject[i] = (uint8_t)(entry->file >> (24 - 8 * i));
    strbuf_add_byte(out, (char)entry->type);
    strbuf_add(out, span_of(entry->object.id, sizeof(entry->object.id)));
    strbuf_add_u64be(out, entry->size);
    strbuf_add(out, span_of(subject, sizeof(subject)));
}

int repository_index_parse(struct span bytes, struct repository_index_entry *ret_entry)
{
    if (bytes.size != REPOSITORY_INDEX_ENTRY_SIZE)
        return ERR_CORRUPT;
    struct cursor c = cursor_of(bytes.ptr, bytes.size);
    const uint8_t type = cursor_u8(&c);
    if (type < REPOSITORY_INDEX_MANIFEST || type > REPOSITORY_INDEX_UPLOAD)
        return ERR_FOREIGN;
    struct repository_index_entry entry = {.type = (enum repository_index_type)type};
    entry.object.is_upload = type == REPOSITORY_INDEX_UPLOAD;
    memcpy(entry.object.id, c.pos, REPOSITORY_ID_SIZE);
    (void)cursor_take(&c, REPOSITORY_ID_SIZE);
    entry.size = (uint64_t)cursor_u32be(&c) << 32U;
    entry.size |= cursor_u32be(&c);
    if (entry.object.is_upload)
        (void)hex_write(span_of(c.pos, REPOSITORY_ID_SIZE), entry.upload);
    else
        entry.file = cursor_u32be(&c);
    *ret_entry = entry;
    return 0;
}

/* ---- The temporary file ------------------------------------------------------------------ */

static int index_file_failed(struct repository *r)
{
    return target_fail(r->target, ERR_STORAGE, NULL,
                       "cannot use a temporary file for the backup's index: %s",
                       strerror(errno));
}

int repository_index_open(struct repository *r, const char *directory, FILE **ret_index)
{
    CLEANUP(strbuf_done) struct strbuf path = {0};
    strbuf_printf(&path, "%s/backup-index-XXXXXX", directory);
    const int fd = mkostemp(path.data, O_CLOEXEC);
    if (fd < 0)
        return index_file_failed(r);
    (void)unlink(path.data);
    *ret_index = fdopen(fd, "w+");
    if (!*ret_index)
        abort(); /* out of memory */
    return 0;
}

void repository_index_close(FILE **index)
{
    if (*index)
        (void)fclose(*index);
    *index = NULL;
}

struct index_stream {
    struct repository *repository;
    FILE *file;
    char buffer[16 << 10];
};

static int index_write(struct span bytes, void *arg)
{
    const struct index_stream *s = arg;
    return fwrite(bytes.ptr, 1, bytes.size, s->file) == bytes.size
               ? 0
               : index_file_failed(s->repository);
}

static int index_read(struct span *ret_bytes, void *arg)
{
    struct index_stream *s = arg;
    *ret_bytes = span_of(s->buffer, fread(s->buffer, 1, sizeof(s->buffer), s->file));
    return ferror(s->file) ? index_file_failed(s->repository) : 0;
}

int repository_index_add(struct repository *r, FILE *index,
                         const struct repository_index_entry *entry)
{
    CLEANUP(strbuf_done) struct strbuf bytes = {0};
    repository_index_format(entry, &bytes);
    return fwrite(bytes.data, 1, bytes.size, index) == bytes.size ? 0 : index_file_failed(r);
}

int repository_index_walk(struct repository *r, FILE *index, repository_index_fn each,
                          void *arg)
{
    char bytes[REPOSITORY_INDEX_ENTRY_SIZE];
    struct repository_index_entry entry;
    int rc = fseek(index, 0, SEEK_SET) < 0 ? index_file_failed(r) : 0;
    for (size_t got = 0; rc == 0 && (got = fread(bytes, 1, sizeof(bytes), index)) > 0;) {
        rc = repository_index_parse(span_of(bytes, got), &entry);
        rc = rc == 0 ? each(&entry, arg)
                     : target_fail(r->target, rc, "update presenced",
                                   "the backup's index was created by a newer version");
    }
    return rc == 0 && ferror(index) ? index_file_failed(r) : rc;
}

/* ---- The target -------------------------------------------------------------------------- */

int repository_index_store(struct repository *r, FILE *index,
                           const struct repository_object *object)
{
    char path[REPOSITORY_PATH_SIZE];
    struct index_stream stream = {.repository = r, .file = index};
    (void)repository_object_path(object, path);
    return fseek(index, 0, SEEK_SET) < 0 ? index_file_failed(r)
                                         : repository_put(r, path, index_read, &stream);
}

int repository_index_object(struct repository *r, const Admin__BackupSummary *summary,
                            struct repository_object *ret_object)
{
    ret_object->is_upload = false;
    return repository_parse_id(summary->index_object, ret_object->id)
               ? 0
               : target_fail(r->target, ERR_FOREIGN, "update presenced",
                             "backup %s was created by a newer version", summary->name);
}

int repository_index_fetch(struct repository *r, const Admin__BackupSummary *summary,
                           FILE *index)
{
    char path[REPOSITORY_PATH_SIZE];
    struct repository_object object;
    struct index_stream stream = {.repository = r, .file = index};
    const int rc = repository_index_object(r, summary, &object);
    if (rc < 0)
        return rc;
    if (fseek(index, 0, SEEK_SET) < 0 || ftruncate(fileno(index), 0) < 0)
        return index_file_failed(r);
    (void)repository_object_path(&object, path);
    return repository_get(r, path, index_write, &stream);
}

int repository_index_get(struct repository *r, const struct repository_index_entry *entry,
                         target_sink_fn sink, void *arg)
{
    char path[REPOSITORY_PATH_SIZE];
    (void)repository_object_path(&entry->object, path);
    return repository_get(r, path, sink, arg);
}
