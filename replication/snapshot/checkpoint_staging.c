/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/snapshot/checkpoint_staging.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/sys/dir_tree.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "replication/snapshot/checkpoint.h"
#include "replication/state/statedb_dir.h"

enum { STAGING_PIECE_SIZE = 64 << 10 };

static const char *staging_path(const char *data_dir, const char *prefix, const char *name,
                                struct strbuf *ret_path)
{
    strbuf_clear(ret_path);
    strbuf_printf(ret_path, "%s/" STATEDB_DIR_PULL "/%s%s", data_dir, prefix, name);
    return ret_path->data;
}

void checkpoint_staging_file_path(const char *data_dir, const char *name,
                                  struct strbuf *ret_path)
{
    (void)staging_path(data_dir, "state/", name, ret_path);
}

void checkpoint_staging_part_path(const char *data_dir, const char *name,
                                  struct strbuf *ret_path)
{
    (void)staging_path(data_dir, "part-", name, ret_path);
}

void checkpoint_staging_manifest(const char *data_dir, struct strbuf *ret_manifest)
{
    CLEANUP(strbuf_done) struct strbuf path = {0};
    ssize_t got = 0;
    strbuf_clear(ret_manifest);
    const int fd = open(staging_path(data_dir, "", "manifest", &path), O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return;
    while (ret_manifest->size <= CHECKPOINT_MANIFEST_MAX &&
           (got = read(fd, strbuf_reserve(ret_manifest, STAGING_PIECE_SIZE),
                       STAGING_PIECE_SIZE)) > 0)
        ret_manifest->size += (size_t)got;
    (void)close(fd);
    if (got != 0)
        strbuf_clear(ret_manifest);
}

uint64_t checkpoint_staging_stored(const char *data_dir, const Store__CheckpointFile *file)
{
    CLEANUP(strbuf_done) struct strbuf path = {0};
    const uint64_t size = checkpoint_content_size(file);
    struct stat st;
    checkpoint_staging_file_path(data_dir, file->name, &path);
    if (stat(path.data, &st) == 0 && (uint64_t)st.st_size == size)
        return file->size;
    checkpoint_staging_part_path(data_dir, file->name, &path);
    return stat(path.data, &st) == 0 && (uint64_t)st.st_size < size ? (uint64_t)st.st_size : 0;
}

void checkpoint_staging_look(const char *data_dir, uint64_t *ret_node_id, uint64_t *ret_size)
{
    CLEANUP(strbuf_done) struct strbuf manifest = {0};
    Store__Checkpoint *c = NULL;
    *ret_node_id = *ret_size = 0;
    checkpoint_staging_manifest(data_dir, &manifest);
    if (checkpoint_parse(strbuf_span(&manifest), &c) < 0)
        return;
    *ret_node_id = c->node_id;
    for (size_t i = 0; i < c->n_files; i++)
        *ret_size += checkpoint_staging_stored(data_dir, c->files[i]);
    checkpoint_free(c);
}

/* ---- Replacing the manifest -------------------------------------------------------------- */

static bool staging_is_same_value(ProtobufCBinaryData a, ProtobufCBinaryData b)
{
    return a.len > 0 && span_equal(span_of(a.data, a.len), span_of(b.data, b.len));
}

static bool staging_is_same_file(const Store__CheckpointFile *a, const Store__CheckpointFile *b)
{
    return strcmp(a->name, b->name) == 0 && a->size == b->size &&
           (staging_is_same_value(a->identity, b->identity) ||
            staging_is_same_value(a->sha256, b->sha256));
}

static int staging_unlink(const char *path)
{
    return unlink(path) == 0 || errno == ENOENT ? 0 : ERR_STORAGE;
}

/* Both lists are sorted by name. */
static int staging_remove_others(const char *data_dir, const Store__Checkpoint *former,
                                 const Store__Checkpoint *c)
{
    CLEANUP(strbuf_done) struct strbuf path = {0};
    size_t k = 0;
    for (size_t i = 0; i < former->n_files; i++) {
        const Store__CheckpointFile *f = former->files[i];
        while (k < c->n_files && strcmp(c->files[k]->name, f->name) < 0)
            k++;
        if (k < c->n_files && staging_is_same_file(f, c->files[k]))
            continue;
        if (staging_unlink(staging_path(data_dir, "state/", f->name, &path)) < 0 ||
            staging_unlink(staging_path(data_dir, "part-", f->name, &path)) < 0)
            return ERR_STORAGE;
    }
    return 0;
}

/* state/ alone is missing if checkpoint_receive_finish() was cut short. */
static int staging_make_directories(const char *data_dir)
{
    CLEANUP(strbuf_done) struct strbuf path = {0};
    if (mkdir(staging_path(data_dir, "", "", &path), 0700) != 0 && errno != EEXIST)
        return ERR_STORAGE;
    if (mkdir(staging_path(data_dir, "state", "", &path), 0700) != 0 && errno != EEXIST)
        return ERR_STORAGE;
    return 0;
}

/* The removals reach the disk before the manifest, and the manifest before any new file. */
static int staging_write_manifest(const char *data_dir, struct span manifest)
{
    CLEANUP(strbuf_done) struct strbuf path = {0};
    CLEANUP(strbuf_done) struct strbuf beside = {0};
    if (dir_tree_sync(staging_path(data_dir, "state", "", &path)) < 0 ||
        dir_tree_sync(staging_path(data_dir, "", "", &path)) < 0)
        return ERR_STORAGE;
    const int fd = open(staging_path(data_dir, "", "manifest.new", &beside),
                        O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (fd < 0)
        return ERR_STORAGE;
    for (ssize_t done;
         manifest.size > 0 && (done = write(fd, manifest.ptr, manifest.size)) > 0;)
        manifest = span_from(manifest, (size_t)done);
    const bool is_written = manifest.size == 0 && fsync(fd) == 0;
    (void)close(fd);
    if (!is_written || rename(beside.data, staging_path(data_dir, "", "manifest", &path)) != 0)
        return ERR_STORAGE;
    return dir_tree_sync(staging_path(data_dir, "", "", &path)) < 0 ? ERR_STORAGE : 0;
}

int checkpoint_staging_prepare(const char *data_dir, const Store__Checkpoint *c,
                               struct span manifest)
{
    CLEANUP(strbuf_done) struct strbuf stored = {0};
    CLEANUP(strbuf_done) struct strbuf path = {0};
    Store__Checkpoint *former = NULL;
    int rc = 0;
    checkpoint_staging_manifest(data_dir, &stored);
    if (span_equal(strbuf_span(&stored), manifest))
        return staging_make_directories(data_dir);
    if (checkpoint_parse(strbuf_span(&stored), &former) == 0)
        rc = staging_remove_others(data_dir, former, c);
    else if (dir_tree_remove(staging_path(data_dir, "", "", &path)) < 0)
        rc = ERR_STORAGE;
    checkpoint_free(former);
    if (rc == 0)
        rc = staging_make_directories(data_dir);
    return rc < 0 ? rc : staging_write_manifest(data_dir, manifest);
}
