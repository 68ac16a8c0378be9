/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/backup/backup_module.h"

#include <inttypes.h>

#include "base/event/loop.h"
#include "base/net/egress.h"
#include "base/sys/metric.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "cluster/services/backup/backup_api.h"
#include "cluster/services/backup/backup_plan.h"
#include "cluster/services/backup/backup_rules.h"
#include "cluster/services/backup/backup_runner.h"
#include "cluster/services/backup/backup_state.h"
#include "cluster/services/backup/backup_survey.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_watch.h"
#include "cluster/services/object/object_probe.h"
#include "presenced/admin/v1/backup.rpc.h"
#include "presenced/admin/v1/backup_schedule.rpc.h"
#include "replication/replica.h"

enum { BACKUP_FIRST_MS = 200 };

struct backup_service {
    struct services_context *services;
    struct backup_runner *runner;
    struct wheel_timer timer;
    struct metric *schedules, *age, *overdue, *failed, *newest;
};

/* The run that needs attention, or NULL. The next backup replaces what a verification missed.
 */
static const Admin__BackupRun *backup_failure(const Admin__BackupState *state)
{
    const Admin__BackupRun *backup = state->last_backup;
    const Admin__BackupRun *verification = state->last_verification;
    if (backup && backup->error[0] && !backup->is_cancelled)
        return backup;
    if (verification && verification->error[0] && !verification->is_cancelled &&
        verification->ended_us > state->success_us)
        return verification;
    return NULL;
}

/* Only an isolated copy refuses lookups, and expects no backups. A cluster on standby may be in
 * production, so its backups become overdue. */

/* ---- The check --------------------------------------------------------------------------- */

static void backup_check_one(struct check_report *report, const Admin__BackupSchedule *schedule,
                             const Admin__BackupState *state)
{
    const uint64_t now_us = wallclock_us();
    const uint64_t minutes = backup_plan_age_us(state, now_us) / BACKUP_PLAN_SECOND_US / 60;
    const bool is_overdue = backup_plan_is_overdue(schedule, state, now_us);
    const Admin__BackupRun *failure = backup_failure(state);
    if (failure)
        check_report_add(report, "backup.run", CHECK_REPORT_FAIL,
                         failure->hint[0] ? failure->hint : "presencectl backup run",
                         "the last %s of schedule %s failed on %s: %s",
                         failure->is_verification ? "verification" : "backup", state->name,
                         failure->node, failure->error);
    else if (state->last_backup && state->last_backup->warning[0])
        check_report_add(report, "backup.run", CHECK_REPORT_WARN, "presencectl backup run",
                         "the last backup of schedule %s has a warning: %s", state->name,
                         state->last_backup->warning);
    check_report_add(report, "backup.age", is_overdue ? CHECK_REPORT_FAIL : CHECK_REPORT_PASS,
                     is_overdue ? "presencectl backup status" : NULL,
                     "schedule %s %s %" PRIu64 " h %" PRIu64 " min ago%s", state->name,
                     state->success_us ? "took its newest backup"
                                       : "has no backup yet; it began",
                     minutes / 60, minutes % 60, is_overdue ? ": a backup is overdue" : "");
}

static void backup_check_marks(struct check_report *report, const Admin__BackupState *state)
{
    char **names = NULL;
    bool is_newest = false;
    const size_t count = backup_state_damaged(replica_view(report->services->replica), state,
                                              &report->arena, &names, &is_newest);
    if (count > 0)
        check_report_add(report, "backup.damage",
                         is_newest ? CHECK_REPORT_FAIL : CHECK_REPORT_WARN,
                         "presencectl backup run; then backup verify --backup NAME clears the "
                         "mark if the file was sent again",
                         "schedule %s has damaged backups: %zu, the newest of them is %s",
                         state->name, count, names[count - 1]);
}

static void backup_check_target(struct check_report *report, const struct backup_survey *s,
                                bool warns_of_loss)
{
    static const char *const fix =
        "use an SFTP server, an S3 bucket, or a network file system that every node mounts";
    const char *name = s->state->name, *target = s->schedule->target,
               *node = report->services->node->name;

    if (s->error)
        check_report_add(
            report, "backup.target", s->is_tried ? CHECK_REPORT_FAIL : CHECK_REPORT_WARN,
            s->hint ? s->hint : "presencectl backupschedule list",
            "the target of schedule %s %s %s: %s", name,
            s->is_tried ? "cannot be read from" : "was not tried by", node, s->error);
    else if (s->is_newest_missing ||
             (s->missing_count > 0 && !s->state->run)) /* a run prunes */
        check_report_add(report, "backup.target",
                         s->is_newest_missing ? CHECK_REPORT_FAIL : CHECK_REPORT_WARN,
                         "find out what deleted them, then: presencectl backup run",
                         "%zu of the %zu backups of schedule %s are missing from %s",
                         s->missing_count, s->count, name, target);
    else if (s->remote_count > 0 && !s->state->run)
        check_report_add(report, "backup.target", CHECK_REPORT_WARN, fix,
                         "%s does not find %zu backups of schedule %s in %s: they are lost, or "
                         "only on the node that took them",
                         node, s->remote_count, name, target);
    else
        check_report_add(report, "backup.target", CHECK_REPORT_PASS, NULL,
                         "%s has %zu backups of schedule %s", target,
                         s->count - s->missing_count - s->remote_count, name);
    if (s->risk && warns_of_loss)
        check_report_add(report, "backup.location", CHECK_REPORT_WARN, fix,
                         "the target %s of schedule %s %s", target, name, s->risk);
}

/* For a cluster whose schedules, if it has any, have no backup. */
static void backup_check_manual(struct check_report *report, uint32_t warning_days,
                                bool has_schedule)
{
    const uint64_t taken_us = backup_state_manual_us(replica_view(report->services->replica));
    const uint64_t now_us = wallclock_us();
    const uint64_t hours = (now_us - MIN(taken_us, now_us)) / BACKUP_PLAN_SECOND_US / 3600;
    const char *fix = has_schedule
                          ? "presencectl backup run"
                          : "presencectl backupschedule add, or presencectl cluster backup; "
                            "the setting backup.warning_days 0 turns this warning off";

    if (warning_days == 0)
        check_report_add(report, "backup.exists", CHECK_REPORT_PASS, NULL,
                         "no backup is required: backup.warning_days is 0");
    else if (taken_us == 0)
        check_report_add(report, "backup.exists", CHECK_REPORT_WARN, fix,
                         "the cluster has no backup");
    else
        check_report_add(report, "backup.exists",
                         hours / 24 < warning_days ? CHECK_REPORT_PASS : CHECK_REPORT_WARN, fix,
                         "the newest `cluster backup` was taken %" PRIu64 " d %" PRIu64
                         " h ago",
                         hours / 24, hours % 24);
}

static void backup_check(struct check_report *report)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    struct backup_survey surveys[BACKUP_STATE_SCHEDULES_MAX];
    struct cluster_settings settings;
    const char *refusal = egress_refusal(EGRESS_LOOKUP);
    bool has_backup = false;

    if (refusal) {
        check_report_add(report, "backup.age", CHECK_REPORT_PASS, NULL,
                         "no backups are scheduled: %s", refusal);
        return;
    }
    cluster_settings_get(&settings, replica_view(report->services->replica));
    const size_t count = backup_survey_run(report->services, false, &arena, surveys);
    for (const struct backup_survey *s = surveys; s < surveys + count; s++) {
        backup_check_one(report, s->schedule, s->state);
        backup_check_marks(report, s->state);
        backup_check_target(report, s, settings.backup_warning_days > 0);
        has_backup |= s->count > s->missing_count;
    }
    if (!has_backup)
        backup_check_manual(report, settings.backup_warning_days, count > 0);
}

static void backup_try_target(struct object_probe *probe)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    const struct backup_survey s = backup_survey_try(probe->services, probe->object, &arena);

    if (s.error)
        (void)object_probe_step(probe, "write", false, "%s%s%s", s.error, s.hint ? "; " : "",
                                s.hint ? s.hint : "");
    else
        (void)object_probe_step(probe, "write", true, "a file can be written and removed%s%s",
                                s.risk ? ", but the directory " : "", s.risk ? s.risk : "");
}

static void backup_test(struct rpc_call *call, const Admin__BackupScheduleRequest *request)
{
    struct object_probe *probe = object_probe_begin(call, &kinds_backup_schedule);

    (void)request;
    if (!probe)
        return;
    probe->server = ((const Admin__BackupSchedule *)probe->object)->target;
    object_probe_run(probe, backup_try_target);
}

/* ---- Metrics and polling ----------------------------------------------------------------- */

static void backup_publish(const struct backup_service *b)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    const struct statedb_view *view = replica_view(b->services->replica);
    Admin__BackupSchedule **schedules = NULL;
    const size_t count =
        egress_refusal(EGRESS_LOOKUP) ? 0 : backup_state_schedules(view, &arena, &schedules);
    const uint64_t now_us = wallclock_us();
    uint64_t age_us = 0, newest_us = backup_state_manual_us(view);
    unsigned enabled = 0, overdue = 0, failed = 0;
    for (size_t i = 0; i < count; i++) {
        const Admin__BackupState *state =
            schedules[i]->enabled ? backup_state_read(view, schedules[i], &arena, NULL) : NULL;
        if (!state)
            continue;
        enabled++;
        newest_us = MAX(newest_us, state->success_us);
        overdue += backup_plan_is_overdue(schedules[i], state, now_us);
        failed += backup_failure(state) != NULL;
        if (backup_plan_age_us(state, now_us) > age_us)
            age_us = backup_plan_age_us(state, now_us);
    }
    metric_set(b->schedules, enabled);
    metric_set(b->age, (double)age_us / BACKUP_PLAN_SECOND_US);
    metric_set(b->newest, (double)newest_us / BACKUP_PLAN_SECOND_US);
    metric_set(b->overdue, overdue);
    metric_set(b->failed, failed);
}

static void backup_poll(struct wheel_timer *timer, void *arg)
{
    const struct backup_service *b = arg;
    const uint64_t within_ms = backup_runner_poll(b->runner);
    backup_publish(b);
    services_watch_await(b->services, timer, within_ms);
}

static void *backup_open(struct services_context *services)
{
    struct backup_service *b = mem_zeroed(1, sizeof(*b));
    b->services = services;
    b->runner = backup_runner_new(services);
    b->timer = (struct wheel_timer){.expired = backup_poll, .arg = b};
    b->schedules = metric_gauge("backup_schedules", "Enabled backup schedules.");
    b->age = metric_gauge(
        "backup_age_seconds",
        "Age of a schedule's newest backup; with several, the highest. 0 without a schedule.");
    b->newest = metric_gauge(
        "backup_newest_timestamp_seconds",
        "When the newest backup, scheduled or manual, was taken; 0: there is none.");
    b->overdue = metric_gauge("backup_overdue_schedules",
                              "Schedules without a backup for two intervals.");
    b->failed = metric_gauge("backup_failed_schedules",
                             "Schedules whose last backup or verification failed.");
    if (services->node->role == NODE_CONFIG_FULL)
        loop_timer_after(services->loop, &b->timer, BACKUP_FIRST_MS);
    return b;
}

static void backup_close(void *state)
{
    struct backup_service *b = state;
    wheel_cancel(loop_wheel(b->services->loop), &b->timer);
    backup_runner_close(b->runner);
}

static void backup_free(void *state)
{
    struct backup_service *b = state;
    backup_runner_free(b->runner);
    free(b);
}

static const struct rpc_method backup_methods[] = {
    ADMIN_METHOD(BackupScheduleService_Test, ADMIN, backup_test),
    ADMIN_METHOD(BackupService_Record, ADMIN, backup_api_record),
    ADMIN_METHOD(ScheduledBackupService_GetStatus, VIEWER, backup_api_status),
    ADMIN_METHOD(ScheduledBackupService_ListBackups, VIEWER, backup_api_list),
    ADMIN_METHOD(ScheduledBackupService_Start, OPERATOR, backup_api_start),
    ADMIN_METHOD(ScheduledBackupService_Verify, OPERATOR, backup_api_verify),
    ADMIN_METHOD(ScheduledBackupService_Cancel, OPERATOR, backup_api_cancel),
};

static const struct object_hooks backup_hooks[] = {
    {.kind = &kinds_backup_schedule, .stage = backup_rules_stage}};

static const struct check_report_family backup_checks[] = {{"backup", backup_check, false}};

const struct services_module backup_module = {
    SERVICES_METHODS(backup_methods),
    SERVICES_HOOKS(backup_hooks),
    SERVICES_CHECKS(backup_checks),
    .open = backup_open,
    .close = backup_close,
    .free = backup_free,
};
