/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/repository/repository_tables.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/macros.h"

enum { TABLES_HASH_SIZE = 32 }; /* follows a file whose hash is not in the manifest */

static int tables_cannot_write(struct repository_tables *t)
{
    strbuf_printf(&t->why, "cannot write a temporary file in %s: %s", t->config.directory,
                  strerror(errno));
    return ERR_STORAGE;
}

int repository_tables_begin(struct repository_tables *t, struct span manifest)
{
    CLEANUP(strbuf_done) struct strbuf path = {0};
    t->checkpoint =
        store__checkpoint__unpack(NULL, manifest.size, (const uint8_t *)manifest.ptr);
    if (!t->checkpoint) {
        strbuf_add_text(&t->why, "the list of its database files is damaged");
        return ERR_CORRUPT;
    }
    strbuf_printf(&path, "%s/backup-table-XXXXXX", t->config.directory);
    t->fd = mkostemp(path.data, O_CLOEXEC);
    t->has_fd = t->fd >= 0;
    return t->has_fd && unlink(path.data) == 0 ? 0 : tables_cannot_write(t);
}

static int tables_store(struct repository_tables *t, const Store__CheckpointFile *f,
                        struct span bytes)
{
    CLEANUP(strbuf_done) struct strbuf why = {0};
    const uint64_t hash_size = f->sha256.len ? 0 : MIN(f->size, (uint64_t)TABLES_HASH_SIZE);
    for (size_t done = 0; done < bytes.size;) {
        const ssize_t size =
            pwrite(t->fd, bytes.ptr + done, bytes.size - done, (off_t)(t->offset + done));
        if (size < 0)
            return tables_cannot_write(t);
        done += (size_t)size;
    }
    if (t->offset + bytes.size < f->size)
        return 0;
    if (ftruncate(t->fd, (off_t)(f->size - hash_size)) != 0)
        return tables_cannot_write(t);
    const int rc = t->config.verify(t->fd, &why);
    if (rc < 0)
        strbuf_printf(&t->why, "its table file %.63s %s", f->name,
                      rc == ERR_CORRUPT ? "was already damaged on the node"
                                        : "cannot be verified");
    if (rc < 0 && rc != ERR_CORRUPT)
        strbuf_printf(&t->why, ": %s", strbuf_span(&why).ptr);
    return rc;
}

int repository_tables_add(struct repository_tables *t, struct span bytes)
{
    int rc = 0;
    strbuf_clear(&t->why);
    while (rc == 0 && bytes.size > 0 && t->file < t->checkpoint->n_files) {
        const Store__CheckpointFile *f = t->checkpoint->files[t->file];
        const char *extension = strrchr(f->name, '.');
        const struct span part =
            span_first(bytes, (size_t)MIN(f->size - t->offset, (uint64_t)bytes.size));
        if (extension && strcmp(extension, ".sst") == 0)
            rc = tables_store(t, f, part);
        bytes = span_from(bytes, part.size);
        t->offset += part.size;
        if (t->offset == f->size) {
            t->file++;
            t->offset = 0;
        }
    }
    return rc;
}

void repository_tables_done(struct repository_tables *t)
{
    if (t->has_fd)
        (void)close(t->fd);
    if (t->checkpoint)
        store__checkpoint__free_unpacked(t->checkpoint, NULL);
    strbuf_done(&t->why);
}
