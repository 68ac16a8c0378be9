/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/backup/backup_database.h"

#include <errno.h>
#include <fcntl.h>
#include <openssl/evp.h>
#include <unistd.h>

#include "base/event/completion.h"
#include "base/sys/dir_tree.h"
#include "base/sys/entropy.h"
#include "base/sys/failed_read.h"
#include "base/sys/faults.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "replication/checkpoint_source.h"
#include "replication/log/rocks.h"
#include "replication/read/read.h"
#include "replication/read/read_backup.h"
#include "replication/replica.h"
#include "replication/snapshot/checkpoint.h"
#include "replication/state/statedb_damage.h"
#include "replication/state/statedb_dir.h"

enum { DATABASE_RETRY_MS = 100, DATABASE_READ_SIZE = 256 << 10, DATABASE_USERS_STEP = 1000 };

struct database_file {
    struct repository_object object;
    uint32_t position; /* in the manifest */
};

struct database {
    struct backup_work *work;
    struct strbuf directory, manifest;
    Store__Checkpoint *checkpoint;
    uint64_t done_size, size; /* bytes, for the progress */
    bool are_stored_verified; /* this node's tables that the target has */
};

static void database_done(struct database *d)
{
    (void)dir_tree_remove(d->directory.data); /* else the next start does */
    strbuf_done(&d->directory);
    strbuf_done(&d->manifest);
    checkpoint_free(d->checkpoint);
}

/* ---- The checkpoint ---------------------------------------------------------------------- */

struct database_request {
    struct checkpoint_source_request request;
    struct completion done;
};

static void database_answered(struct checkpoint_source_request *q, void *owner)
{
    (void)owner;
    completion_signal(&CONTAINER_OF(q, struct database_request, request)->done);
}

static void database_dropped(struct checkpoint_source_request *q)
{
    q->rc = ERR_CLOSED;
    database_answered(q, NULL);
}

/* The run's claim has been applied here, so the state has every write acknowledged before. */
static int database_copy(struct database *d, Store__Checkpoint **ret_about)
{
    const struct services_context *services = d->work->services;
    struct database_request r = {.request = {.job.home = services->loop,
                                             .answered = database_answered,
                                             .dropped = database_dropped,
                                             .index = replica_applied(services->replica),
                                             .copy_to = d->directory.data}};
    int rc = dir_tree_remove(d->directory.data);
    if (rc < 0)
        return rc;
    completion_init(&r.done);
    rc = replica_give(services->replica, &r.request);
    if (rc < 0)
        completion_signal(&r.done);
    completion_wait(&r.done);
    rc = rc < 0 ? rc : r.request.rc;
    if (rc == 0)
        *ret_about = store__checkpoint__unpack(NULL, r.request.bytes.size,
                                               (const uint8_t *)r.request.bytes.data);
    strbuf_done(&r.request.bytes);
    return rc == 0 && !*ret_about ? ERR_PROTOCOL : rc;
}

static int database_is_damaged(struct backup_work *w, const char *file)
{
    w->is_state_damaged = true;
    return target_fail(&w->target, ERR_CORRUPT, "presencectl cluster status",
                       "the node's state database is damaged%s%s", file[0] ? ": " : "", file);
}

static int database_open(struct database *d)
{
    struct backup_work *w = d->work;
    Store__Checkpoint *about = NULL;
    char file[DAMAGE_NAME_SIZE];
    int rc = 0;
    while ((rc = database_copy(d, &about)) == ERR_FULL)
        if ((rc = backup_work_sleep(w, DATABASE_RETRY_MS)) < 0)
            return rc;
    if (rc == ERR_CORRUPT && statedb_damage_is_found(replica_view(w->services->replica), file))
        return database_is_damaged(w, file);
    if (rc == 0)
        rc = checkpoint_list(d->directory.data, about, w->state->run->node_id, &d->manifest);
    checkpoint_free(about);
    if (rc == 0)
        rc = checkpoint_parse(strbuf_span(&d->manifest), &d->checkpoint);
    if (rc < 0)
        return target_fail(&w->target, ERR_STORAGE, "check the node's log and its disk",
                           "the node cannot create a checkpoint: %s", err_name(rc));
    d->size = checkpoint_size(d->checkpoint);
    return 0;
}

static uint64_t database_count_users(const struct statedb_view *view)
{
    uint64_t count = 0;
    struct strbuf last = {0};
    for (uint64_t due = 0; count == due; due += DATABASE_USERS_STEP) {
        char *after = mem_text(last.data, last.size);
        READ_EACH (read_users, it, view, due ? span_of(after, last.size) : SPAN_NONE,
                   DATABASE_USERS_STEP, NULL) {
            count++;
            strbuf_clear(&last);
            strbuf_add(&last, it.user);
        }
        free(after);
    }
    strbuf_done(&last);
    return count;
}

static void database_describe(const struct database *d)
{
    CLEANUP(strbuf_done) struct strbuf reference = {0};
    struct backup_work *w = d->work;
    const struct statedb_view *view = replica_view(w->services->replica);
    READ_OWNED Store__ClusterRow *row = NULL;
    if (read_cluster(view, &row) == 1)
        w->summary.domain = arena_text(&w->arena, span_text(row->domain));
    checkpoint_reference(strbuf_span(&d->manifest), d->size, &reference);
    w->summary.reference.data = (uint8_t *)arena_text(&w->arena, strbuf_span(&reference));
    w->summary.reference.len = reference.size;
    w->summary.format = read_backup_format(view, 0);
    w->summary.index = d->checkpoint->index;
    w->summary.taken_us = wallclock_us();
    w->summary.users = database_count_users(view);
}

/* ---- Its files --------------------------------------------------------------------------- */

/* Produces a file as a restore expects it: its content, then its SHA-256. */
struct database_reader {
    struct database *database;
    const char *name;
    int fd;
    uint64_t left;
    EVP_MD_CTX *digest; /* NULL after the end */
    uint8_t *buffer;
};

static int database_read_failed(const struct database_reader *in, const char *why)
{
    return target_fail(&in->database->work->target, ERR_STORAGE, "check the node's disk",
                       "the node cannot read its database file %s: %s", in->name, why);
}

static int database_read(struct span *ret_bytes, void *arg)
{
    struct database_reader *in = arg;
    struct database *d = in->database;
    ssize_t got = 0;
    if (in->left > 0) {
        got = read(in->fd, in->buffer,
                   in->left < DATABASE_READ_SIZE ? (size_t)in->left : DATABASE_READ_SIZE);
        if (got <= 0)
            return database_read_failed(in, got < 0 ? strerror(errno) : "it is truncated");
        (void)EVP_DigestUpdate(in->digest, in->buffer, (size_t)got);
        in->left -= (uint64_t)got;
    } else if (in->digest) {
        (void)EVP_DigestFinal_ex(in->digest, in->buffer, NULL);
        EVP_MD_CTX_free(STEAL(in->digest));
        got = CHECKPOINT_HASH_SIZE;
    }
    d->done_size += (uint64_t)got;
    backup_work_report(d->work, BACKUP_WORK_DATABASE, d->done_size, d->size);
    *ret_bytes = span_of(in->buffer, (size_t)got);
    return 0;
}

static int database_reader_open(struct database *d, const Store__CheckpointFile *file,
                                struct database_reader *in)
{
    CLEANUP(strbuf_done) struct strbuf path = {0};
    strbuf_printf(&path, "%s/%s", d->directory.data, file->name);
    *in = (struct database_reader){.database = d,
                                   .name = file->name,
                                   .left = checkpoint_content_size(file),
                                   .digest = EVP_MD_CTX_new(),
                                   .buffer = mem_resized(NULL, DATABASE_READ_SIZE, 1)};
    if (!in->digest || EVP_DigestInit_ex(in->digest, EVP_sha256(), NULL) != 1)
        abort(); /* out of memory */
    in->fd = open(path.data, O_RDONLY | O_CLOEXEC);
    return in->fd < 0 ? database_read_failed(in, strerror(errno)) : 0;
}

static void database_reader_done(struct database_reader *in)
{
    if (in->fd >= 0)
        (void)close(in->fd);
    EVP_MD_CTX_free(in->digest);
    free(in->buffer);
}

static int database_put_file(struct database *d, const Store__CheckpointFile *file,
                             const struct repository_object *object)
{
    CLEANUP(database_reader_done) struct database_reader in = {.fd = -1};
    char path[REPOSITORY_PATH_SIZE];
    const int rc = database_reader_open(d, file, &in);
    (void)repository_object_path(object, path);
    return rc < 0 ? rc : repository_put(&d->work->repository, path, database_read, &in);
}

/* The few files without an identity are named by their content. */
static int database_name_file(struct database *d, const Store__CheckpointFile *file,
                              struct repository_object *ret_object)
{
    CLEANUP(database_reader_done) struct database_reader in = {.fd = -1};
    const uint64_t done_size = d->done_size;
    struct span identity = span_of(file->identity.data, file->identity.len);
    const bool is_table = identity.size > 0;
    int rc = is_table ? 0 : database_reader_open(d, file, &in);
    while (rc == 0 && in.digest)
        rc = database_read(&identity, &in);
    d->done_size = done_size;
    repository_hash(&d->work->repository, is_table ? "table" : "file", identity,
                    ret_object->id);
    return rc;
}

static int database_verify_file(struct database *d, const Store__CheckpointFile *file)
{
    CLEANUP(strbuf_done) struct strbuf path = {0}, why = {0};
    struct backup_work *w = d->work;
    strbuf_printf(&path, "%s/%s", d->directory.data, file->name);
    const int rc = rocks_is_table(file->name) && !FAULT("backup.unverified")
                       ? rocks_verify_file(path.data, &why)
                       : 0;
    if (rc == ERR_CORRUPT) {
        (void)statedb_damage_verify(replica_view(w->services->replica), file->name);
        return database_is_damaged(w, file->name);
    }
    return rc < 0 ? database_read_failed(
                        &(struct database_reader){.database = d, .name = file->name}, why.data)
                  : backup_work_sleep(w, 0);
}

static int database_send_file(struct database *d, const struct database_file *f,
                              const struct repository_listing *folder)
{
    const Store__CheckpointFile *file = d->checkpoint->files[f->position];
    const struct repository_index_entry entry = {.type = REPOSITORY_INDEX_FILE,
                                                 .object = f->object,
                                                 .size = file->size,
                                                 .file = f->position};
    const int is_stored = backup_work_has(d->work, folder, &entry);
    int rc = is_stored == 0 || (is_stored == 1 && !d->are_stored_verified)
                 ? database_verify_file(d, file)
                 : is_stored;
    if (rc == 0 && is_stored == 0)
        rc = database_put_file(d, file, &f->object);
    else
        d->done_size += file->size;
    return rc < 0 ? rc : backup_work_add(d->work, &entry);
}

static int database_compare(const void *a, const void *b)
{
    return memcmp(((const struct database_file *)a)->object.id,
                  ((const struct database_file *)b)->object.id, REPOSITORY_ID_SIZE);
}

/* In the order of the objects, so that one folder's listing is in memory at a time. */
static int database_send_files(struct database *d)
{
    const size_t count = d->checkpoint->n_files;
    CLEANUP(mem_release) struct database_file *files = mem_zeroed(count, sizeof(*files));
    CLEANUP(repository_listing_done) struct repository_listing folder = {0};
    int rc = 0;
    for (uint32_t i = 0; rc == 0 && i < count; i++) {
        files[i].position = i;
        rc = database_name_file(d, d->checkpoint->files[i], &files[i].object);
    }
    qsort(files, count, sizeof(*files), database_compare);
    for (size_t i = 0; rc == 0 && i < count; i++) {
        /* A twin, which has the same object, must see that it was just stored. */
        if (i == 0 || files[i].object.id[0] != files[i - 1].object.id[0] ||
            database_compare(&files[i], &files[i - 1]) == 0)
            rc = backup_work_list(d->work, &files[i].object, &folder);
        if (rc == 0)
            rc = database_send_file(d, &files[i], &folder);
    }
    return rc;
}

static int database_send_manifest(struct database *d)
{
    char path[REPOSITORY_PATH_SIZE];
    struct repository_index_entry entry = {.type = REPOSITORY_INDEX_MANIFEST,
                                           .size = d->manifest.size};
    entropy_fill(entry.object.id, sizeof(entry.object.id));
    (void)repository_object_path(&entry.object, path);
    const int rc = repository_put_bytes(&d->work->repository, path, strbuf_span(&d->manifest));
    return rc < 0 ? rc : backup_work_add(d->work, &entry);
}

int backup_database_send(struct backup_work *w)
{
    CLEANUP(database_done) struct database d = {.work = w};
    for (size_t i = 0; i < w->catalog.count; i++) /* this node's newest backup decides */
        if (strcmp(w->catalog.backups[i]->node, w->state->run->node) == 0)
            d.are_stored_verified = w->catalog.backups[i]->has_verified_tables;
    w->summary.has_verified_tables = true;
    backup_work_report(w, BACKUP_WORK_DATABASE, 0, 0);
    strbuf_printf(&d.directory, "%s/" STATEDB_DIR_CHECKPOINT "backup-%s",
                  w->services->node->data_dir, w->schedule->name);
    int rc = database_open(&d);
    if (rc < 0)
        return rc;
    const uint64_t mark = failed_read_mark();
    database_describe(&d);
    if (failed_read_since(mark))
        return target_fail(&w->target, ERR_STORAGE, "presencectl cluster status",
                           FAILED_READ_TEXT);
    rc = database_send_files(&d);
    return rc < 0 ? rc : database_send_manifest(&d);
}
