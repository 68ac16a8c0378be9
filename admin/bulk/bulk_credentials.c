/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/bulk/bulk_credentials.h"

#include "admin/bulk/bulk_rows.h"
#include "base/util/cleanup.h"
#include "cluster/services/directory/directory_home.h"
#include "cluster/services/jobs/job_api.h"
#include "cluster/services/object/object_edit.h"
#include "proto/rpc/object/object_rules.h"

void bulk_credentials_apply(Admin__EndUser *user, char *cell)
{
    user->sip_digests = cell;
    user->has_sip_password = true;
}

static void sip_password_row(struct job_run *run, const Admin__JobChunk *chunk,
                             const Admin__BulkRow *row, void *arg)
{
    const char *name = row->cells[bulk_rows_column(chunk->columns, chunk->n_columns, "name")];
    char *digests =
        row->cells[bulk_rows_column(chunk->columns, chunk->n_columns, BULK_CREDENTIALS_COLUMN)];
    const struct job_item item = {row->line, name, &run->job->updated};
    Admin__EndUser *former = NULL;
    struct object_error error;

    (void)arg;
    if (directory_home_local(run->view, span_text(name), &run->scratch, &former, &error) != 1) {
        job_run_report(run, item, "error", "%s", error.text);
    } else if (!digests[0] || strcmp(former->sip_digests, digests) == 0) {
        const bool was_updated = run->is_repeat && job_run_wrote(run, former->version);
        ++*(was_updated ? &run->job->updated : &run->job->unchanged);
    } else {
        Admin__EndUser *user = object_value_clone(former, &run->scratch);
        bulk_credentials_apply(user, digests);
        (void)job_run_edit(run, item, former, user);
    }
}

static void sip_password_step(struct job_run *run)
{
    bulk_rows_step(run, JOB_RUN_STEP_ROWS, sip_password_row, NULL);
}

const struct job_type bulk_credentials_type = {
    .name = "set-sip-credentials", .has_journal = true, .step = sip_password_step};

/* The digests depend on the user's address, which is only known after staging the user. */
static bool sip_password_stage(struct object_edit *edit, const Admin__BulkRowsRequest *request,
                               const Admin__BulkRow *row, bool is_new)
{
    static const char *const fields[] = {
        BULK_CREDENTIALS_COLUMN, "name", "address", "directory_uri",
        "user_principal_name",   "mail"};
    const char *name =
        row->cells[bulk_rows_column(request->columns, request->n_columns, "name")];
    Admin__EndUser *former = NULL;

    if (!is_new && directory_home_local(edit->view, span_text(name), edit->arena, &former,
                                        &edit->error) != 1)
        return false;
    edit->former = former;
    edit->object = former ? object_value_clone(former, edit->arena)
                          : object_rules_new(edit->kind, edit->arena);
    for (size_t i = 0; i < (is_new ? COUNT_OF(fields) : 1); i++) {
        const size_t column = bulk_rows_column(request->columns, request->n_columns, fields[i]);
        if (column < row->n_cells)
            *(char **)object_value_at(edit->object, fields[i]) = row->cells[column];
    }
    return object_edit_stage(edit);
}

void bulk_credentials_hash(struct rpc_call *call, bool is_new)
{
    const Admin__BulkRowsRequest *request = RPC_CALL_REQUEST(call, Admin__BulkRowsRequest);
    const size_t column =
        bulk_rows_column(request->columns, request->n_columns, BULK_CREDENTIALS_COLUMN);

    for (size_t i = 0; i < request->n_rows; i++) {
        CLEANUP(object_batch_done) struct object_batch discarded = {0};
        Admin__BulkRow *row = request->rows[i];
        if (column >= row->n_cells || !row->cells[column][0])
            continue;
        struct object_edit edit = {.view = job_api_view(call),
                                   .arena = &call->arena,
                                   .batch = &discarded,
                                   .kind = &kinds_directory_user,
                                   .role = RPC_ROLE_ADMIN};
        if (sip_password_stage(&edit, request, row, is_new)) {
            row->cells[column] = ((Admin__EndUser *)edit.object)->sip_digests;
        } else {
            row->error = rpc_call_text(call, edit.error.text);
            row->n_cells = 0;
        }
    }
}

static bool sip_password_is_column(const char *name)
{
    return strcmp(name, "name") == 0 || strcmp(name, BULK_CREDENTIALS_COLUMN) == 0;
}

void bulk_credentials_submit(struct rpc_call *call, const Admin__BulkRowsRequest *request)
{
    if (!bulk_rows_check(call, sip_password_is_column))
        return;
    if (request->n_columns != 2) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL,
                      "the columns \"name\" and \"" BULK_CREDENTIALS_COLUMN "\" are required");
        return;
    }
    bulk_credentials_hash(call, false);
    bulk_rows_store(call, &bulk_credentials_type);
}
