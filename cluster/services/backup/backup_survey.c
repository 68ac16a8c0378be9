/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/backup/backup_survey.h"

#include <limits.h>
#include <linux/magic.h>
#include <pthread.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <uv.h>

#include "base/net/egress.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/repository/repository.h"
#include "replication/replica.h"

enum {
    SURVEY_WAIT_MS = 10000,
    SURVEY_CANCEL_MS = 500,
    SURVEY_POLL_MS = 5,
    SURVEY_ABANDONED_MAX = 16
};

/* It owns all that its thread touches. */
struct survey_job {
    struct arena arena;
    const char *data_dir;
    struct target target;
    struct repository repository;
    struct repository_listing listing;
    const char *risk;
    int rc;
    struct atomic_cell is_cancelled, is_done;
    pthread_t thread;
};

/* Jobs whose threads still hang. Each survey frees those that have ended since. */
static struct survey_job *survey_abandoned[SURVEY_ABANDONED_MAX];
static pthread_mutex_t survey_mutex = PTHREAD_MUTEX_INITIALIZER;

static bool survey_is_below(const char *path, const char *folder)
{
    const size_t size = strlen(folder);
    return strncmp(path, folder, size) == 0 && (path[size] == '/' || path[size] == '\0');
}

const char *backup_survey_risk(const char *directory, const char *data_dir)
{
    char path[PATH_MAX], data[PATH_MAX];
    struct stat ours, theirs;
    struct statfs fs;

    if (!realpath(directory, path) || !realpath(data_dir, data) || stat(path, &theirs) != 0 ||
        stat(data, &ours) != 0 || statfs(path, &fs) != 0)
        return "cannot be compared with data_dir, and may be lost with it";
    if (survey_is_below(path, data))
        return "is inside data_dir, and is lost with it";
    if (fs.f_type == TMPFS_MAGIC || fs.f_type == RAMFS_MAGIC)
        return "is in memory (tmpfs), and is lost when the machine restarts";
    if (survey_is_below(path, "/tmp") || survey_is_below(path, "/var/tmp"))
        return "is a temporary directory, which systemd's PrivateTmp deletes when the node "
               "stops";
    return ours.st_dev == theirs.st_dev
               ? "is on the file system of data_dir, and is lost with that disk"
               : NULL;
}

static bool survey_is_cancelled(void *arg)
{
    struct survey_job *job = arg;
    return atomic_cell_get(&job->is_cancelled) || egress_refusal(EGRESS_ACT);
}

static void *survey_work(void *arg)
{
    struct survey_job *job = arg;
    job->rc = repository_open_target(&job->target);
    if (job->rc >= 0)
        job->rc = repository_list(&job->repository, REPOSITORY_BACKUPS, &job->listing);
    if (job->rc >= 0 && !job->target.location.is_sftp)
        job->risk = backup_survey_risk(job->target.config.location, job->data_dir);
    target_close(&job->target);
    atomic_cell_set(&job->is_done, 1);
    return NULL;
}

static void survey_free(struct survey_job *job)
{
    repository_listing_done(&job->listing);
    arena_wipe(&job->arena);
    free(job);
}

/* Frees the abandoned jobs that have ended, and adds one, which may be NULL. Returns how many
 * more fit. */
static size_t survey_abandon(struct survey_job *job)
{
    size_t room = 0;
    (void)pthread_mutex_lock(&survey_mutex);
    for (size_t i = 0; i < SURVEY_ABANDONED_MAX; i++) {
        struct survey_job **slot = &survey_abandoned[i];
        if (*slot && atomic_cell_get(&(*slot)->is_done))
            survey_free(STEAL(*slot));
        if (!*slot && job)
            *slot = STEAL(job);
        room += !*slot;
    }
    (void)pthread_mutex_unlock(&survey_mutex);
    return room;
}

/* NULL if no thread can be started. */
static struct survey_job *survey_start(const struct backup_survey *survey, const char *data_dir)
{
    struct survey_job *job = mem_zeroed(1, sizeof(*job));
    const Admin__BackupSchedule *s = object_value_clone(survey->schedule, &job->arena);

    job->data_dir = arena_text(&job->arena, span_text(data_dir));
    job->target.config = (struct target_config){.location = s->target,
                                                .password = s->sftp_password,
                                                .private_key = s->private_key,
                                                .host_keys = (const char *const *)s->host_keys,
                                                .host_key_count = s->n_host_keys,
                                                .is_cancelled = survey_is_cancelled,
                                                .arg = job};
    job->repository.target = &job->target;
    (void)snprintf(job->repository.folder, sizeof(job->repository.folder), "%s/",
                   backup_state_folder(survey->state));
    if (pthread_create(&job->thread, NULL, survey_work, job) == 0)
        return job;
    survey_free(job);
    return NULL;
}

static void survey_compare(struct backup_survey *s, const struct survey_job *job,
                           const char *node, struct arena *arena)
{
    s->risk = job->risk;
    for (size_t i = 0; i < s->count; i++) {
        Admin__BackupSummary *backup = s->backups[i];
        if (repository_find(&job->listing, backup->name))
            continue;
        if (!job->target.location.is_sftp && backup->node[0] &&
            strcmp(backup->node, node) != 0) {
            backup->error =
                arena_text(arena, SPAN("it is not in this node's target directory"));
            s->remote_count++;
        } else {
            backup->error = arena_text(arena, SPAN("it is missing from the target"));
            s->missing_count++;
            s->is_newest_missing = i == s->count - 1;
        }
    }
}

static void survey_finish(struct services_context *services, struct backup_survey *s,
                          struct survey_job *job, uint64_t deadline_ms, struct arena *arena)
{
    while (!atomic_cell_get(&job->is_done) && monoclock_ms() < deadline_ms &&
           !atomic_cell_get(&services->check_cancel))
        uv_sleep(SURVEY_POLL_MS);
    const bool is_in_time = atomic_cell_get(&job->is_done);
    atomic_cell_set(&job->is_cancelled, 1);
    for (int ms = 0; ms < SURVEY_CANCEL_MS && !atomic_cell_get(&job->is_done);
         ms += SURVEY_POLL_MS)
        uv_sleep(SURVEY_POLL_MS);
    if (!is_in_time) {
        s->error = "the target does not respond";
    } else if (job->rc < 0) {
        s->error = arena_text(arena, span_text(job->target.error));
        s->hint = job->target.hint[0] ? arena_text(arena, span_text(job->target.hint)) : NULL;
    } else {
        survey_compare(s, job, services->node->name, arena);
    }
    if (atomic_cell_get(&job->is_done)) {
        (void)pthread_join(job->thread, NULL);
        survey_free(job);
    } else {
        (void)pthread_detach(job->thread);
        (void)survey_abandon(job);
    }
}

size_t backup_survey_run(struct services_context *services, bool with_disabled,
                         struct arena *arena,
                         struct backup_survey ret_surveys[BACKUP_STATE_SCHEDULES_MAX])
{
    const struct statedb_view *view = replica_view(services->replica);
    const uint64_t deadline_ms = monoclock_ms() + SURVEY_WAIT_MS;
    const char *refusal = egress_refusal(EGRESS_ACT);
    struct survey_job *jobs[BACKUP_STATE_SCHEDULES_MAX] = {0};
    Admin__BackupSchedule **schedules = NULL;
    const size_t total = backup_state_schedules(view, arena, &schedules),
                 room = survey_abandon(NULL);
    size_t count = 0;

    for (size_t i = 0; i < total && count < BACKUP_STATE_SCHEDULES_MAX; i++) {
        struct backup_survey *s = &ret_surveys[count];
        *s =
            (struct backup_survey){.schedule = schedules[i],
                                   .state = backup_state_read(view, schedules[i], arena, NULL)};
        if (!s->state || (!with_disabled && !s->schedule->enabled))
            continue;
        s->count = backup_state_backups(view, s->state, arena, &s->backups);
        jobs[count] =
            !refusal && count < room ? survey_start(s, services->node->data_dir) : NULL;
        s->is_tried = jobs[count++] != NULL;
        if (!s->is_tried)
            s->error = refusal ? refusal : "earlier attempts still hang";
    }
    for (size_t i = 0; i < count; i++) {
        struct backup_survey *s = &ret_surveys[i];
        if (jobs[i])
            survey_finish(services, s, jobs[i], deadline_ms, arena);
        for (size_t k = 0; s->error && k < s->count; k++)
            if (!s->backups[k]->error[0] && !s->backups[k]->damage[0])
                s->backups[k]->error =
                    arena_text(arena, span_text(s->is_tried ? "the target cannot be read"
                                                            : "the target was not looked at"));
    }
    return count;
}
