/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/backup/backup_attempt.h"

#include <signal.h>

#include "base/sys/entropy.h"
#include "base/sys/faults.h"
#include "base/sys/file_cipher.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "cluster/services/backup/backup_database.h"
#include "cluster/services/backup/backup_plan.h"
#include "cluster/services/backup/backup_uploads.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/repository/repository_key.h"
#include "cluster/services/repository/repository_prune.h"
#include "cluster/services/repository/repository_verify.h"
#include "replication/log/rocks.h"

enum { ATTEMPT_DAY_S = 86400 };

static int attempt_read_catalog(struct backup_work *w)
{
    const int rc = repository_catalog_read(&w->repository, &w->catalog);
    w->has_catalog = rc == 0;
    return rc;
}

static int attempt_open(struct backup_work *w)
{
    const ProtobufCBinaryData key = w->state->key;
    const bool is_known = key.len == REPOSITORY_KEY_SIZE;
    int rc = backup_work_open(w);
    if (is_known)
        memcpy(w->repository.key, key.data, key.len);
    if (rc == 0)
        rc = repository_key_prepare(&w->repository, span_text(w->schedule->passphrase),
                                    is_known, FILE_CIPHER_COST);
    w->has_key = rc == 0;
    return rc < 0 ? rc : attempt_read_catalog(w);
}

/* ---- Backup ------------------------------------------------------------------------------ */

static int attempt_commit(struct backup_work *w, uint64_t began_ms)
{
    char path[REPOSITORY_PATH_SIZE];
    struct repository_object index = {0};
    Admin__BackupSummary *s = &w->summary;
    const uint64_t before = w->repository.sent_size;
    entropy_fill(index.id, sizeof(index.id));
    const int rc = repository_index_store(&w->repository, w->index, &index);
    if (rc < 0)
        return rc;
    s->schedule = w->schedule->name;
    s->node = w->state->run->node;
    s->version = arena_text(&w->arena, span_text(w->services->version));
    s->index_object = arena_text(&w->arena, span_text(repository_object_path(&index, path)));
    s->total_size += w->repository.sent_size - before;
    s->sent_size = w->repository.sent_size;
    s->duration_ms = monoclock_ms() - began_ms;
    s->warning = arena_text(&w->arena, strbuf_span(&w->gap));
    return repository_catalog_add(&w->repository, s);
}

/* Lets a test kill the node between two steps. */
static int attempt_step(int rc)
{
    if (rc == 0 && FAULT("backup.kill"))
        (void)raise(SIGKILL);
    return rc;
}

static int attempt_send(struct backup_work *w)
{
    const uint64_t began_ms = monoclock_ms();
    int rc = attempt_step(backup_database_send(w));
    if (rc == 0)
        rc = attempt_step(backup_uploads_send(w));
    if (rc == 0)
        rc = attempt_step(attempt_commit(w, began_ms));
    return rc < 0 ? rc : attempt_read_catalog(w);
}

static void attempt_prune(struct backup_work *w, bool has_failed)
{
    const uint64_t age_us = BACKUP_PLAN_SECOND_US * ATTEMPT_DAY_S * w->schedule->keep_days;
    const uint64_t now_us = monoclock_earliest_us();
    const struct repository_prune_policy policy = {
        .count = w->schedule->keep_count,
        .since_us = age_us ? now_us - age_us : UINT64_MAX,
        .jump_us = wallclock_us() > now_us + BACKUP_PLAN_SECOND_US ? now_us : 0,
        .latest = w->summary.name};
    const struct target before = w->target;
    backup_work_report(w, BACKUP_WORK_RETENTION, 0, 0);
    int rc = repository_prune_backups(&w->repository, &w->catalog, &policy);
    (void)attempt_step(0);
    if (rc >= 0)
        rc = repository_prune_objects(&w->repository, &w->catalog, w->index);
    if (has_failed)
        w->target = before; /* with the backup's own error */
    else if (rc < 0)
        backup_work_warn(w, "retention did not finish: %s", w->target.error);
}

static int attempt_backup(struct backup_work *w)
{
    const Admin__BackupSummary *taken = NULL;
    /* An earlier attempt may have stopped after it had stored the summary. */
    int rc = repository_catalog_find(&w->repository, &w->catalog, w->summary.name, &taken);
    if (rc == 0) {
        w->summary.taken_us = taken->taken_us;
        w->repository.sent_size = taken->sent_size;
        strbuf_add_text(&w->gap, taken->warning);
    } else if (rc == ERR_NOT_FOUND) {
        rc = attempt_send(w);
    }
    /* Retention would delete the files of any backup that the listing lacks. */
    const struct target before = w->target;
    if (rc == 0 &&
        repository_catalog_find(&w->repository, &w->catalog, w->summary.name, &taken) < 0) {
        w->target = before;
        backup_work_warn(
            w, "retention did not run, because the target does not list this backup yet");
    } else if (rc == 0 || rc == ERR_NO_SPACE) {
        attempt_prune(w, rc < 0);
    }
    return rc;
}

/* ---- Verification ------------------------------------------------------------------------ */

static void attempt_verified(uint64_t done, uint64_t total, void *arg)
{
    backup_work_report(arg, BACKUP_WORK_VERIFYING, done, total);
}

static int attempt_verify_table(int fd, struct strbuf *why)
{
    CLEANUP(strbuf_done) struct strbuf path = {0};
    strbuf_printf(&path, "/proc/self/fd/%d", fd);
    return rocks_verify_file(path.data, why);
}

static int attempt_verify(struct backup_work *w)
{
    const Admin__BackupSummary *summary = NULL;
    const struct repository_verify_options options = {
        .index = w->index,
        .catalog = &w->catalog,
        .tables = {.directory = w->services->node->data_dir, .verify = attempt_verify_table},
        .progress = attempt_verified,
        .arg = w};
    const int rc =
        repository_catalog_find(&w->repository, &w->catalog, w->summary.name, &summary);
    if (rc < 0)
        return rc;
    w->summary.name = summary->name;
    return repository_verify_backup(&w->repository, summary, &options);
}

void backup_attempt_run(struct backup_work *w)
{
    w->rc = attempt_step(attempt_open(w));
    if (w->rc == 0)
        w->rc = w->state->run->is_verification ? attempt_verify(w) : attempt_backup(w);
    atomic_cell_set(&w->sent_size, w->repository.sent_size);
    repository_index_close(&w->index);
    target_close(&w->target);
}
