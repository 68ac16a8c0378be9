/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/bulk/bulk_delete.h"

#include "admin/bulk/bulk_rows.h"
#include "base/util/utc_time.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/directory/directory_address.h"
#include "cluster/services/directory/directory_grant.h"
#include "cluster/services/directory/directory_home.h"
#include "cluster/services/directory/directory_user_rpc.h"
#include "proto/rpc/object/kinds_directory.h"
#include "proto/rpc/rpc_message.h"
#include "replication/raft/command.h"
#include "replication/read/read_grace.h"

/* A user takes three steps. The first puts the entry into the checkpoint, so that it outlasts
 * the removal and a change of leader. The second proposes the removal, and sets the cursor. The
 * store may refuse that, so only the third revokes the user's tokens and changes the objects
 * that name the user. It is also the next user's first step. */
void bulk_delete_begin(struct job_run *run, struct job_item item, Admin__EndUser *user)
{
    ProtobufCBinaryData *packed = &run->job->checkpoint->removed_user;

    object_value_clear(user, "sip_digests");
    packed->data = arena_zeroed(&run->arena, protobuf_c_message_get_packed_size(&user->base));
    packed->len = protobuf_c_message_pack(&user->base, packed->data);
    run->job->checkpoint->removed_line = item.line;
    run->job->checkpoint->removed_name = arena_text(&run->arena, span_text(item.subject));
}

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
    bulk_delete_begin(run, item, user);
}

/* The user in the checkpoint, or NULL. */
static const Admin__EndUser *delete_remembered(struct job_run *run, bool *ret_exists)
{
    const ProtobufCBinaryData packed = run->job->checkpoint->removed_user;
    ProtobufCMessage *message = NULL;
    Admin__EndUser *holder = NULL;

    if (packed.len == 0 ||
        rpc_message_unpack(&admin__end_user__descriptor, span_of(packed.data, packed.len),
                           &run->scratch, &message) < 0)
        return NULL;
    const Admin__EndUser *user = (const Admin__EndUser *)message;
    *ret_exists = directory_user_by_address(run->view, span_text(user->address), &run->scratch,
                                            &holder) == 1 &&
                  strcmp(holder->uuid, user->uuid) == 0;
    return user;
}

/* Returns false if this is not a second step. */
static bool delete_propose(struct job_run *run)
{
    const Admin__JobCheckpoint *checkpoint = run->job->checkpoint;
    const struct job_item item = {checkpoint->removed_line, checkpoint->removed_name,
                                  &run->job->deleted};
    bool exists = false;
    const Admin__EndUser *user = checkpoint->cursor[0] ? NULL : delete_remembered(run, &exists);

    if (!user)
        return false;
    Store__UserRemove body = directory_user_rpc_removal(user->address, false);
    if (exists) {
        Admin__JobChange *change = job_journal_add(&run->journal, JOB_JOURNAL_KIND(DELETED),
                                                   user->address, &run->scratch);
        change->object_kind = kinds_directory_user.id;
        change->uuid = user->uuid;
    }
    if (exists)
        job_run_send(run, item, STORE_COMMAND(USER_REMOVE, user_remove, &body));
    else if (run->is_repeat)
        run->job->deleted++;
    else
        job_run_report(run, item, "error", "the user was removed or renamed meanwhile");
    job_run_set_cursor(run, user->address);
    return true;
}

void bulk_delete_follow(struct job_run *run)
{
    Admin__JobCheckpoint *checkpoint = run->job->checkpoint;
    Admin__EndUser *holder = NULL;
    bool exists = false;
    const Admin__EndUser *user = delete_remembered(run, &exists);

    if (user && !exists)
        directory_grant_stage_removal(run->services, &run->batch, user);
    if (checkpoint->cursor[0] &&
        directory_user_by_address(run->view, span_text(checkpoint->cursor), &run->scratch,
                                  &holder) == 0)
        directory_address_update_objects(run->view, &run->batch, checkpoint->cursor, NULL);
    checkpoint->removed_user.len = 0;
    checkpoint->removed_name = UNCONST("");
    job_run_set_cursor(run, "");
}

bool bulk_delete_continue(struct job_run *run)
{
    if (delete_propose(run))
        return true;
    bulk_delete_follow(run);
    return false;
}

void bulk_delete_finish(struct job_run *run)
{
    const unsigned days = (unsigned)(read_grace(run->view).period_us / UTC_TIME_DAY_US);
    const bool has_removed = run->job->deleted > 0 && !run->job->dry_run;

    if (has_removed && days > 0 && run->job->checkpoint->has_journal)
        job_run_set_message(run, "to undo this within %u day%s: presencectl job undo %s",
                            MIN(days, JOB_STORE_RETENTION_DAYS), days == 1 ? "" : "s",
                            run->job->name);
    else if (has_removed && days > 0)
        job_run_set_message(
            run, "to undo a removal within %u day%s: presencectl deleted restore user USER",
            days, days == 1 ? "" : "s");
    else if (has_removed)
        job_run_set_message(run, "this deletion is final");
    job_run_finish(run, JOB_SUCCEEDED);
}

static void delete_step(struct job_run *run)
{
    if (bulk_delete_continue(run))
        return;
    if (run->job->checkpoint->input_done == run->job->checkpoint->input_count)
        bulk_delete_finish(run);
    else
        (void)bulk_rows_read(run, run->job->dry_run ? JOB_RUN_STEP_ROWS : 1, delete_row, NULL);
}

const struct job_type bulk_delete_type = {.name = "delete-users",
                                          .has_journal = true,
                                          .has_dry_run = true,
                                          .step = delete_step,
                                          .cancelled = bulk_delete_follow};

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
