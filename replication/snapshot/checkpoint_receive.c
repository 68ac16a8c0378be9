/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/snapshot/checkpoint_receive.h"

#include <errno.h>
#include <fcntl.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/sys/dirtree.h"
#include "base/sys/faults.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "replication/log/crc32c.h"
#include "replication/log/freespace.h"
#include "replication/snapshot/checkpoint.h"
#include "replication/state/statedb_dir.h"
#include "replication/state/statedb_disk.h"

enum { HASH_PIECE_SIZE = 64 << 10 };

struct checkpoint_receive {
    char *data_dir;
    struct strbuf dir, state, part; /* paths */
    Store__Checkpoint *checkpoint;
    uint32_t file; /* the file being received; n_files: all have arrived */
    uint64_t offset, received;
    int fd;             /* of the part; -1: not open */
    EVP_MD_CTX *digest; /* of the part so far */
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

static void path_of_file(const struct checkpoint_receive *in, struct strbuf *ret_path)
{
    strbuf_printf(ret_path, "%s/%s", in->state.data, in->checkpoint->files[in->file]->name);
}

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
static int resume_part(struct checkpoint_receive *in)
{
    char piece[HASH_PIECE_SIZE];
    ssize_t got = 0;
    in->fd = open(in->part.data, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (in->fd < 0 || EVP_DigestInit_ex(in->digest, EVP_sha256(), NULL) != 1)
        return ERR_STORAGE;
    in->offset = 0;
    while ((got = read(in->fd, piece, sizeof(piece))) > 0) {
        (void)EVP_DigestUpdate(in->digest, piece, (size_t)got);
        in->offset += (uint64_t)got;
    }
    if (got < 0)
        return ERR_STORAGE;
    return in->offset < in->checkpoint->files[in->file]->size ? 0 : begin_part(in);
}

/* Verifies the completed part and renames it to its final name. On ERR_CORRUPT the file starts
 * over. */
static int end_part(struct checkpoint_receive *in)
{
    CLEANUP(strbuf_done) struct strbuf path = {0};
    uint8_t hash[EVP_MAX_MD_SIZE];
    path_of_file(in, &path);
    if (EVP_DigestFinal_ex(in->digest, hash, NULL) != 1)
        return ERR_STORAGE;
    if (memcmp(hash, in->checkpoint->files[in->file]->sha256.data, CHECKPOINT_HASH_SIZE) != 0) {
        in->received -= in->offset;
        const int rc = begin_part(in);
        return rc < 0 ? rc : ERR_CORRUPT;
    }
    if (FAULT("arrival.sync") || fsync(in->fd) != 0 || rename(in->part.data, path.data) != 0)
        return ERR_STORAGE;
    (void)close(in->fd);
    in->fd = -1;
    return 0;
}

/* Skips the complete files and opens the first missing one. */
static int next_file(struct checkpoint_receive *in)
{
    for (; in->file < in->checkpoint->n_files; in->file++) {
        CLEANUP(strbuf_done) struct strbuf path = {0};
        const uint64_t size = in->checkpoint->files[in->file]->size;
        struct stat st;
        path_of_file(in, &path);
        if (stat(path.data, &st) == 0 && (uint64_t)st.st_size == size) {
            in->received += size;
            continue;
        }
        int rc = resume_part(in);
        if (rc == 0 && size == 0)
            rc = end_part(in);
        if (rc < 0 || size > 0) {
            in->received += in->offset;
            return rc;
        }
    }
    return 0;
}

/* ---- Opening ---------------------------------------------------------------------------- */

static bool is_the_same(const struct strbuf *path, struct span manifest)
{
    CLEANUP(strbuf_done) struct strbuf former = {0};
    const int fd = open(path->data, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return false;
    const ssize_t size =
        read(fd, strbuf_reserve(&former, manifest.size + 1), manifest.size + 1);
    (void)close(fd);
    former.size = size > 0 ? (size_t)size : 0;
    return span_equal(strbuf_span(&former), manifest);
}

/* Recreates the directory. The manifest is written last and atomically; without it, the
 * contents are discarded. */
static int write_manifest(const struct checkpoint_receive *in, const struct strbuf *path,
                          struct span manifest)
{
    CLEANUP(strbuf_done) struct strbuf beside = {0};
    strbuf_printf(&beside, "%s.new", path->data);
    if (dirtree_remove(in->dir.data) < 0 || mkdir(in->dir.data, 0700) != 0 ||
        mkdir(in->state.data, 0700) != 0)
        return ERR_STORAGE;
    const int fd = open(beside.data, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (fd < 0)
        return ERR_STORAGE;
    int rc = write_all(fd, manifest);
    if (rc == 0 && fsync(fd) != 0)
        rc = ERR_STORAGE;
    (void)close(fd);
    return rc == 0 && rename(beside.data, path->data) != 0 ? ERR_STORAGE : rc;
}

static int check_space(const struct checkpoint_receive *in, uint64_t free_min)
{
    struct freespace space;
    if (freespace_read(in->data_dir, &space) < 0)
        return ERR_STORAGE;
    const uint64_t missing = checkpoint_size(in->checkpoint) - in->received;
    const uint64_t min = free_min ? free_min : freespace_default_min(space.size);
    return space.free < min || space.free - min < missing ? ERR_NO_SPACE : 0;
}

static void free_arrival(struct checkpoint_receive **in)
{
    checkpoint_receive_close(*in);
}

int checkpoint_receive_open(const char *data_dir, struct span manifest, uint64_t free_min,
                            struct checkpoint_receive **ret_arrival)
{
    CLEANUP(free_arrival) struct checkpoint_receive *in = mem_zeroed(1, sizeof(*in));
    CLEANUP(strbuf_done) struct strbuf path = {0};
    in->fd = -1;
    int rc = checkpoint_parse(manifest, &in->checkpoint);
    if (rc < 0)
        return rc;
    in->data_dir = mem_text(data_dir, strlen(data_dir));
    in->digest = EVP_MD_CTX_new();
    strbuf_printf(&in->dir, "%s/" STATEDB_DIR_PULL, data_dir);
    strbuf_printf(&in->state, "%s/state", in->dir.data);
    strbuf_printf(&in->part, "%s/part", in->dir.data);
    strbuf_printf(&path, "%s/manifest", in->dir.data);
    if (!in->digest)
        return ERR_STORAGE;
    /* With the same manifest, state/ is missing if checkpoint_receive_finish() was cut short.
     */
    if (!is_the_same(&path, manifest))
        rc = write_manifest(in, &path, manifest);
    else if (mkdir(in->state.data, 0700) != 0 && errno != EEXIST)
        rc = ERR_STORAGE;
    if (rc == 0)
        rc = next_file(in);
    if (rc == 0)
        rc = check_space(in, free_min);
    if (rc < 0)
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
    strbuf_done(&in->dir);
    strbuf_done(&in->state);
    strbuf_done(&in->part);
    free(in->data_dir);
    free(in);
}

const Store__Checkpoint *checkpoint_receive_checkpoint(const struct checkpoint_receive *in)
{
    return in->checkpoint;
}

Store__Checkpoint *checkpoint_receive_take_checkpoint(struct checkpoint_receive *in)
{
    return STEAL(in->checkpoint);
}

uint64_t checkpoint_receive_received(const struct checkpoint_receive *in)
{
    return in->received;
}

/* ---- Receiving -------------------------------------------------------------------------- */

bool checkpoint_receive_next(const struct checkpoint_receive *in, uint32_t *ret_file,
                             uint64_t *ret_offset)
{
    *ret_file = in->file;
    *ret_offset = in->offset;
    return in->file < in->checkpoint->n_files;
}

int checkpoint_receive_take(struct checkpoint_receive *in, struct span bytes, uint32_t crc)
{
    if (in->file >= in->checkpoint->n_files || bytes.size == 0 ||
        bytes.size > in->checkpoint->files[in->file]->size - in->offset)
        return ERR_PROTOCOL;
    if (crc32c_add(0, bytes) != crc)
        return ERR_CORRUPT;
    if (FAULT("arrival.write") || write_all(in->fd, bytes) < 0)
        return ERR_STORAGE;
    (void)EVP_DigestUpdate(in->digest, bytes.ptr, bytes.size);
    in->offset += bytes.size;
    in->received += bytes.size;
    if (in->offset < in->checkpoint->files[in->file]->size)
        return 0;
    const int rc = end_part(in);
    if (rc < 0)
        return rc;
    in->file++;
    in->offset = 0;
    return next_file(in);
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
    struct statedb_disk *base = NULL;
    struct stat st;
    statedb_dir_aside(&place, in->data_dir, in->checkpoint->index);
    if (stat(place.data, &st) == 0) {
        strbuf_printf(why, "%s already exists", place.data); /* and is in use */
        return ERR_EXISTS;
    }
    if (dirtree_sync(in->state.data) < 0 || rename(in->state.data, place.data) != 0 ||
        dirtree_sync(in->data_dir) < 0) {
        strbuf_printf(why, "%s cannot be moved into place: %s", in->state.data,
                      strerror(errno));
        return ERR_STORAGE;
    }
    (void)dirtree_remove(in->dir.data);
    int rc = statedb_disk_open(place.data, false, &base, why);
    if (rc == 0)
        rc = check_base(base, in->checkpoint, why);
    if (rc < 0) {
        statedb_disk_close(base);
        (void)dirtree_remove(place.data);
        return rc;
    }
    *ret_base = base;
    return 0;
}
