/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/snapshot/checkpoint_reader.h"

#include <errno.h>
#include <fcntl.h>
#include <openssl/evp.h>
#include <unistd.h>

#include "base/sys/faults.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "replication/log/rocks.h"
#include "replication/snapshot/checkpoint.h"
#include "replication/state/statedb_damage.h"

enum {
    READER_DIGESTS = 8, /* clients that can read at once without rehashing */
    READER_PIECE_SIZE = 64 << 10,
    READER_CHUNK_FILES_MAX = 256, /* bounds the time that a chunk of small files takes */
};

/* The hash of a file up to an offset. */
struct reader_digest {
    EVP_MD_CTX *context; /* NULL: unused */
    uint32_t file;
    uint64_t offset;
    uint64_t used; /* the reader's use_count at its last use */
};

struct checkpoint_reader {
    const char *dir;
    const Store__Checkpoint *checkpoint;
    struct span manifest;
    uint64_t *starts; /* offset of each file in the stream, and then the stream's size */
    struct reader_digest digests[READER_DIGESTS];
    uint64_t use_count;
    const struct statedb_view *state; /* NULL: tables are not verified */
    bool *is_verified;                /* for each file */
    struct atomic_cell is_damaged;
};

struct checkpoint_reader *checkpoint_reader_new(const char *dir, const Store__Checkpoint *c,
                                                struct span manifest)
{
    struct checkpoint_reader *r = mem_zeroed(1, sizeof(*r));
    r->dir = dir;
    r->checkpoint = c;
    r->manifest = manifest;
    r->starts = mem_zeroed(c->n_files + 1, sizeof(*r->starts));
    r->starts[0] = manifest.size;
    for (size_t i = 0; i < c->n_files; i++)
        r->starts[i + 1] = r->starts[i] + c->files[i]->size;
    return r;
}

void checkpoint_reader_free(struct checkpoint_reader *r)
{
    if (!r)
        return;
    for (size_t i = 0; i < READER_DIGESTS; i++)
        EVP_MD_CTX_free(r->digests[i].context);
    free(r->starts);
    free(r->is_verified);
    free(r);
}

void checkpoint_reader_verify(struct checkpoint_reader *r, const struct statedb_view *state)
{
    r->state = state;
    r->is_verified = mem_zeroed(r->checkpoint->n_files, sizeof(*r->is_verified));
}

bool checkpoint_reader_is_damaged(const struct checkpoint_reader *r)
{
    return atomic_cell_get(&r->is_damaged);
}

/* The file is then in the page cache, so the disk is read only once. */
static int reader_verify(struct checkpoint_reader *r, uint32_t file, const char *path)
{
    const char *name = r->checkpoint->files[file]->name;
    if (checkpoint_reader_is_damaged(r))
        return ERR_CORRUPT;
    if (!r->state || r->is_verified[file] || !rocks_is_table(name) ||
        FAULT("backup.unverified"))
        return 0;
    const int rc = rocks_verify_file(path, NULL);
    r->is_verified[file] = rc == 0;
    if (rc == ERR_CORRUPT) {
        atomic_cell_set(&r->is_damaged, true);
        (void)statedb_damage_verify(r->state, name);
    }
    return rc;
}

static int reader_pread(int fd, char *to, size_t size, uint64_t offset)
{
    for (size_t done = 0; done < size;) {
        const ssize_t got = pread(fd, to + done, size - done, (off_t)(offset + done));
        if (got <= 0)
            return ERR_STORAGE;
        done += (size_t)got;
    }
    return 0;
}

/* ---- Hashes ------------------------------------------------------------------------------ */

/* Finds the digest that is nearest before the offset, or restarts the least recently used. */
static struct reader_digest *reader_choose_digest(struct checkpoint_reader *r, uint32_t file,
                                                  uint64_t offset)
{
    struct reader_digest *best = NULL, *oldest = &r->digests[0];
    for (size_t i = 0; i < READER_DIGESTS; i++) {
        struct reader_digest *d = &r->digests[i];
        if (d->context && d->file == file && d->offset <= offset &&
            (!best || d->offset > best->offset))
            best = d;
        if (d->used < oldest->used)
            oldest = d;
    }
    if (!best) {
        best = oldest;
        if (!best->context)
            best->context = EVP_MD_CTX_new();
        if (!best->context || EVP_DigestInit_ex(best->context, EVP_sha256(), NULL) != 1)
            abort(); /* out of memory */
        best->file = file;
        best->offset = 0;
    }
    best->used = ++r->use_count;
    return best;
}

static int reader_hash_up_to(struct reader_digest *d, int fd, uint64_t offset)
{
    char piece[READER_PIECE_SIZE];
    while (d->offset < offset) {
        const size_t size =
            offset - d->offset < sizeof(piece) ? (size_t)(offset - d->offset) : sizeof(piece);
        if (reader_pread(fd, piece, size, d->offset) < 0)
            return ERR_STORAGE;
        (void)EVP_DigestUpdate(d->context, piece, size);
        d->offset += size;
    }
    return 0;
}

/* Copies a part of the hash. The digest stays usable for the rest. */
static void reader_copy_hash(const struct reader_digest *d, size_t from, char *to, size_t size)
{
    uint8_t hash[EVP_MAX_MD_SIZE];
    EVP_MD_CTX *copy = EVP_MD_CTX_new();
    if (!copy || EVP_MD_CTX_copy_ex(copy, d->context) != 1 ||
        EVP_DigestFinal_ex(copy, hash, NULL) != 1)
        abort(); /* out of memory */
    EVP_MD_CTX_free(copy);
    memcpy(to, hash + from, size);
}

/* ---- Reading ----------------------------------------------------------------------------- */

/* Appends up to size_max bytes of a file. */
static int reader_add(struct checkpoint_reader *r, uint32_t file, uint64_t offset,
                      size_t size_max, struct strbuf *bytes)
{
    const Store__CheckpointFile *f = r->checkpoint->files[file];
    const size_t size = f->size - offset < size_max ? (size_t)(f->size - offset) : size_max;
    const uint64_t end = checkpoint_content_size(f);
    const uint64_t from = MIN(offset, end);
    const size_t content = end - from < size ? (size_t)(end - from) : size;
    CLEANUP(strbuf_done) struct strbuf path = {0};
    strbuf_printf(&path, "%s/%s", r->dir, f->name);
    CLEANUP(cleanup_close) const int fd = open(path.data, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return errno == ENOENT ? ERR_NOT_FOUND : ERR_STORAGE;
    const int rc = reader_verify(r, file, path.data);
    if (rc < 0)
        return rc;
    char *to = strbuf_reserve(bytes, size);
    if (reader_pread(fd, to, content, from) < 0)
        return ERR_STORAGE;
    if (f->sha256.len == 0) {
        struct reader_digest *d = reader_choose_digest(r, file, from);
        if (reader_hash_up_to(d, fd, from) < 0)
            return ERR_STORAGE;
        (void)EVP_DigestUpdate(d->context, to, content);
        d->offset += content;
        if (content < size)
            reader_copy_hash(d, (size_t)(offset - from), to + content, size - content);
        if (offset + size == f->size)
            d->used = 0; /* reuse it first */
    }
    bytes->size += size;
    return 0;
}

int checkpoint_reader_file(struct checkpoint_reader *r, uint32_t file, uint64_t offset,
                           size_t size_max, struct strbuf *ret_bytes)
{
    if (file >= r->checkpoint->n_files || offset >= r->checkpoint->files[file]->size)
        return ERR_INVALID;
    strbuf_clear(ret_bytes);
    return reader_add(r, file, offset, size_max, ret_bytes);
}

/* The file that contains an offset of the stream after the manifest. */
static uint32_t reader_file_at(const struct checkpoint_reader *r, uint64_t offset)
{
    size_t low = 0, high = r->checkpoint->n_files;
    while (high - low > 1) {
        const size_t middle = low + (high - low) / 2;
        if (r->starts[middle] <= offset)
            low = middle;
        else
            high = middle;
    }
    return (uint32_t)low;
}

int checkpoint_reader_stream(struct checkpoint_reader *r, uint64_t offset, size_t size_max,
                             struct strbuf *ret_bytes)
{
    const uint64_t end = r->starts[r->checkpoint->n_files];
    int rc = 0;
    if (offset >= end)
        return ERR_INVALID;
    strbuf_clear(ret_bytes);
    if (offset < r->manifest.size) { /* alone, because the receiver may have the first files */
        strbuf_add(ret_bytes, span_first(span_from(r->manifest, (size_t)offset), size_max));
        return 0;
    }
    for (int count = 0; rc == 0 && count < READER_CHUNK_FILES_MAX &&
                        ret_bytes->size < size_max && offset + ret_bytes->size < end;
         count++) {
        const uint64_t at = offset + ret_bytes->size;
        const uint32_t file = reader_file_at(r, at);
        rc = reader_add(r, file, at - r->starts[file], size_max - ret_bytes->size, ret_bytes);
    }
    return rc;
}
