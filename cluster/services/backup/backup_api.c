/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/backup/backup_api.h"

#include "base/net/egress.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "cluster/services/backup/backup_plan.h"
#include "cluster/services/backup/backup_state.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/repository/repository_catalog.h"

enum { API_TRIES_MAX = 5 }; /* a node may write the state at the same time */

/* ---- Reading ----------------------------------------------------------------------------- */

void backup_api_status(struct rpc_call *call, const ProtobufCMessage *request)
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
            object_value_new(&admin__backup_schedule_status__descriptor, &call->arena);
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

void backup_api_list(struct rpc_call *call, const ProtobufCMessage *request)
{
    Admin__BackupSummaryList answer = ADMIN__BACKUP_SUMMARY_LIST__INIT;
    Admin__BackupSchedule **schedules = NULL;
    (void)request;
    if (!services_context_has_directory(call))
        return;
    const size_t count =
        backup_state_schedules(services_context_view(call), &call->arena, &schedules);
    answer.backups =
        arena_zeroed(&call->arena, count * BACKUP_STATE_LISTED_MAX * sizeof(void *));
    for (size_t i = 0; i < count; i++) {
        Admin__BackupSummary **backups = NULL;
        const Admin__BackupState *state =
            backup_state_read(services_context_view(call), schedules[i], &call->arena, NULL);
        const size_t listed = state ? backup_state_backups(services_context_view(call), state,
                                                           &call->arena, &backups)
                                    : 0;
        for (size_t k = 0; k < listed && k < BACKUP_STATE_LISTED_MAX; k++)
            answer.backups[answer.n_backups++] = backups[k];
    }
    rpc_call_finish(call, &answer.base);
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

static void api_change(struct rpc_call *call, const ProtobufCMessage *request,
                       struct api_change what)
{
    if (!services_context_has_directory(call))
        return;
    struct api_change *change = arena_zeroed(&call->arena, sizeof(*change));
    *change = what;
    change->call = call;
    change->request = (const void *)request;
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

void backup_api_start(struct rpc_call *call, const ProtobufCMessage *request)
{
    api_change(call, request, (struct api_change){.apply = api_apply_start});
}

void backup_api_verify(struct rpc_call *call, const ProtobufCMessage *request)
{
    api_change(call, request, (struct api_change){.apply = api_apply_verify});
}

void backup_api_cancel(struct rpc_call *call, const ProtobufCMessage *request)
{
    api_change(call, request, (struct api_change){.apply = api_apply_cancel});
}
