/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/repository/repository_verify.h"

#include <inttypes.h>

#include "base/util/err.h"

struct verification {
    struct repository *repository;
    const struct repository_verify_options *options;
    uint64_t done, total; /* bytes */
    uint64_t bad_files, bad_uploads;
    char first_error[TARGET_ERROR_SIZE];
};

static int verify_count(struct span bytes, void *arg)
{
    struct verification *v = arg;
    v->done += bytes.size;
    v->options->progress(v->done, v->total, v->options->arg);
    return 0;
}

static int verify_entry(const struct repository_index_entry *entry, void *arg)
{
    struct verification *v = arg;
    const int rc = repository_index_get(v->repository, entry, verify_count, v);
    if (rc != ERR_CORRUPT && rc != ERR_FOREIGN && rc != ERR_NOT_FOUND)
        return rc;
    if (v->bad_files + v->bad_uploads == 0)
        memcpy(v->first_error, v->repository->target->error, sizeof(v->first_error));
    *(entry->object.is_upload ? &v->bad_uploads : &v->bad_files) += 1;
    return rc != ERR_NOT_FOUND && v->options->sets_aside
               ? repository_set_aside(v->repository, &entry->object)
               : 0;
}

int repository_verify_backup(struct repository *r, const Admin__BackupSummary *summary,
                             const struct repository_verify_options *options)
{
    struct verification v = {.repository = r, .options = options, .total = summary->total_size};
    int rc = repository_index_fetch(r, summary, options->index);
    if (rc == 0)
        rc = repository_index_walk(r, options->index, verify_entry, &v);
    if (rc < 0 || v.bad_files + v.bad_uploads == 0)
        return rc;
    return target_fail(r->target, ERR_CORRUPT,
                       options->sets_aside
                           ? "run `presencectl backup run`, which sends again what the "
                             "nodes still have"
                           : "choose another backup with --backup",
                       "backup %s lacks %" PRIu64 " database files and %" PRIu64 " uploads: %s",
                       summary->name, v.bad_files, v.bad_uploads, v.first_error);
}
