/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/backup/backup_api.h"

#include "base/event/pool.h"
#include "base/net/egress.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "cluster/services/backup/backup_plan.h"
#include "cluster/services/backup/backup_state.h"
#include "cluster/services/backup/backup_survey.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/repository/repository_catalog.h"
#include "presenced/admin/v1/backup.pb-c.h"
#include "proto/rpc/rpc_message.h"

enum { API_TRIES_MAX = 5 }; /* a node may write the state at the same time */

/* ---- Reading ----------------------------------------------------------------------------- */

void backup_api_status(struct rpc_call *call, const Admin__BackupStatusRequest *request)
{
    Admin__BackupStatus answer = ADMIN__BACKUP_STATUS__INIT;
    Admin__BackupSchedule **schedules = NULL;
    const uint64_t now_us = wallclock_us();
    const bool may_run = !egress_refusal(EGRESS_ACT);
    (void)request;
    if (!services_context_has_directory(call))
        return;
    const size_t count =
        backup_state_schedules(services_context_view(call), &call->arena, &schedules);
    answer.schedules = arena_zeroed(&call->arena, count * sizeof(void *));
    for (size_t i = 0; i < count; i++) {
        const Admin__BackupState *state =
            backup_state_read(services_context_view(call), schedules[i], &call->arena, NULL);
        if (!state)
            continue;
        Admin__BackupScheduleStatus *s =
            RPC_MESSAGE_NEW(&call->arena, admin__backup_schedule_status);
        s->name = state->name;
        s->location = state->location;
        s->enabled = schedules[i]->enabled;
        s->next_us = may_run ? backup_plan_next_us(schedules[i], state, now_us) : 0;
        s->last_success_us = state->success_us;
        s->is_overdue = !egress_refusal(EGRESS_LOOKUP) &&
                        backup_plan_is_overdue(schedules[i], state, now_us);
        s->n_damaged_backups = backup_state_damaged(services_context_view(call), state,
                                                    &call->arena, &s->damaged_backups, NULL);
        s->run = state->run;
        s->last_backup = state->last_backup;
        s->last_verification = state->last_verification;
        answer.schedules[answer.n_schedules++] = s;
    }
    rpc_call_finish(call, &answer.base);
}

struct api_listing {
    struct pool_job job;
    struct rpc_call *call;
    struct services_context *services;
    struct arena arena;
    Admin__BackupSummaryList answer;
};

static void api_list_work(struct pool_job *job)
{
    struct api_listing *l = CONTAINER_OF(job, struct api_listing, job);
    struct backup_survey surveys[BACKUP_STATE_SCHEDULES_MAX];
    const size_t count = backup_survey_run(l->services, true, &l->arena, surveys);

    l->answer.backups =
        arena_zeroed(&l->arena, count * BACKUP_STATE_LISTED_MAX * sizeof(void *));
    for (size_t i = 0; i < count; i++)
        for (size_t k = 0; k < surveys[i].count && k < BACKUP_STATE_LISTED_MAX; k++)
            l->answer.backups[l->answer.n_backups++] = surveys[i].backups[k];
}

static void api_list_free(struct message *message)
{
    struct api_listing *l = CONTAINER_OF(message, struct api_listing, job.done);
    arena_wipe(&l->arena);
    free(l);
}

static void api_listed(struct message *message, void *owner)
{
    struct api_listing *l = CONTAINER_OF(message, struct api_listing, job.done);
    struct services_context *services = l->services;
    (void)owner;
    rpc_call_finish(l->call, &l->answer.base);
    api_list_free(message);
    services_context_release(services);
}

void backup_api_list(struct rpc_call *call, const Admin__BackupStatusRequest *request)
{
    struct services_context *services = services_context_of(call);
    (void)request;
    if (!services_context_has_directory(call))
        return;
    struct api_listing *l = mem_zeroed(1, sizeof(*l));
    *l = (struct api_listing){.job = {.done = {.deliver = api_listed, .discard = api_list_free},
                                      .work = api_list_work,
                                      .home = services->loop},
                              .call = call,
                              .services = services,
                              .answer = ADMIN__BACKUP_SUMMARY_LIST__INIT};
    if (pool_submit(services->check_pool, &l->job) == 0) {
        services_context_hold(services);
        return;
    }
    free(l);
    rpc_call_fail(call, RPC_STATUS_RESOURCE_EXHAUSTED, "try again in a moment",
                  "too many checks are waiting");
}

/* ---- Manual backups ------------------------------------------------------------------------
 */

static void api_recorded(struct rpc_call *call, const Store__Result *result)
{
    const Admin__RecordBackupResponse answer = ADMIN__RECORD_BACKUP_RESPONSE__INIT;
    if (backup_state_was_put(result))
        rpc_call_finish(call, &answer.base);
    else
        rpc_call_fail(call, RPC_STATUS_ABORTED, "try again", "the backup was not recorded");
}

void backup_api_record(struct rpc_call *call, const Admin__RecordBackupRequest *request)
{
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    Admin__BackupRecord record = ADMIN__BACKUP_RECORD__INIT;

    if (!services_context_has_directory(call) || !services_propose_has_quorum(call))
        return;
    if (request->taken_us == 0) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL, "taken_us is required");
        return;
    }
    record.name = arena_text(&call->arena, SPAN(BACKUP_STATE_RECORD_NAME));
    record.taken_us =
        MIN(MAX(request->taken_us, backup_state_manual_us(services_context_view(call))),
            wallclock_us());
    (void)object_batch_put(&batch, &kinds_backup_record, &record, OBJECT_BATCH_PUT);
    services_propose(call, object_batch_command(&batch), api_recorded);
}

/* ---- Changing the run -------------------------------------------------------------------- */

struct api_change {
    struct rpc_call *call;
    const Admin__BackupRunRequest *request;
    /* Changes the state and returns its run, or fails the call and returns NULL. */
    Admin__BackupRun *(*apply)(const struct api_change *change,
                               const Admin__BackupSchedule *schedule,
                               Admin__BackupState *state);
    Admin__BackupRun *run;
    unsigned try_count;
    void (*again)(struct api_change *change);
};

static const Admin__BackupSchedule *api_schedule(struct rpc_call *call, const char *name)
{
    Admin__BackupSchedule **schedules = NULL;
    const size_t count =
        backup_state_schedules(services_context_view(call), &call->arena, &schedules);
    for (size_t i = 0; i < count; i++)
        if (name[0] ? strcasecmp(schedules[i]->name, name) == 0 : count == 1)
            return schedules[i];
    if (count == 0)
        rpc_call_fail(call, RPC_STATUS_NOT_FOUND, "presencectl backupschedule add --help",
                      "there is no backup schedule");
    else if (name[0])
        rpc_call_fail(call, RPC_STATUS_NOT_FOUND, "presencectl backupschedule list",
                      "there is no such backup schedule");
    else
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, "presencectl backupschedule list",
                      "there are several backup schedules; name one");
    return NULL;
}

static void api_proposed(int rc, const Store__Result *result, void *arg)
{
    struct api_change *change = arg;
    if (!services_propose_succeeded(change->call, rc, result))
        return;
    if (backup_state_was_put(result))
        rpc_call_finish(change->call, &change->run->base);
    else if (++change->try_count < API_TRIES_MAX)
        change->again(change);
    else
        rpc_call_fail(change->call, RPC_STATUS_ABORTED, "try again",
                      "the schedule's state was changed at the same time");
}

static void api_try(struct api_change *change)
{
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    struct rpc_call *call = change->call;
    const Admin__BackupSchedule *schedule = api_schedule(call, change->request->schedule);
    if (!schedule)
        return;
    Admin__BackupState *state =
        backup_state_read(services_context_view(call), schedule, &call->arena, NULL);
    if (!state) {
        rpc_call_fail(call, RPC_STATUS_INTERNAL, NULL, "the schedule's state cannot be read");
        return;
    }
    Admin__BackupRun *run = change->apply(change, schedule, state);
    if (!run)
        return;
    change->run = run;
    backup_state_put(&batch, state);
    services_propose_for(services_context_of(call), object_batch_command(&batch), api_proposed,
                         change);
}

static void api_change(struct rpc_call *call, const Admin__BackupRunRequest *request,
                       struct api_change what)
{
    if (!services_context_has_directory(call))
        return;
    struct api_change *change = arena_zeroed(&call->arena, sizeof(*change));
    *change = what;
    change->call = call;
    change->request = request;
    change->again = api_try;
    api_try(change);
}

static Admin__BackupRun *api_queue(struct rpc_call *call, Admin__BackupState *state,
                                   const char *backup)
{
    const char *refusal = egress_refusal(EGRESS_ACT);
    if (refusal) {
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, NULL,
                      "the target may not be contacted: %s", refusal);
        return NULL;
    }
    if (state->run) {
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, "presencectl backup status",
                      "schedule %s is running a %s already", state->name,
                      state->run->is_verification ? "verification" : "backup");
        return NULL;
    }
    backup_state_queue(state, backup, &call->arena);
    return state->run;
}

static Admin__BackupRun *api_apply_start(const struct api_change *change,
                                         const Admin__BackupSchedule *schedule,
                                         Admin__BackupState *state)
{
    (void)schedule;
    return api_queue(change->call, state, NULL);
}

static Admin__BackupRun *api_apply_verify(const struct api_change *change,
                                          const Admin__BackupSchedule *schedule,
                                          Admin__BackupState *state)
{
    Admin__BackupSummary **backups = NULL;
    struct rpc_call *call = change->call;
    const char *name = change->request->backup;
    const size_t count =
        backup_state_backups(services_context_view(call), state, &call->arena, &backups);
    /* Backups older than those listed, or from before the schedule was added, may exist. */
    bool may_exist = !name[0] || (repository_catalog_time(name) > 0 &&
                                  (count == 0 || count == BACKUP_STATE_LISTED_MAX));
    (void)schedule;
    for (size_t i = 0; i < count; i++)
        may_exist = may_exist || strcmp(backups[i]->name, name) == 0;
    if (may_exist)
        return api_queue(call, state, name);
    rpc_call_fail(call, RPC_STATUS_NOT_FOUND, "presencectl backup list",
                  "there is no such backup");
    return NULL;
}

/* A claimed run is ended by its node, so that no other run overlaps with its attempt. */
static Admin__BackupRun *api_apply_cancel(const struct api_change *change,
                                          const Admin__BackupSchedule *schedule,
                                          Admin__BackupState *state)
{
    Admin__BackupRun *run = state->run;
    if (!run) {
        rpc_call_fail(change->call, RPC_STATUS_FAILED_PRECONDITION, NULL,
                      "schedule %s is not running", state->name);
        return NULL;
    }
    run->is_cancelled = true;
    if (run->node_id == 0) {
        run->error = arena_text(&change->call->arena, SPAN("it was cancelled"));
        backup_state_end(schedule, state);
    }
    return run;
}

void backup_api_start(struct rpc_call *call, const Admin__BackupRunRequest *request)
{
    api_change(call, request, (struct api_change){.apply = api_apply_start});
}

void backup_api_verify(struct rpc_call *call, const Admin__BackupRunRequest *request)
{
    api_change(call, request, (struct api_change){.apply = api_apply_verify});
}

void backup_api_cancel(struct rpc_call *call, const Admin__BackupRunRequest *request)
{
    api_change(call, request, (struct api_change){.apply = api_apply_cancel});
}
