/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/snapshot/checkpoint_receive.h"

#include <errno.h>
#include <fcntl.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/sys/dir_tree.h"
#include "base/sys/faults.h"
#include "base/sys/log.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "replication/log/crc32c.h"
#include "replication/log/free_space.h"
#include "replication/snapshot/checkpoint.h"
#include "replication/snapshot/checkpoint_staging.h"
#include "replication/state/statedb_dir.h"
#include "replication/state/statedb_disk.h"

enum { HASH_PIECE_SIZE = 64 << 10 };

struct checkpoint_receive {
    char *data_dir;
    uint64_t free_min;
    struct checkpoint_reference reference; /* size 0: the files are requested one by one */
    struct strbuf manifest;                /* of a reference, while it arrives */
    Store__Checkpoint *checkpoint;         /* NULL until then */
    uint64_t size, missing;

    uint32_t file;                      /* the file being received; n_files: all have arrived */
    uint64_t start;                     /* bytes before it */
    uint64_t offset;                    /* in it */
    int fd;                             /* of its part; -1: not open */
    EVP_MD_CTX *digest;                 /* of the part so far */
    uint8_t hash[CHECKPOINT_HASH_SIZE]; /* what follows its content */
};

static int write_all(int fd, struct span bytes)
{
    while (bytes.size > 0) {
        const ssize_t done = write(fd, bytes.ptr, bytes.size);
        if (done < 0)
            return ERR_STORAGE;
        bytes = span_from(bytes, (size_t)done);
    }
    return 0;
}

/* ---- Files ------------------------------------------------------------------------------ */

static int begin_part(struct checkpoint_receive *in)
{
    in->offset = 0;
    if (ftruncate(in->fd, 0) != 0 || lseek(in->fd, 0, SEEK_SET) != 0 ||
        EVP_DigestInit_ex(in->digest, EVP_sha256(), NULL) != 1)
        return ERR_STORAGE;
    return 0;
}

/* Resumes after the bytes that an earlier attempt received. The file's hash verifies them at
 * the end. */
static int open_part(struct checkpoint_receive *in, uint64_t stored)
{
    CLEANUP(strbuf_done) struct strbuf path = {0};
    char piece[HASH_PIECE_SIZE];
    ssize_t got = 0;
    checkpoint_staging_part_path(in->data_dir, in->checkpoint->files[in->file]->name, &path);
    in->fd = open(path.data, O_RDWR | O_CREAT | O_CLOEXEC | (stored ? 0 : O_TRUNC), 0600);
    if (in->fd < 0 || EVP_DigestInit_ex(in->digest, EVP_sha256(), NULL) != 1)
        return ERR_STORAGE;
    while ((got = read(in->fd, piece, sizeof(piece))) > 0) {
        (void)EVP_DigestUpdate(in->digest, piece, (size_t)got);
        in->offset += (uint64_t)got;
    }
    return got < 0 ? ERR_STORAGE : 0;
}

/* Verifies the completed part and renames it to its final name. On ERR_CORRUPT the file starts
 * over. */
static int end_part(struct checkpoint_receive *in)
{
    const Store__CheckpointFile *f = in->checkpoint->files[in->file];
    CLEANUP(strbuf_done) struct strbuf part = {0};
    CLEANUP(strbuf_done) struct strbuf path = {0}, why = {0};
    uint8_t hash[EVP_MAX_MD_SIZE];
    checkpoint_staging_part_path(in->data_dir, f->name, &part);
    checkpoint_staging_file_path(in->data_dir, f->name, &path);
    if (EVP_DigestFinal_ex(in->digest, hash, NULL) != 1)
        return ERR_STORAGE;
    if (memcmp(hash, f->sha256.len ? f->sha256.data : in->hash, CHECKPOINT_HASH_SIZE) != 0) {
        in->missing += in->offset;
        const int rc = begin_part(in);
        return rc < 0 ? rc : ERR_CORRUPT;
    }
    const int rc = rocks_is_table(f->name) ? rocks_verify_file(part.data, &why) : 0;
    if (rc < 0) {
        log_error("store: a received table file fails verification", LOG_STR("file", f->name),
                  LOG_STR("why", why.data));
        return rc == ERR_CORRUPT ? -EBADMSG : rc;
    }
    if (FAULT("arrival.sync") || fsync(in->fd) != 0 || rename(part.data, path.data) != 0)
        return ERR_STORAGE;
    (void)close(in->fd);
    in->fd = -1;
    return 0;
}

/* Skips the complete files and opens the first missing one. */
static int next_file(struct checkpoint_receive *in)
{
    in->offset = 0;
    for (; in->file < in->checkpoint->n_files; in->file++) {
        const Store__CheckpointFile *f = in->checkpoint->files[in->file];
        const uint64_t stored = checkpoint_staging_stored(in->data_dir, f);
        if (stored == f->size && f->size > 0) {
            in->start += f->size;
            continue;
        }
        int rc = open_part(in, stored);
        if (rc == 0 && f->size == 0)
            rc = end_part(in);
        if (rc < 0 || f->size > 0)
            return rc;
    }
    return 0;
}

/* Stores bytes of the current file, which must not go beyond its end. */
static int take_for_file(struct checkpoint_receive *in, struct span bytes)
{
    const Store__CheckpointFile *f = in->checkpoint->files[in->file];
    const uint64_t end = checkpoint_content_size(f);
    const struct span content =
        span_first(bytes, in->offset < end ? (size_t)(end - in->offset) : 0);
    if (FAULT("arrival.write") || write_all(in->fd, content) < 0)
        return ERR_STORAGE;
    /* Start the writeback now. Otherwise the sync at the end of a large file would delay other
     * syncs on this disk. */
    (void)sync_file_range(in->fd, (off_t)in->offset, (off_t)content.size,
                          SYNC_FILE_RANGE_WRITE);
    (void)EVP_DigestUpdate(in->digest, content.ptr, content.size);
    if (content.size < bytes.size)
        memcpy(in->hash + (in->offset + content.size - end), bytes.ptr + content.size,
               bytes.size - content.size);
    in->offset += bytes.size;
    in->missing -= bytes.size;
    if (in->offset < f->size)
        return 0;
    const int rc = end_part(in);
    if (rc < 0)
        return rc;
    in->start += f->size;
    in->file++;
    return next_file(in);
}

/* ---- Opening ---------------------------------------------------------------------------- */

static int check_space(const struct checkpoint_receive *in)
{
    struct free_space space;
    if (free_space_read(in->data_dir, &space) < 0)
        return ERR_STORAGE;
    const uint64_t min = in->free_min ? in->free_min : free_space_reserve(space.size);
    return space.free < min || space.free - min < in->missing ? ERR_NO_SPACE : 0;
}

static int open_manifest(struct checkpoint_receive *in, struct span manifest)
{
    int rc = checkpoint_parse(manifest, &in->checkpoint);
    if (rc < 0)
        return rc;
    in->start = in->reference.manifest_size;
    in->missing = checkpoint_size(in->checkpoint);
    in->size = in->start + in->missing;
    if (in->reference.size > 0 && in->reference.size != in->size)
        return ERR_PROTOCOL;
    rc = checkpoint_staging_prepare(in->data_dir, in->checkpoint, manifest);
    if (rc < 0)
        return rc;
    for (size_t i = 0; i < in->checkpoint->n_files; i++)
        in->missing -= checkpoint_staging_stored(in->data_dir, in->checkpoint->files[i]);
    rc = check_space(in);
    return rc < 0 ? rc : next_file(in);
}

/* Continues with the manifest that has been collected. If that is not the referenced one,
 * returns ERR_CORRUPT and starts it over. */
static int open_collected(struct checkpoint_receive *in)
{
    CLEANUP(strbuf_done) struct strbuf manifest = in->manifest;
    in->manifest = (struct strbuf){0};
    in->size = in->missing = in->reference.size;
    in->start = 0;
    return checkpoint_is_referenced(&in->reference, strbuf_span(&manifest))
               ? open_manifest(in, strbuf_span(&manifest))
               : ERR_CORRUPT;
}

static void free_arrival(struct checkpoint_receive **in)
{
    checkpoint_receive_close(*in);
}

int checkpoint_receive_open(const char *data_dir, struct span manifest, uint64_t free_min,
                            struct checkpoint_receive **ret_arrival)
{
    CLEANUP(free_arrival) struct checkpoint_receive *in = mem_zeroed(1, sizeof(*in));
    int rc = 0;
    in->fd = -1;
    in->data_dir = mem_text(data_dir, strlen(data_dir));
    in->free_min = free_min;
    in->digest = EVP_MD_CTX_new();
    if (!in->digest)
        abort(); /* out of memory */
    if (checkpoint_parse_reference(manifest, &in->reference)) {
        checkpoint_staging_manifest(data_dir, &in->manifest); /* it may be here already */
        rc = open_collected(in);
    } else {
        rc = open_manifest(in, manifest);
    }
    if (rc < 0 && (rc != ERR_CORRUPT || in->checkpoint))
        return rc;
    *ret_arrival = STEAL(in);
    return 0;
}

void checkpoint_receive_close(struct checkpoint_receive *in)
{
    if (!in)
        return;
    if (in->fd >= 0)
        (void)close(in->fd);
    EVP_MD_CTX_free(in->digest);
    checkpoint_free(in->checkpoint);
    strbuf_done(&in->manifest);
    free(in->data_dir);
    free(in);
}

Store__Checkpoint *checkpoint_receive_take_checkpoint(struct checkpoint_receive *in)
{
    return STEAL(in->checkpoint);
}

uint64_t checkpoint_receive_size(const struct checkpoint_receive *in)
{
    return in->size;
}

uint64_t checkpoint_receive_received(const struct checkpoint_receive *in)
{
    return in->start + in->offset;
}

uint64_t checkpoint_receive_missing(const struct checkpoint_receive *in)
{
    return in->missing;
}

/* ---- Receiving -------------------------------------------------------------------------- */

bool checkpoint_receive_next(const struct checkpoint_receive *in, uint32_t *ret_file,
                             uint64_t *ret_offset)
{
    const bool is_stream = in->reference.size > 0;
    *ret_file = is_stream ? 0 : in->file;
    *ret_offset = is_stream ? checkpoint_receive_received(in) : in->offset;
    return !in->checkpoint || in->file < in->checkpoint->n_files;
}

static int take_for_manifest(struct checkpoint_receive *in, struct span bytes)
{
    strbuf_add(&in->manifest, bytes);
    in->start += bytes.size;
    in->missing -= bytes.size;
    return in->start < in->reference.manifest_size ? 0 : open_collected(in);
}

/* Bytes up to the end of the manifest or the current file. */
static uint64_t capacity_left(const struct checkpoint_receive *in)
{
    if (!in->checkpoint)
        return in->reference.manifest_size - in->start;
    return in->file < in->checkpoint->n_files
               ? in->checkpoint->files[in->file]->size - in->offset
               : 0;
}

int checkpoint_receive_take(struct checkpoint_receive *in, struct span bytes, uint32_t crc)
{
    const uint64_t from = checkpoint_receive_received(in);
    int rc = 0;
    if (bytes.size == 0 ||
        bytes.size > (in->reference.size > 0 ? in->size - from : capacity_left(in)))
        return ERR_PROTOCOL;
    if (crc32c_add(0, bytes) != crc)
        return ERR_CORRUPT;
    /* The position jumps over the files that are already here. */
    for (uint64_t at = 0; rc == 0 && at < bytes.size;
         at = checkpoint_receive_received(in) - from) {
        const struct span part =
            span_first(span_from(bytes, (size_t)at), (size_t)capacity_left(in));
        rc = in->checkpoint ? take_for_file(in, part) : take_for_manifest(in, part);
    }
    return rc;
}

/* ---- Finishing --------------------------------------------------------------------------- */

/* Verifies the database's applied row against the manifest. The file hashes prove only that the
 * transfer was correct. */
static int check_base(const struct statedb_disk *base, const Store__Checkpoint *c,
                      struct strbuf *why)
{
    const struct statedb_applied *a = &base->applied;
    if (a->index == c->index && a->term == c->term && a->hash == c->hash)
        return 0;
    strbuf_add_text(why, "the received snapshot does not match its manifest");
    return ERR_CORRUPT;
}

int checkpoint_receive_finish(struct checkpoint_receive *in, struct statedb_disk **ret_base,
                              struct strbuf *why)
{
    CLEANUP(strbuf_done) struct strbuf place = {0};
    CLEANUP(strbuf_done) struct strbuf dir = {0};
    CLEANUP(strbuf_done) struct strbuf state = {0};
    struct statedb_disk *base = NULL;
    struct stat st;
    strbuf_printf(&dir, "%s/" STATEDB_DIR_PULL, in->data_dir);
    strbuf_printf(&state, "%s/state", dir.data);
    statedb_dir_aside(&place, in->data_dir, in->checkpoint->index);
    if (stat(place.data, &st) == 0) {
        strbuf_printf(why, "%s already exists", place.data); /* and is in use */
        return ERR_EXISTS;
    }
    if (dir_tree_sync(state.data) < 0 || rename(state.data, place.data) != 0 ||
        dir_tree_sync(in->data_dir) < 0) {
        strbuf_printf(why, "%s cannot be moved into place: %s", state.data, strerror(errno));
        return ERR_STORAGE;
    }
    (void)dir_tree_remove(dir.data);
    int rc = statedb_disk_open(place.data, false, &base, why);
    if (rc == 0)
        rc = check_base(base, in->checkpoint, why);
    if (rc < 0) {
        statedb_disk_close(base);
        (void)dir_tree_remove(place.data);
        return rc;
    }
    *ret_base = base;
    return 0;
}
