/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/repository/repository_verify.h"

#include <inttypes.h>

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/hashmap.h"

enum { VERIFY_MANIFEST_MAX = 128 << 20, VERIFY_REMEMBERED_MAX = 65536 /* bad objects */ };

struct verification {
    struct repository *repository;
    const struct repository_verify_options *options;
    uint64_t done, total; /* bytes */
    uint64_t bad_files, bad_uploads;
    char first_error[TARGET_ERROR_SIZE];
    struct hashmap bad; /* the objects' ids */
    struct strbuf manifest;
    struct repository_tables tables;
    bool is_table_stream; /* the current object goes to `tables` */
    int tables_rc;
    bool shares_bad;
};

static void verify_done(struct verification *v)
{
    hashmap_done(&v->bad);
    strbuf_done(&v->manifest);
    repository_tables_done(&v->tables);
}

static bool verify_is_damage(int rc)
{
    return rc == ERR_CORRUPT || rc == ERR_FOREIGN || rc == ERR_NOT_FOUND;
}

/* ---- Reading the objects ----------------------------------------------------------------- */

static int verify_collect(struct span bytes, void *arg)
{
    struct verification *v = arg;
    if (v->manifest.size <= VERIFY_MANIFEST_MAX)
        strbuf_add(&v->manifest, bytes);
    return 0;
}

/* The manifest tells which files are tables. verify_entry() reports its damage. */
static int verify_read_manifest(const struct repository_index_entry *entry, void *arg)
{
    struct verification *v = arg;
    if (entry->type != REPOSITORY_INDEX_MANIFEST || v->tables.checkpoint)
        return 0;
    int rc = repository_index_get(v->repository, entry, verify_collect, v);
    if (rc < 0)
        return verify_is_damage(rc) ? 0 : rc;
    rc = repository_tables_begin(&v->tables, strbuf_span(&v->manifest));
    return rc < 0 ? target_fail(v->repository->target, rc, NULL, "%s", v->tables.why.data) : 0;
}

static int verify_count(struct span bytes, void *arg)
{
    struct verification *v = arg;
    v->done += bytes.size;
    v->options->progress(v->done, v->total, v->options->arg);
    if (v->is_table_stream && v->tables_rc == 0)
        v->tables_rc = repository_tables_add(&v->tables, bytes);
    return 0;
}

static int verify_entry(const struct repository_index_entry *entry, void *arg)
{
    struct verification *v = arg;
    v->is_table_stream = v->tables.checkpoint && entry->type == REPOSITORY_INDEX_FILE;
    v->tables.file = entry->file;
    v->tables.offset = 0;
    v->tables_rc = 0;
    int rc = repository_index_get(v->repository, entry, verify_count, v);
    if (rc == 0 && v->tables_rc < 0)
        rc = target_fail(v->repository->target, v->tables_rc, NULL, "%s", v->tables.why.data);
    if (!verify_is_damage(rc))
        return rc;
    if (v->bad_files + v->bad_uploads == 0)
        memcpy(v->first_error, v->repository->target->error, sizeof(v->first_error));
    if (v->bad_files + v->bad_uploads < VERIFY_REMEMBERED_MAX)
        (void)hashmap_set(&v->bad, span_of(entry->object.id, REPOSITORY_ID_SIZE), v);
    *(entry->object.is_upload ? &v->bad_uploads : &v->bad_files) += 1;
    return rc != ERR_NOT_FOUND && v->options->catalog
               ? repository_set_aside(v->repository, &entry->object)
               : 0;
}

static int verify_objects(struct verification *v, const Admin__BackupSummary *summary)
{
    const struct repository_verify_options *options = v->options;
    struct repository *r = v->repository;
    int rc = repository_index_fetch(r, summary, options->index);
    if (rc == 0 && options->tables.verify)
        rc = repository_index_walk(r, options->index, verify_read_manifest, v);
    if (rc == 0)
        rc = repository_index_walk(r, options->index, verify_entry, v);
    if (rc < 0 || v->bad_files + v->bad_uploads == 0)
        return rc;
    return target_fail(r->target, ERR_CORRUPT,
                       options->catalog
                           ? "run `presencectl backup run`, which sends again what the "
                             "nodes still have"
                           : "choose another backup with --backup",
                       "backup %s lacks %" PRIu64 " database files and %" PRIu64 " uploads: %s",
                       summary->name, v->bad_files, v->bad_uploads, v->first_error);
}

/* ---- Marking the backups ----------------------------------------------------------------- */

static int verify_look_for_bad(const struct repository_index_entry *entry, void *arg)
{
    struct verification *v = arg;
    v->shares_bad |=
        hashmap_find(&v->bad, span_of(entry->object.id, REPOSITORY_ID_SIZE)) != NULL;
    return 0;
}

static void verify_mark(struct verification *v, const Admin__BackupSummary *failed)
{
    CLEANUP(strbuf_done) struct strbuf shared = {0};
    struct repository *r = v->repository;
    struct repository_catalog *catalog = v->options->catalog;
    const struct target before = *r->target;
    strbuf_printf(&shared, "it shares a damaged or missing file with backup %s", failed->name);
    for (size_t i = 0; i < catalog->count; i++) {
        Admin__BackupSummary *other = catalog->backups[i];
        v->shares_bad = false;
        if (other == failed)
            (void)repository_catalog_mark(r, catalog, other, before.error);
        else if (v->first_error[0] && !other->error[0] && !other->damage[0] &&
                 repository_index_fetch(r, other, v->options->index) == 0)
            (void)repository_index_walk(r, v->options->index, verify_look_for_bad, v);
        if (v->shares_bad)
            (void)repository_catalog_mark(r, catalog, other, shared.data);
    }
    *r->target = before; /* with the verification's own error */
}

int repository_verify_backup(struct repository *r, const Admin__BackupSummary *summary,
                             const struct repository_verify_options *options)
{
    CLEANUP(verify_done)
    struct verification v = {.repository = r,
                             .options = options,
                             .total = summary->total_size,
                             .tables = {.config = options->tables}};
    const int rc = verify_objects(&v, summary);
    if (options->catalog && verify_is_damage(rc))
        verify_mark(&v, summary);
    else if (options->catalog && rc == 0 && summary->damage[0])
        return repository_catalog_mark(r, options->catalog, UNCONST(summary), "");
    return rc;
}
