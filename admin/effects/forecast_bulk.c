/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/effects/forecast_bulk.h"

#include "admin/bulk/bulk_cisco.h"
#include "admin/bulk/bulk_query.h"
#include "admin/bulk/bulk_rows.h"
#include "admin/effects/forecast_user.h"
#include "base/util/cleanup.h"
#include "base/util/macros.h"
#include "cluster/services/directory/directory_home.h"
#include "cluster/services/directory/directory_user.h"
#include "cluster/services/jobs/job_journal.h"
#include "cluster/services/jobs/job_run.h"
#include "cluster/services/jobs/job_store.h"
#include "presenced/admin/v1/job.rpc.h"
#include "proto/rpc/object/kinds_directory.h"
#include "replication/read/read.h"
#include "replication/read/read_cursor.h"
#include "replication/read/read_device_password.h"

/* What a job takes from a user. Each includes the one before it. */
enum tally_loss { TALLY_NOTHING, TALLY_IM, TALLY_ACCESS };

struct tally {
    struct forecast *forecast;
    size_t device_count; /* of users */
    size_t guest_count;
};

static void tally_add(struct tally *t, const char *user, enum tally_loss loss)
{
    if (loss >= TALLY_IM) {
        t->device_count += forecast_user_devices(t->forecast, user, false) > 0;
        t->guest_count += forecast_user_guests(t->forecast, user, NULL);
    }
    if (loss == TALLY_ACCESS)
        lockout_set_role(&t->forecast->lockout, span_text(user), RPC_ROLE_UNSET);
}

static void tally_end(const struct tally *t)
{
    if (t->device_count > 0)
        (void)RPC_EFFECT(t->forecast->call, WARNING, NULL,
                         "this ends the device passwords of %zu user%s permanently",
                         t->device_count, t->device_count == 1 ? "" : "s");
    if (t->guest_count > 0)
        (void)RPC_EFFECT(t->forecast->call, WARNING, "presencectl guest list",
                         "this ends the access of %zu guest%s of these users", t->guest_count,
                         t->guest_count == 1 ? "" : "s");
}

/* ---- Updates by a query ----------------------------------------------------------------- */

static enum tally_loss tally_loss_of_update(const Admin__UpdateUsersRequest *r)
{
    if (!r->values || r->dry_run)
        return TALLY_NOTHING;
    if (forecast_names(r->fields, r->n_fields, "disabled") && r->values->disabled)
        return TALLY_ACCESS;
    return (forecast_names(r->fields, r->n_fields, "im_enabled") && !r->values->im_enabled) ||
                   (forecast_names(r->fields, r->n_fields, "home_cluster") &&
                    !r->values->home_cluster)
               ? TALLY_IM
               : TALLY_NOTHING;
}

static bool tally_query(struct forecast *f)
{
    const Admin__UpdateUsersRequest *request =
        RPC_CALL_REQUEST(f->call, Admin__UpdateUsersRequest);
    const enum tally_loss loss = tally_loss_of_update(request);
    struct tally t = {.forecast = f};
    struct object_error error;
    int rc = 0;

    if (loss == TALLY_NOTHING || !bulk_query_check(request->where, request->n_where, &error))
        return true;
    READ_EACH (read_users, it, f->view, SPAN_NONE, SIZE_MAX, &rc) {
        CLEANUP(arena_wipe) struct arena arena = {0};
        Admin__EndUser *user = NULL;
        if ((it.row->role[0] || read_device_password_list(it.row, &arena)->n_items > 0) &&
            directory_user_of_account(f->view, it.user, it.row, &arena, &user) == 1 &&
            bulk_query_matches(request->where, request->n_where, user, &arena))
            tally_add(&t, user->address, loss);
    }
    if (rc < 0) {
        rpc_call_fail(f->call, rpc_status_of_err(rc), NULL, "the store cannot be read");
        return false;
    }
    tally_end(&t);
    return true;
}

/* ---- Tables ----------------------------------------------------------------------------- */

static enum tally_loss tally_loss_of_cell(const char *column, const char *cell)
{
    if (strcmp(column, BULK_CISCO_STATUS) == 0) {
        column = "disabled";
        cell = bulk_cisco_status(cell);
    }
    const int flag = cell && cell[0] ? object_value_boolean(span_text(cell)) : -1;
    if (strcmp(column, "disabled") == 0)
        return flag == 1 ? TALLY_ACCESS : TALLY_NOTHING;
    if (strcmp(column, "im_enabled") == 0 || strcmp(column, "home_cluster") == 0)
        return flag == 0 ? TALLY_IM : TALLY_NOTHING;
    return TALLY_NOTHING;
}

/* least: what every row's user loses. */
static void tally_rows(struct tally *t, const Admin__JobChunk *part, enum tally_loss least)
{
    const size_t name = bulk_rows_column(part->columns, part->n_columns, "name");

    for (size_t i = 0; name < part->n_columns && i < part->n_rows; i++) {
        CLEANUP(arena_wipe) struct arena arena = {0};
        const Admin__BulkRow *row = part->rows[i];
        enum tally_loss loss = least;
        Admin__EndUser *user = NULL;
        struct object_error error;
        if (row->error[0] || row->n_cells != part->n_columns)
            continue;
        for (size_t k = 0; k < row->n_cells; k++) {
            const enum tally_loss more = tally_loss_of_cell(part->columns[k], row->cells[k]);
            loss = (enum tally_loss)MAX(more, loss);
        }
        if (loss != TALLY_NOTHING &&
            directory_home_local(t->forecast->view, span_text(row->cells[name]), &arena, &user,
                                 &error) == 1)
            tally_add(t, user->address, loss);
    }
}

/* The last part starts the job, so it answers for the whole table. */
static bool tally_table(struct forecast *f, enum tally_loss least)
{
    const Admin__BulkRowsRequest *last = RPC_CALL_REQUEST(f->call, Admin__BulkRowsRequest);
    struct tally t = {.forecast = f};

    if (last->more)
        return true;
    const Admin__Job *job =
        last->job[0] ? job_store_read(f->view, last->job, &f->call->arena) : NULL;
    if (job ? job->dry_run : last->dry_run)
        return true;
    for (uint32_t n = 0; job && n < job->checkpoint->input_count; n++) {
        CLEANUP(arena_wipe) struct arena arena = {0};
        const Admin__JobChunk *part =
            job_store_read_chunk(f->view, job->name, JOB_INPUT, n, &arena);
        if (part)
            tally_rows(&t, part, least);
    }
    tally_rows(&t,
               &(Admin__JobChunk){.columns = last->columns,
                                  .n_columns = last->n_columns,
                                  .rows = last->rows,
                                  .n_rows = last->n_rows},
               least);
    tally_end(&t);
    return true;
}

static bool tally_listed(struct forecast *f)
{
    return tally_table(f, TALLY_NOTHING);
}

static bool tally_deletion(struct forecast *f)
{
    return tally_table(f, TALLY_ACCESS);
}

/* ---- Undoing ---------------------------------------------------------------------------- */

static void tally_undone_change(struct tally *t, const Admin__JobChange *change)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    CLEANUP(strbuf_done) struct strbuf kept = {0};
    Admin__EndUser *user = NULL;

    if (change->object_kind != kinds_directory_user.id ||
        directory_user_by_field(t->forecast->view, "uuid", span_text(change->uuid), &arena,
                                &user) != 1)
        return;
    const char *address = user->address;
    if (change->kind == JOB_JOURNAL_KIND(CREATED) ||
        (change->kind == JOB_JOURNAL_KIND(UPDATED) && !user->disabled &&
         job_journal_revert(change, user, &arena, &kept) && user->disabled))
        tally_add(t, address, TALLY_ACCESS);
}

static void tally_describe_undo(struct rpc_call *call, const Admin__Job *job)
{
    const uint32_t count = job->created + job->updated + job->deleted;
    const char *plural = count == 1 ? "" : "s";

    if (strcmp(job->type, "import-contacts") == 0)
        (void)RPC_EFFECT(call, WARNING, NULL, "this undoes the changes to %u contact%s", count,
                         plural);
    else if (strcmp(job->type, "import-lines") == 0 ||
             strcmp(job->type, JOB_RUN_UNDO_TYPE) == 0)
        (void)RPC_EFFECT(call, WARNING, NULL, "this undoes the changes to %u record%s", count,
                         plural);
    else
        (void)RPC_EFFECT(call, WARNING, NULL, "this undoes the changes to %u user%s", count,
                         plural);
    if (job->created > 0 && strcmp(job->type, "import-contacts") != 0)
        (void)RPC_EFFECT(call, WARNING, NULL, "this removes the %u that the job has created",
                         job->created);
}

static bool tally_undo(struct forecast *f)
{
    const Admin__Job *job = job_store_read(
        f->view, RPC_CALL_REQUEST(f->call, Admin__ObjectRequest)->name, &f->call->arena);
    struct tally t = {.forecast = f};

    if (!job || !job_store_can_undo(job))
        return true;
    tally_describe_undo(f->call, job);
    for (uint32_t n = 0; n < job->checkpoint->journal_count; n++) {
        CLEANUP(arena_wipe) struct arena arena = {0};
        const Admin__JobChunk *chunk =
            job_store_read_chunk(f->view, job->name, JOB_JOURNAL, n, &arena);
        for (size_t i = 0; chunk && i < chunk->n_changes; i++)
            tally_undone_change(&t, chunk->changes[i]);
    }
    tally_end(&t);
    return true;
}

const struct forecast_rule forecast_bulk_rules[] = {
    {RPC_PATH(BulkService_UpdateUsers), tally_query},
    {RPC_PATH(BulkService_UpdateListedUsers), tally_listed},
    {RPC_PATH(BulkService_DeleteUsers), tally_deletion},
    {RPC_PATH(JobService_Undo), tally_undo},
    {0},
};
