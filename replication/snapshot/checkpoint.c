/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/snapshot/checkpoint.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <openssl/evp.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "replication/log/crc32c.h"
#include "replication/raft/membership.h"

enum { HASH_PIECE_SIZE = 64 << 10 };

static void checkpoint_close_file(const int *fd)
{
    if (*fd >= 0)
        (void)close(*fd);
}

static void free_digest(EVP_MD_CTX **digest)
{
    EVP_MD_CTX_free(*digest);
}

/* ---- The manifest ----------------------------------------------------------------------- */

/* Accepts only names that RocksDB uses, which rules out path traversal. */
static bool is_plain_name(const char *name)
{
    static const char plain[] =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_-.";
    const size_t size = strlen(name);
    return size > 0 && size <= CHECKPOINT_NAME_MAX && name[0] != '.' &&
           strspn(name, plain) == size;
}

static int compare_names(const void *a, const void *b)
{
    const Store__CheckpointFile *const *x = a, *const *y = b;
    return strcmp((*x)->name, (*y)->name);
}

static int hash_file(const char *path, uint64_t *ret_size,
                     uint8_t ret_hash[CHECKPOINT_HASH_SIZE])
{
    CLEANUP(checkpoint_close_file) const int fd = open(path, O_RDONLY | O_CLOEXEC);
    CLEANUP(free_digest) EVP_MD_CTX *digest = EVP_MD_CTX_new();
    char piece[HASH_PIECE_SIZE];
    ssize_t got = 0;
    *ret_size = 0;
    if (fd < 0 || !digest || EVP_DigestInit_ex(digest, EVP_sha256(), NULL) != 1)
        return ERR_STORAGE;
    while ((got = read(fd, piece, sizeof(piece))) > 0) {
        (void)EVP_DigestUpdate(digest, piece, (size_t)got);
        *ret_size += (uint64_t)got;
    }
    return got < 0 || EVP_DigestFinal_ex(digest, ret_hash, NULL) != 1 ? ERR_STORAGE : 0;
}

static int describe_file(const char *dir, const char *name, Store__CheckpointFile *file)
{
    CLEANUP(strbuf_done) struct strbuf path = {0};
    strbuf_printf(&path, "%s/%s", dir, name);
    store__checkpoint_file__init(file);
    file->name = mem_text(name, strlen(name));
    file->sha256.data = mem_zeroed(CHECKPOINT_HASH_SIZE, 1);
    file->sha256.len = CHECKPOINT_HASH_SIZE;
    return is_plain_name(name) ? hash_file(path.data, &file->size, file->sha256.data)
                               : ERR_STORAGE;
}

static int describe_files(const char *dir, Store__Checkpoint *c)
{
    DIR *d = opendir(dir);
    if (!d)
        return ERR_STORAGE;
    int rc = 0;
    for (const struct dirent *e; rc == 0 && (e = readdir(d)) != NULL;) {
        if (e->d_name[0] == '.')
            continue;
        c->files = mem_resized(c->files, c->n_files + 1, sizeof(Store__CheckpointFile *));
        c->files[c->n_files] = mem_zeroed(1, sizeof(Store__CheckpointFile));
        rc = describe_file(dir, e->d_name, c->files[c->n_files++]);
    }
    (void)closedir(d);
    if (c->n_files > 0)
        qsort(c->files, c->n_files, sizeof(Store__CheckpointFile *), compare_names);
    return rc;
}

int checkpoint_describe(const char *dir, const Store__Checkpoint *about,
                        struct strbuf *ret_manifest)
{
    Store__Checkpoint c = *about;
    const int rc = describe_files(dir, &c);
    const size_t size = store__checkpoint__get_packed_size(&c);
    if (rc == 0) {
        strbuf_clear(ret_manifest);
        store__checkpoint__pack(&c, (uint8_t *)strbuf_reserve(ret_manifest, size));
        ret_manifest->size = size;
    }
    for (size_t i = 0; i < c.n_files; i++)
        store__checkpoint_file__free_unpacked(c.files[i], NULL);
    free(c.files);
    return rc;
}

/* Names must be in strictly ascending order, which also makes them unique. */
static int check_files(const Store__Checkpoint *c)
{
    uint64_t size = 0;
    if (c->n_files == 0 || c->n_files > CHECKPOINT_FILES_MAX)
        return c->n_files ? ERR_TOO_BIG : ERR_PROTOCOL;
    for (size_t i = 0; i < c->n_files; i++) {
        const Store__CheckpointFile *f = c->files[i];
        if (!is_plain_name(f->name) || f->sha256.len != CHECKPOINT_HASH_SIZE ||
            (i > 0 && strcmp(c->files[i - 1]->name, f->name) >= 0))
            return ERR_PROTOCOL;
        if (f->size > INT64_MAX - size)
            return ERR_TOO_BIG;
        size += f->size;
    }
    return 0;
}

static int check_checkpoint(const Store__Checkpoint *c)
{
    struct membership m;
    if (c->index == 0 || c->term == 0 || c->configuration_index > c->index)
        return ERR_PROTOCOL;
    const int rc = membership_parse(span_of(c->configuration.data, c->configuration.len), &m);
    return rc < 0 ? rc : check_files(c);
}

int checkpoint_parse(struct span manifest, Store__Checkpoint **ret_checkpoint)
{
    if (manifest.size > CHECKPOINT_MANIFEST_MAX)
        return ERR_TOO_BIG;
    Store__Checkpoint *c =
        store__checkpoint__unpack(NULL, manifest.size, (const uint8_t *)manifest.ptr);
    const int rc = c ? check_checkpoint(c) : ERR_PROTOCOL;
    if (rc < 0) {
        checkpoint_free(c);
        return rc;
    }
    *ret_checkpoint = c;
    return 0;
}

void checkpoint_free(Store__Checkpoint *c)
{
    if (c)
        store__checkpoint__free_unpacked(c, NULL);
}

uint64_t checkpoint_id(struct span manifest)
{
    uint8_t hash[EVP_MAX_MD_SIZE];
    uint64_t id = 0;
    if (EVP_Digest(manifest.ptr, manifest.size, hash, NULL, EVP_sha256(), NULL) != 1)
        abort(); /* out of memory */
    for (size_t i = 0; i < sizeof(id); i++)
        id = id << 8 | hash[i];
    return id;
}

uint64_t checkpoint_size(const Store__Checkpoint *c)
{
    uint64_t size = 0;
    for (size_t i = 0; i < c->n_files; i++)
        size += c->files[i]->size;
    return size;
}

/* ---- Chunks ----------------------------------------------------------------------------- */

int checkpoint_read(const char *dir, const Store__Checkpoint *c, uint32_t file, uint64_t offset,
                    struct strbuf *ret_bytes, uint32_t *ret_crc)
{
    CLEANUP(strbuf_done) struct strbuf path = {0};
    if (file >= c->n_files || offset >= c->files[file]->size)
        return ERR_INVALID;
    const uint64_t left = c->files[file]->size - offset;
    const size_t size = left < CHECKPOINT_CHUNK_MAX ? (size_t)left : CHECKPOINT_CHUNK_MAX;
    strbuf_printf(&path, "%s/%s", dir, c->files[file]->name);
    CLEANUP(checkpoint_close_file) const int fd = open(path.data, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return errno == ENOENT ? ERR_NOT_FOUND : ERR_STORAGE;
    strbuf_clear(ret_bytes);
    char *to = strbuf_reserve(ret_bytes, size);
    for (size_t done = 0; done < size;) {
        const ssize_t got = pread(fd, to + done, size - done, (off_t)(offset + done));
        if (got <= 0)
            return ERR_STORAGE;
        done += (size_t)got;
    }
    ret_bytes->size = size;
    *ret_crc = crc32c_add(0, strbuf_span(ret_bytes));
    return 0;
}
