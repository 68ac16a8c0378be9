/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/bulk/bulk_delete.h"

#include "admin/bulk/bulk_rows.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/directory/directory_address.h"
#include "cluster/services/directory/directory_grant.h"
#include "cluster/services/directory/directory_home.h"
#include "cluster/services/directory/directory_user_rpc.h"
#include "replication/raft/command.h"
#include "replication/raft/level.h"
#include "replication/read/read_account.h"
#include "replication/read/read_move.h"

static void delete_row(struct job_run *run, const Admin__JobChunk *chunk,
                       const Admin__BulkRow *row, void *arg)
{
    const struct job_item item = {row->line, row->cells[0], &run->job->deleted};
    Admin__EndUser *user = NULL;
    struct object_error error;
    (void)chunk;
    (void)arg;
    if (directory_home_local(run->view, span_text(item.subject), &run->scratch, &user,
                             &error) != 1) {
        if (run->is_repeat && !run->job->dry_run && error.status == RPC_STATUS_NOT_FOUND)
            run->job->deleted++;
        else
            job_run_report(run, item, "error", "%s", error.text);
        return;
    }
    if (user->ldap_directory[0] && !user->ldap_missing)
        job_run_report(run, item, "warning",
                       "the next LDAP sync creates the user again, unless the entry is gone");
    if (run->job->dry_run) {
        job_run_report(run, item, "delete", "%s", user->address);
        run->job->deleted++;
        return;
    }
    /* The batch is applied even if the store refuses the removal. */
    Store__ArchivePolicy policy = STORE__ARCHIVE_POLICY__INIT;
    (void)read_account_policy(run->view, span_text(user->address), &policy);
    if (policy.kind != STORE__ARCHIVE_POLICY__KIND__HOLD &&
        !read_move_is_sent(run->view, span_text(user->address)))
        directory_grant_stage_removal(run->services, &run->batch, user);
    Store__UserRemove body = directory_user_rpc_removal(run->view, user->address, false);
    job_run_send(run, item, STORE_COMMAND(USER_REMOVE, user_remove, &body));
    job_run_set_cursor(run, user->address);
}

/* A step removes one user, whose address it leaves in the cursor. The store may refuse that, so
 * the objects that name the user are changed in the next step. */
static void delete_step(struct job_run *run)
{
    const Admin__JobCheckpoint *checkpoint = run->job->checkpoint;
    Admin__EndUser *user = NULL;
    if (checkpoint->cursor[0] &&
        directory_user_by_address(run->view, span_text(checkpoint->cursor), &run->scratch,
                                  &user) == 0)
        directory_address_update_objects(run->view, &run->batch, checkpoint->cursor, NULL);
    job_run_set_cursor(run, "");
    if (checkpoint->input_done == checkpoint->input_count)
        job_run_finish(run, JOB_SUCCEEDED);
    else
        (void)bulk_rows_read(run, run->job->dry_run ? JOB_RUN_STEP_ROWS : 1, delete_row, NULL);
}

const struct job_type bulk_delete_type = {.name = "delete-users",
                                          .has_dry_run = true,
                                          .level = LEVEL_BULK_OPTIONS,
                                          .step = delete_step};

static bool delete_is_column(const char *name)
{
    return strcmp(name, "name") == 0;
}

void bulk_delete_submit(struct rpc_call *call, const Admin__BulkRowsRequest *request)
{
    if (!bulk_rows_check(call, delete_is_column))
        return;
    if (request->n_columns == 1)
        bulk_rows_store(call, &bulk_delete_type);
    else
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL,
                      "the column \"name\" is missing");
}
