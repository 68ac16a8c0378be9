/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/ldap/ldap_sync_api.h"

#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/directory/directory_account.h"
#include "cluster/services/jobs/job_api.h"
#include "cluster/services/ldap/ldap_migration.h"
#include "cluster/services/ldap/ldap_schedule.h"
#include "cluster/services/ldap/ldap_sync.h"
#include "cluster/services/object/object_rpc.h"
#include "replication/config_watch.h"
#include "replication/replica.h"

enum { SYNC_TAKE_OVER_MAX = 1000 };
enum { SYNC_FUTURE_US = 60000000 }; /* beyond any difference between good clocks */

static char *sync_lock(const Admin__LdapDirectory *directory, bool is_dry_run,
                       struct arena *arena)
{
    return arena_printf(arena, "%s/%s", is_dry_run ? "preview" : "sync", directory->uuid);
}

/* The directory's sync or preview that has not ended, or NULL. */
static Admin__Job *sync_active(const struct statedb_view *view,
                               const Admin__LdapDirectory *directory, bool is_dry_run,
                               struct arena *arena)
{
    Admin__Job *job = NULL;
    const struct span lock = span_text(sync_lock(directory, is_dry_run, arena));
    return OBJECT_FIND(view, kinds_ldap_job, "lock", lock, arena, &job) == 1 ? job : NULL;
}

/* Returns the ID of the new job. */
static const char *sync_stage(struct object_batch *batch, const struct statedb_view *view,
                              const Admin__LdapDirectory *directory,
                              const Admin__LdapSyncRequest *request, const char *by)
{
    Admin__Job *job = job_store_new(ldap_sync_type.name, directory->name, by, &batch->arena);
    job->dry_run = request->dry_run;
    job->lock = sync_lock(directory, request->dry_run, &batch->arena);
    job->checkpoint->directory_uuid = directory->uuid;
    job->checkpoint->confirm_disable = request->confirm_disable;
    job->checkpoint->relink = request->relink;
    job->checkpoint->take_over = request->take_over;
    job->checkpoint->n_take_over = request->n_take_over;
    (void)job_store_put(batch, job);
    if (!request->dry_run) {
        Admin__LdapSyncState *state = ldap_sync_state(view, directory, &batch->arena);
        state->last_job = job->name;
        state->last_start_us = job->submitted_us;
        (void)object_batch_put(batch, &kinds_ldap_sync_state, state, OBJECT_BATCH_PUT);
    }
    return job->name;
}

/* Replaces the names in take_over with IM addresses. On error, fails the call. */
static bool sync_resolve_users(struct rpc_call *call, Admin__LdapSyncRequest *request)
{
    char *const *names = request->take_over;
    if (request->n_take_over > SYNC_TAKE_OVER_MAX) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, "--take-over '*' means all users",
                      "a sync takes over at most %d named users", (int)SYNC_TAKE_OVER_MAX);
        return false;
    }
    request->take_over =
        arena_zeroed(&call->arena, (request->n_take_over + 1) * sizeof(char *));
    for (size_t i = 0; i < request->n_take_over; i++) {
        const char *user =
            strcmp(names[i], "*") == 0 ? names[i] : directory_account_existing(call, names[i]);
        if (!user)
            return false;
        request->take_over[i] = UNCONST(user);
    }
    return true;
}

void ldap_sync_api_sync(struct rpc_call *call, const Admin__LdapSyncRequest *request)
{
    const struct statedb_view *view = job_api_view(call);
    const Admin__LdapDirectory *directory =
        view ? OBJECT_RPC_READ(call, kinds_ldap_directory, request->name) : NULL;
    struct ldap_source source;
    if (!directory)
        return;
    if (!request->dry_run && ldap_source_load(view, request->name, &call->arena, &source) &&
        !source.is_sync_enabled) {
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION,
                      "presencectl ldapsystem update --sync-enabled", "LDAP sync is disabled");
        return;
    }
    Admin__Job *active = sync_active(view, directory, request->dry_run, &call->arena);
    if (active) {
        const bool is_sync = strcmp(active->type, ldap_sync_type.name) == 0;
        rpc_call_fail(call, RPC_STATUS_ALREADY_EXISTS,
                      is_sync ? "presencectl job wait, or ldap cancel" : "presencectl job wait",
                      "job %s is %s %s", active->name,
                      is_sync ? "already reading" : "migrating the shared groups of",
                      directory->name);
        return;
    }
    if (!request->dry_run &&
        ldap_migration_is_due(ldap_sync_state(view, directory, &call->arena))) {
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION,
                      "presencectl job list shows the job migrate-groups; retry after it",
                      "the shared groups of %s are not migrated yet", directory->name);
        return;
    }
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    Admin__LdapSyncRequest order = *request;
    if (sync_resolve_users(call, &order))
        job_api_submit(call, &batch,
                       sync_stage(&batch, view, directory, &order, call->caller.name));
}

static const Admin__LdapDirectory *sync_directory_of(struct rpc_call *call)
{
    const Admin__ObjectRequest *request = RPC_CALL_REQUEST(call, Admin__ObjectRequest);
    return job_api_view(call) ? OBJECT_RPC_READ(call, kinds_ldap_directory, request->name)
                              : NULL;
}

void ldap_sync_api_cancel(struct rpc_call *call, const Admin__ObjectRequest *request)
{
    const Admin__LdapDirectory *directory = sync_directory_of(call);
    (void)request;
    if (!directory)
        return;
    Admin__Job *job = sync_active(job_api_view(call), directory, false, &call->arena);
    if (!job)
        job = sync_active(job_api_view(call), directory, true, &call->arena);
    if (job)
        job_api_cancel_job(call, job);
    else
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, NULL,
                      "no sync of %s is in progress", directory->name);
}

void ldap_sync_api_status(struct rpc_call *call, const Admin__ObjectRequest *request)
{
    const Admin__LdapDirectory *directory = sync_directory_of(call);
    (void)request;
    if (!directory)
        return;
    const struct statedb_view *view = job_api_view(call);
    const Admin__LdapSyncState *state = ldap_sync_state(view, directory, &call->arena);
    Admin__LdapSyncStatus status = ADMIN__LDAP_SYNC_STATUS__INIT;
    status.name = directory->name;
    status.last_success_us = state->last_success_us;
    status.next_sync_us = ldap_schedule_next_us(directory, state->last_start_us);
    status.job = job_store_read(view, state->last_job, &call->arena);
    const char *word =
        state->last_success_us >= state->last_start_us ? JOB_SUCCEEDED : JOB_FAILED;
    if (status.job) {
        job_api_present(call, status.job);
        word = status.job->state;
    }
    status.state = UNCONST(state->last_start_us ? word : "never");
    rpc_call_finish(call, &status.base);
}

/* A sync that was not stored is still due at the next tick. */
static void sync_ignore_result(int rc, const Store__Result *result, void *arg)
{
    (void)rc;
    (void)result;
    (void)arg;
}

/* The job takes the lock of the directory's syncs. Returns whether it is due. */
static bool sync_start_migration(struct services_context *services,
                                 const Admin__LdapDirectory *directory)
{
    const struct statedb_view *view = replica_view(services->replica);
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    const Admin__LdapSyncState *state = ldap_sync_state(view, directory, &batch.arena);
    if (!ldap_migration_is_due(state) || sync_active(view, directory, false, &batch.arena))
        return false;
    Admin__Job *job =
        job_store_new(ldap_migration_type.name, directory->name, "upgrade", &batch.arena);
    job->lock = sync_lock(directory, false, &batch.arena);
    job->checkpoint->directory_uuid = directory->uuid;
    (void)job_store_put(&batch, job);
    services_propose_for(services, object_batch_command(&batch), sync_ignore_result, NULL);
    return true;
}

/* Returns as ldap_sync_api_start_due(). */
static uint64_t sync_start_if_due(struct services_context *services,
                                  const Admin__LdapDirectory *directory)
{
    static const Admin__LdapSyncRequest plain = ADMIN__LDAP_SYNC_REQUEST__INIT;
    const struct statedb_view *view = replica_view(services->replica);
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    struct ldap_source source;
    if (sync_start_migration(services, directory))
        return 0;
    if (!directory->first_sync_time[0])
        return CONFIG_WATCH_FOREVER;
    /* A sync that is dated in the future must not stop the schedule. */
    const uint64_t last_us = ldap_sync_state(view, directory, &batch.arena)->last_start_us;
    const uint64_t due_us = ldap_schedule_next_us(
        directory, last_us > wallclock_us() + SYNC_FUTURE_US ? 0 : last_us);
    const uint64_t until_ms = config_watch_until_ms(due_us);
    if (until_ms > 0)
        return until_ms;
    if (due_us == 0 || sync_active(view, directory, false, &batch.arena) ||
        !ldap_source_load(view, directory->name, &batch.arena, &source) ||
        !source.is_sync_enabled)
        return CONFIG_WATCH_FOREVER;
    (void)sync_stage(&batch, view, directory, &plain, "schedule");
    services_propose_for(services, object_batch_command(&batch), sync_ignore_result, NULL);
    return 0;
}

uint64_t ldap_sync_api_start_due(struct services_context *services)
{
    uint64_t within_ms = CONFIG_WATCH_FOREVER;
    OBJECT_EACH (kinds_ldap_directory, directory, replica_view(services->replica), NULL) {
        const uint64_t own_ms = sync_start_if_due(services, directory);
        within_ms = MIN(within_ms, own_ms);
    }
    return within_ms;
}
