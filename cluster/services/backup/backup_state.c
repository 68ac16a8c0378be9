/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/backup/backup_state.h"

#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/hex.h"
#include "cluster/services/backup/backup_plan.h"
#include "cluster/services/object/outbound_proxy.h"
#include "cluster/services/repository/repository_catalog.h"
#include "proto/rpc/rpc_message.h"
#include "replication/read/read.h"

enum { STATE_CLUSTER_ID_SIZE = 8 /* bytes in a folder's name */, STATE_SKEW_S = 60 };

size_t backup_state_schedules(const struct statedb_view *view, struct arena *arena,
                              Admin__BackupSchedule ***ret_schedules)
{
    size_t count = 0;
    if (object_store_version(view, &kinds_backup_schedule) == 0 ||
        OBJECT_ALL(view, kinds_backup_schedule, arena, ret_schedules, &count) < 0)
        return 0;
    return count;
}

static char *state_location(const struct statedb_view *view,
                            const Admin__BackupSchedule *schedule, struct arena *arena)
{
    char digits[2 * STATE_CLUSTER_ID_SIZE];
    READ_OWNED Store__ClusterRow *row = NULL;
    if (read_cluster(view, &row) != 1)
        return NULL;
    const struct span id = hex_write(
        span_first(span_of(row->cluster_id.data, row->cluster_id.len), STATE_CLUSTER_ID_SIZE),
        digits);
    return arena_printf(arena, "%.*s/%s-%.*s", target_name_size(schedule->target),
                        schedule->target, schedule->name, SPAN_ARG(id));
}

Admin__BackupState *backup_state_read(const struct statedb_view *view,
                                      const Admin__BackupSchedule *schedule,
                                      struct arena *arena, bool *ret_is_stored)
{
    Admin__BackupState *stored = NULL;
    char *location = state_location(view, schedule, arena);
    const int rc =
        OBJECT_READ(view, kinds_backup_state, span_text(schedule->name), arena, &stored);
    if (!location || rc < 0)
        return NULL;
    const bool is_stored = rc == 1 && strcmp(stored->location, location) == 0;
    if (ret_is_stored)
        *ret_is_stored = is_stored;
    if (is_stored)
        return stored;
    Admin__BackupState *state = rpc_message_new(arena, kinds_backup_state.type);
    state->name = schedule->name;
    state->version = rc == 1 ? stored->version : 0;
    state->run_count = rc == 1 ? stored->run_count : 0;
    state->location = location;
    /* After a change of the target, the others wait for a node whose attempt may still run. */
    if (rc == 1 && stored->run &&
        strcmp(backup_state_folder(stored), backup_state_folder(state)) == 0)
        state->node_id = stored->run->node_id;
    state->created_us = state->started_us = wallclock_us();
    return state;
}

const char *backup_state_folder(const Admin__BackupState *state)
{
    return strrchr(state->location, '/') + 1;
}

void backup_state_queue(Admin__BackupState *state, const char *backup, struct arena *arena)
{
    char name[REPOSITORY_CATALOG_NAME_SIZE];
    Admin__BackupRun *run = RPC_MESSAGE_NEW(arena, admin__backup_run);
    run->is_verification = backup != NULL;
    if (!backup) {
        /* Names must differ, even for two backups in one second or from two clocks. */
        const uint64_t now_us = wallclock_us();
        const uint64_t after_us =
            (state->started_us / BACKUP_PLAN_SECOND_US + 1) * BACKUP_PLAN_SECOND_US;
        const bool is_early =
            now_us < after_us && after_us < now_us + STATE_SKEW_S * BACKUP_PLAN_SECOND_US;
        state->started_us = is_early ? after_us : now_us;
        state->retry_us = 0;
        repository_catalog_name(state->started_us, name);
    }
    run->backup = arena_text(arena, span_text(backup ? backup : name));
    run->schedule = state->name;
    run->number = ++state->run_count;
    run->phase = arena_text(arena, SPAN("queued"));
    state->run = run;
}

void backup_state_end(const Admin__BackupSchedule *schedule, Admin__BackupState *state)
{
    Admin__BackupRun *run = STEAL(state->run);
    run->ended_us = wallclock_us();
    *(run->is_verification ? &state->last_verification : &state->last_backup) = run;
    /* Retries of an incomplete backup would soon fill keep_count. */
    if (!run->is_verification && run->error[0] && !run->is_cancelled && !run->is_incomplete)
        state->retry_us = backup_plan_retry_us(schedule, run->ended_us);
}

void backup_state_put(struct object_batch *batch, const Admin__BackupState *state)
{
    (void)object_batch_put(batch, &kinds_backup_state, state,
                           state->version ? OBJECT_BATCH_REPLACE : OBJECT_BATCH_CREATE);
}

bool backup_state_was_put(const Store__Result *result)
{
    return result->n_rows > 0 && result->rows[0] == STORE__RESULT__OUTCOME__DONE;
}

/* ---- The list of backups ----------------------------------------------------------------- */

size_t backup_state_backups(const struct statedb_view *view, const Admin__BackupState *state,
                            struct arena *arena, Admin__BackupSummary ***ret_backups)
{
    Admin__BackupCatalog *catalog = NULL;
    if (OBJECT_READ(view, kinds_backup_catalog, span_text(state->name), arena, &catalog) != 1 ||
        strcmp(catalog->location, state->location) != 0)
        return 0;
    for (size_t i = 0; i < catalog->n_backups; i++) {
        catalog->backups[i]->location = state->location;
        catalog->backups[i]->schedule = state->name;
    }
    *ret_backups = catalog->backups;
    return catalog->n_backups;
}

uint64_t backup_state_manual_us(const struct statedb_view *view)
{
    CLEANUP(arena_done) struct arena arena = {0};
    Admin__BackupRecord *record = NULL;
    return OBJECT_READ(view, kinds_backup_record, SPAN(BACKUP_STATE_RECORD_NAME), &arena,
                       &record) == 1
               ? record->taken_us
               : 0;
}

size_t backup_state_damaged(const struct statedb_view *view, const Admin__BackupState *state,
                            struct arena *arena, char ***ret_names, bool *ret_is_newest)
{
    Admin__BackupSummary **backups = NULL;
    const size_t count = backup_state_backups(view, state, arena, &backups);
    size_t damaged = 0;
    *ret_names = arena_zeroed(arena, (count + 1) * sizeof(char *));
    for (size_t i = 0; i < count; i++)
        if (backups[i]->damage[0])
            (*ret_names)[damaged++] = backups[i]->name;
    if (ret_is_newest)
        *ret_is_newest = count > 0 && backups[count - 1]->damage[0];
    return damaged;
}

void backup_state_put_backups(struct object_batch *batch, const Admin__BackupState *state,
                              Admin__BackupSummary *const *backups, size_t count)
{
    CLEANUP(arena_done) struct arena arena = {0};
    Admin__BackupCatalog catalog = ADMIN__BACKUP_CATALOG__INIT;
    const size_t first = count > BACKUP_STATE_LISTED_MAX ? count - BACKUP_STATE_LISTED_MAX : 0;
    catalog.name = state->name;
    catalog.location = state->location;
    catalog.backups = arena_zeroed(&arena, (count - first) * sizeof(void *));
    for (size_t i = first; i < count; i++) {
        Admin__BackupSummary *brief = object_value_clone(backups[i], &arena);
        brief->schedule = brief->index_object = catalog.notice; /* empty */
        brief->reference.len = 0;
        if (brief->error[0])
            brief->error = arena_text(&arena, SPAN("its summary is damaged"));
        if (brief->damage[0])
            brief->damage = arena_text(
                &arena,
                SPAN("it failed verification, or shares a file with a backup that did"));
        catalog.backups[catalog.n_backups++] = brief;
    }
    (void)object_batch_put(batch, &kinds_backup_catalog, &catalog, OBJECT_BATCH_PUT);
}

struct target_config backup_state_target(const struct statedb_view *view,
                                         const Admin__BackupSchedule *s, struct arena *arena)
{
    return (struct target_config){.location = s->target,
                                  .password = s->sftp_password,
                                  .private_key = s->private_key,
                                  .host_keys = (const char *const *)s->host_keys,
                                  .host_key_count = s->n_host_keys,
                                  .access_key = s->s3_access_key,
                                  .secret_key = s->s3_secret_key,
                                  .region = s->s3_region,
                                  .credentials_path = s->s3_credentials_path,
                                  .encryption = s->s3_encryption,
                                  .kms_key = s->s3_kms_key,
                                  .ca = s->ca_certificate,
                                  .is_virtual_host = s->s3_virtual_host,
                                  .proxy = outbound_proxy_read(view, arena)};
}
