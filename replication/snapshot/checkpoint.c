/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/snapshot/checkpoint.h"

#include <dirent.h>
#include <fcntl.h>
#include <openssl/evp.h>
#include <stdckdint.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "replication/raft/membership.h"

enum { HASH_PIECE_SIZE = 64 << 10, REFERENCE_SIZE_MAX = 256 };

static void free_digest(EVP_MD_CTX **digest)
{
    EVP_MD_CTX_free(*digest);
}

static void sha256_of(struct span bytes, uint8_t ret_hash[CHECKPOINT_HASH_SIZE])
{
    if (EVP_Digest(bytes.ptr, bytes.size, ret_hash, NULL, EVP_sha256(), NULL) != 1)
        abort(); /* out of memory */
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

int checkpoint_hash_file(const char *dir, Store__CheckpointFile *file)
{
    CLEANUP(strbuf_done) struct strbuf path = {0};
    strbuf_printf(&path, "%s/%s", dir, file->name);
    CLEANUP(cleanup_close) const int fd = open(path.data, O_RDONLY | O_CLOEXEC);
    CLEANUP(free_digest) EVP_MD_CTX *digest = EVP_MD_CTX_new();
    char piece[HASH_PIECE_SIZE];
    ssize_t got = 0;
    if (fd < 0 || !digest || EVP_DigestInit_ex(digest, EVP_sha256(), NULL) != 1)
        return ERR_STORAGE;
    file->size = 0;
    while ((got = read(fd, piece, sizeof(piece))) > 0) {
        (void)EVP_DigestUpdate(digest, piece, (size_t)got);
        file->size += (uint64_t)got;
    }
    free(file->identity.data); /* the hash identifies it */
    file->identity = (ProtobufCBinaryData){.len = 0};
    file->sha256.data = mem_resized(file->sha256.data, CHECKPOINT_HASH_SIZE, 1);
    file->sha256.len = CHECKPOINT_HASH_SIZE;
    return got < 0 || EVP_DigestFinal_ex(digest, file->sha256.data, NULL) != 1 ? ERR_STORAGE
                                                                               : 0;
}

/* A table file never changes, and checkpoints are hard links to it. Its name alone is not
 * enough: a state that was installed from a snapshot numbers its files independently. */
static void identify_file(Store__CheckpointFile *file, const struct stat *st, uint64_t node_id)
{
    CLEANUP(strbuf_done) struct strbuf facts = {0};
    uint8_t hash[CHECKPOINT_HASH_SIZE];
    strbuf_add_u64be(&facts, node_id);
    strbuf_add_u64be(&facts, st->st_ino);
    strbuf_add_u64be(&facts, (uint64_t)st->st_mtim.tv_sec);
    strbuf_add_u64be(&facts, (uint64_t)st->st_mtim.tv_nsec);
    strbuf_add_u64be(&facts, (uint64_t)st->st_size);
    strbuf_add_text(&facts, file->name);
    sha256_of(strbuf_span(&facts), hash);
    file->identity.data =
        memcpy(mem_zeroed(CHECKPOINT_IDENTITY_SIZE, 1), hash, CHECKPOINT_IDENTITY_SIZE);
    file->identity.len = CHECKPOINT_IDENTITY_SIZE;
}

static int list_file(DIR *dir, const char *name, uint64_t node_id, Store__CheckpointFile *file)
{
    const char *extension = strrchr(name, '.');
    struct stat st;
    store__checkpoint_file__init(file);
    file->name = mem_text(name, strlen(name));
    if (!is_plain_name(name) || fstatat(dirfd(dir), name, &st, 0) != 0)
        return ERR_STORAGE;
    file->size = (uint64_t)st.st_size + CHECKPOINT_HASH_SIZE;
    if (extension && strcmp(extension, ".sst") == 0)
        identify_file(file, &st, node_id);
    return 0;
}

static int list_files(const char *dir, Store__Checkpoint *c)
{
    DIR *d = opendir(dir);
    if (!d)
        return ERR_STORAGE;
    int rc = 0;
    size_t capacity = 0;
    for (const struct dirent *e; rc == 0 && (e = readdir(d)) != NULL;) {
        if (e->d_name[0] == '.')
            continue;
        if (c->n_files == capacity) {
            capacity = capacity ? 2 * capacity : 64;
            c->files = mem_resized(c->files, capacity, sizeof(Store__CheckpointFile *));
        }
        c->files[c->n_files] = mem_zeroed(1, sizeof(Store__CheckpointFile));
        rc = list_file(d, e->d_name, c->node_id, c->files[c->n_files++]);
    }
    (void)closedir(d);
    if (c->n_files > 0)
        qsort(c->files, c->n_files, sizeof(Store__CheckpointFile *), compare_names);
    return rc;
}

void checkpoint_format(const Store__Checkpoint *c, struct strbuf *ret_manifest)
{
    const size_t size = store__checkpoint__get_packed_size(c);
    strbuf_clear(ret_manifest);
    store__checkpoint__pack(c, (uint8_t *)strbuf_reserve(ret_manifest, size));
    ret_manifest->size = size;
}

int checkpoint_list(const char *dir, const Store__Checkpoint *about, uint64_t node_id,
                    struct strbuf *ret_manifest)
{
    Store__Checkpoint c = *about;
    c.node_id = node_id;
    const int rc = list_files(dir, &c);
    if (rc == 0)
        checkpoint_format(&c, ret_manifest);
    for (size_t i = 0; i < c.n_files; i++)
        store__checkpoint_file__free_unpacked(c.files[i], NULL);
    free(c.files);
    return rc;
}

static bool is_valid_file(const Store__CheckpointFile *f)
{
    return is_plain_name(f->name) &&
           (f->sha256.len == CHECKPOINT_HASH_SIZE ||
            (f->sha256.len == 0 && f->size >= CHECKPOINT_HASH_SIZE)) &&
           (f->identity.len == 0 || f->identity.len == CHECKPOINT_IDENTITY_SIZE);
}

/* Names must be in strictly ascending order, which also makes them unique. */
static int check_files(const Store__Checkpoint *c)
{
    int64_t size = 0;
    if (c->n_files == 0 || c->n_files > CHECKPOINT_FILES_MAX)
        return c->n_files ? ERR_TOO_BIG : ERR_PROTOCOL;
    for (size_t i = 0; i < c->n_files; i++) {
        const Store__CheckpointFile *f = c->files[i];
        if (!is_valid_file(f) || (i > 0 && strcmp(c->files[i - 1]->name, f->name) >= 0))
            return ERR_PROTOCOL;
        if (ckd_add(&size, size, f->size))
            return ERR_TOO_BIG;
    }
    return 0;
}

static int check_checkpoint(const Store__Checkpoint *c)
{
    struct membership m;
    if (c->index == 0 || c->term == 0 || c->configuration_index > c->index || c->reference)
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
    uint8_t hash[CHECKPOINT_HASH_SIZE];
    uint64_t id = 0;
    sha256_of(manifest, hash);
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

uint64_t checkpoint_content_size(const Store__CheckpointFile *file)
{
    return file->sha256.len ? file->size : file->size - CHECKPOINT_HASH_SIZE;
}

/* ---- References -------------------------------------------------------------------------- */

void checkpoint_reference(struct span manifest, uint64_t files_size,
                          struct strbuf *ret_reference)
{
    Store__Checkpoint c = STORE__CHECKPOINT__INIT;
    Store__CheckpointReference reference = STORE__CHECKPOINT_REFERENCE__INIT;
    uint8_t hash[CHECKPOINT_HASH_SIZE];
    sha256_of(manifest, hash);
    reference.manifest_size = manifest.size;
    reference.manifest_sha256 = (ProtobufCBinaryData){.len = sizeof(hash), .data = hash};
    reference.size = manifest.size + files_size;
    c.reference = &reference;
    checkpoint_format(&c, ret_reference);
}

bool checkpoint_parse_reference(struct span bytes, struct checkpoint_reference *ret_reference)
{
    if (bytes.size > REFERENCE_SIZE_MAX)
        return false;
    Store__Checkpoint *c =
        store__checkpoint__unpack(NULL, bytes.size, (const uint8_t *)bytes.ptr);
    const Store__CheckpointReference *r = c ? c->reference : NULL;
    const bool is_valid = r && r->manifest_size > 0 &&
                          r->manifest_size <= CHECKPOINT_MANIFEST_MAX &&
                          r->size >= r->manifest_size && r->size <= INT64_MAX &&
                          r->manifest_sha256.len == CHECKPOINT_HASH_SIZE;
    if (is_valid) {
        ret_reference->manifest_size = r->manifest_size;
        ret_reference->size = r->size;
        memcpy(ret_reference->manifest_hash, r->manifest_sha256.data, CHECKPOINT_HASH_SIZE);
    }
    checkpoint_free(c);
    return is_valid;
}

bool checkpoint_is_referenced(const struct checkpoint_reference *reference,
                              struct span manifest)
{
    uint8_t hash[CHECKPOINT_HASH_SIZE];
    if (manifest.size != reference->manifest_size)
        return false;
    sha256_of(manifest, hash);
    return memcmp(hash, reference->manifest_hash, sizeof(hash)) == 0;
}
