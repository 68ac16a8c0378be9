/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/bulk/bulk_insert.h"

#include <stdio.h>
#include <strings.h>

#include "admin/bulk/bulk_cisco.h"
#include "admin/bulk/bulk_credentials.h"
#include "admin/bulk/bulk_delta.h"
#include "admin/bulk/bulk_rows.h"
#include "base/util/err.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/core/password_hash.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/directory/directory_address.h"
#include "cluster/services/directory/directory_home.h"
#include "cluster/services/directory/directory_password.h"
#include "cluster/services/directory/directory_user_rpc.h"
#include "cluster/services/jobs/job_api.h"
#include "cluster/services/object/object_rpc.h"
#include "proto/auth/address.h"
#include "proto/rpc/object/object_rules.h"
#include "proto/rpc/rpc_message.h"
#include "replication/read/read_address.h"

/* ---- The job -------------------------------------------------------------------------- */

/* The template supplies defaults; the cells of a row override them. */
static bool insert_apply_template(struct job_run *run, const char *name, Admin__EndUser *user,
                                  struct object_error *error)
{
    const Admin__FeatureGroupTemplate *group = NULL;
    if (!name[0])
        return true;
    if (OBJECT_READ(run->view, kinds_directory_template, span_text(name), &run->scratch,
                    &group) != 1)
        return object_value_fail(error, RPC_STATUS_FAILED_PRECONDITION, NULL,
                                 "there is no feature group template %.200s", name);
    user->home_cluster = group->home_cluster;
    user->im_enabled = group->im_enabled;
    user->calendar_presence = group->calendar_presence;
    user->service_profile = group->service_profile;
    return true;
}

/* Whether an empty cell removes the value of an existing user. */
static bool insert_clears(const struct job_run *run, const void *user, const char *column)
{
    const unsigned flags = object_kind_field(&kinds_directory_user, span_text(column))->flags;
    return !run->job->checkpoint->keep_empty && strcmp(column, "address") != 0 &&
           !(flags & (OBJECT_SECRET | OBJECT_PASSWORD)) &&
           object_value_field(user, column)->type == PROTOBUF_C_TYPE_STRING;
}

static bool insert_fill_user(struct job_run *run, const Admin__JobChunk *chunk,
                             const Admin__BulkRow *row, bool is_new, Admin__EndUser *user,
                             struct object_error *error)
{
    const size_t own =
        bulk_rows_column(chunk->columns, chunk->n_columns, "feature_group_template");
    const bool has_own = own < row->n_cells && row->cells[own][0];
    const char *group =
        has_own ? row->cells[own] : run->job->checkpoint->feature_group_template;
    for (size_t i = 0; !is_new && i < row->n_cells; i++)
        if (!row->cells[i][0] && insert_clears(run, user, chunk->columns[i]))
            object_value_clear(user, chunk->columns[i]);
    bool is_good = insert_apply_template(run, group, user, error);
    for (size_t i = 0; is_good && i < row->n_cells; i++) {
        if (i == own || !row->cells[i][0] || (!is_new && !strcmp(chunk->columns[i], "name")))
            continue;
        if (strcmp(chunk->columns[i], BULK_CREDENTIALS_COLUMN) == 0)
            bulk_credentials_apply(user, row->cells[i]);
        else
            is_good = object_value_parse(user, chunk->columns[i], span_text(row->cells[i]),
                                         &run->scratch, error);
    }
    user->not_moved |= run->job->checkpoint->not_moved;
    return is_good;
}

/* The password that insert_replace_password() has put into the row, or NULL. */
static const struct password_hash *insert_password(const Admin__BulkRow *row,
                                                   struct arena *arena)
{
    if (row->n_verifiers != SCRAM_VERIFIER_KINDS)
        return NULL;
    struct password_hash *password = arena_zeroed(arena, sizeof(*password));
    for (size_t i = 0; i < SCRAM_VERIFIER_KINDS; i++) {
        struct scram_verifier *to = &password->verifiers[i];
        ProtobufCMessage *message = NULL;
        if (rpc_message_unpack(&store__verifier__descriptor,
                               span_of(row->verifiers[i].data, row->verifiers[i].len), arena,
                               &message) < 0)
            return NULL;
        const Store__Verifier *from = (const void *)message;
        if (from->salt.len > sizeof(to->salt) ||
            from->stored_key.len > sizeof(to->stored_key) ||
            from->server_key.len > sizeof(to->server_key))
            return NULL;
        to->kind = (enum scram_verifier_kind)from->kind;
        to->iterations = from->iterations;
        to->salt_size = from->salt.len;
        memcpy(to->salt, from->salt.data, from->salt.len);
        memcpy(to->stored_key, from->stored_key.data, from->stored_key.len);
        memcpy(to->server_key, from->server_key.data, from->server_key.len);
    }
    return password;
}

/* Whether the address that a new user would get belonged to a user who was removed or renamed.
 */
static bool insert_has_left(struct job_run *run, const Admin__EndUser *user)
{
    const char *text =
        user->address[0]
            ? user->address
            : directory_address_derive(run->view, user, directory_address_uses_uri(run->view),
                                       NULL, &run->scratch);
    struct address address;
    return text && address_parse_in(span_text(text), &run->scratch, &address) == 0 &&
           read_address_had_other_holder(run->view, address_bare(&address), &run->scratch) == 1;
}

static void insert_existing(struct job_run *run, const Admin__JobChunk *chunk,
                            const Admin__BulkRow *row, const Admin__EndUser *here)
{
    const struct job_item item = {row->line, here->name, NULL};
    Admin__EndUser *source = object_value_clone(here, &run->scratch);
    struct object_error error;

    if (!run->job->checkpoint->is_migration)
        run->job->unchanged++;
    else if (insert_has_left(run, here))
        job_run_report(run, item, "skip", READ_ADDRESS_OTHER_HOLDER);
    else if (insert_fill_user(run, chunk, row, false, source, &error))
        bulk_delta_update(run, chunk, row, here, source);
    else
        job_run_report(run, item, "error", "%s", error.text);
}

static void insert_row(struct job_run *run, const Admin__JobChunk *chunk,
                       const Admin__BulkRow *row, void *arg)
{
    const size_t name = bulk_rows_column(chunk->columns, chunk->n_columns, "name");
    const struct job_item item = {row->line, row->cells[name], &run->job->created};
    Admin__EndUser *user = OBJECT_NEW(kinds_directory_user, &run->scratch);
    Admin__EndUser *found = NULL;
    struct object_error error;
    char position[16];
    (void)arg;
    (void)snprintf(position, sizeof(position), "%u", run->job->processed);
    user->uuid = job_run_uuid(run, span_text(position));
    if (run->is_repeat && directory_user_by_field(run->view, "uuid", span_text(user->uuid),
                                                  &run->scratch, &found) == 1)
        run->job->created++;
    else if (run->job->checkpoint->skip_existing &&
             directory_user_by_id(run->view, span_text(item.subject), &run->scratch, &found) ==
                 1)
        insert_existing(run, chunk, row, found);
    else if (!insert_fill_user(run, chunk, row, true, user, &error))
        job_run_report(run, item, "error", "%s", error.text);
    else if (run->job->checkpoint->is_migration && insert_has_left(run, user))
        job_run_report(run, item, "skip", READ_ADDRESS_OTHER_HOLDER);
    else
        bulk_delta_created(
            run,
            job_run_edit_account(run, item, NULL, user, insert_password(row, &run->scratch)),
            user);
}

static void insert_step(struct job_run *run)
{
    bulk_rows_step(run, JOB_RUN_STEP_ROWS, insert_row, NULL);
}

const struct job_type bulk_insert_type = {
    .name = "insert-users", .has_journal = true, .has_dry_run = true, .step = insert_step};

static void insert_update_row(struct job_run *run, const Admin__JobChunk *chunk,
                              const Admin__BulkRow *row, void *arg)
{
    const size_t name = bulk_rows_column(chunk->columns, chunk->n_columns, "name");
    const struct job_item item = {row->line, row->cells[name], &run->job->updated};
    struct object_edit edit = {.kind = &kinds_directory_user,
                               .password = insert_password(row, &run->scratch)};
    Admin__EndUser *former = NULL;
    (void)arg;
    if (directory_home_local(run->view, span_text(item.subject), &run->scratch, &former,
                             &edit.error) != 1) {
        job_run_report(run, item, "error", "%s", edit.error.text);
        return;
    }
    Admin__EndUser *user = object_value_clone(former, &run->scratch);
    edit.former = former;
    edit.object = user;
    if (!insert_fill_user(run, chunk, row, false, user, &edit.error))
        job_run_report(run, item, "error", "%s", edit.error.text);
    else if (strcasecmp(user->address, former->address) != 0)
        job_run_report(run, item, "error",
                       "the IM address differs; presencectl bulk rename changes it");
    else if (!object_edit_is_unchanged(&edit))
        (void)job_run_edit_account(run, item, former, user, edit.password);
    else if (run->is_repeat && job_run_wrote(run, former->version))
        run->job->updated++;
    else
        run->job->unchanged++;
}

static void insert_update_step(struct job_run *run)
{
    bulk_rows_step(run, JOB_RUN_STEP_ROWS, insert_update_row, NULL);
}

const struct job_type bulk_insert_update_type = {.name = "update-listed-users",
                                                 .has_journal = true,
                                                 .has_dry_run = true,
                                                 .step = insert_update_step};

/* ---- The upload ----------------------------------------------------------------------- */

struct insert_upload {
    const struct job_type *type;
    size_t column; /* the password column */
    size_t count;
    Admin__BulkRow *rows[BULK_ROWS_PART_MAX]; /* those with a password */
    struct password_hash passwords[BULK_ROWS_PART_MAX];
    struct password_hash_list *hashing;
};

static void insert_replace_password(struct arena *arena, const struct password_hash *password,
                                    Admin__BulkRow *row)
{
    if (password->rc < 0) {
        row->error = arena_text(arena, span_text(password_hash_error(password->rc)));
        return;
    }
    const Store__UserPut *put =
        directory_user_rpc_row(arena, STORE__USER_PUT__MODE__CREATE, "", password);
    row->verifiers = arena_zeroed(arena, put->n_verifiers * sizeof(row->verifiers[0]));
    for (row->n_verifiers = 0; row->n_verifiers < put->n_verifiers; row->n_verifiers++) {
        const Store__Verifier *verifier = put->verifiers[row->n_verifiers];
        ProtobufCBinaryData *packed = &row->verifiers[row->n_verifiers];
        packed->data = arena_zeroed(arena, store__verifier__get_packed_size(verifier));
        packed->len = store__verifier__pack(verifier, packed->data);
    }
}

static void insert_hashed(int rc, void *arg)
{
    struct rpc_call *call = arg;
    struct insert_upload *upload = call->user;
    call->gone = NULL;
    for (size_t i = 0; i < upload->count; i++) {
        explicit_bzero(upload->rows[i]->cells[upload->column],
                       upload->passwords[i].password.size);
        if (rc == 0)
            insert_replace_password(&call->arena, &upload->passwords[i], upload->rows[i]);
    }
    if (rc == ERR_CLOSED)
        rpc_call_fail(call, RPC_STATUS_CANCELLED, NULL, "the upload was interrupted");
    else if (rc < 0)
        rpc_call_fail(call, RPC_STATUS_RESOURCE_EXHAUSTED, "try again in a moment",
                      "too many passwords are being hashed");
    else
        bulk_rows_store(call, upload->type);
}

static void insert_client_gone(struct rpc_call *call)
{
    const struct insert_upload *upload = call->user;
    password_hash_stop(upload->hashing);
}

static bool insert_is_column(const char *name)
{
    const struct object_field *field =
        object_kind_field(&kinds_directory_user, span_text(name));
    return field ? !(field->flags & OBJECT_READ_ONLY) : strcmp(name, BULK_CISCO_STATUS) == 0;
}

static const char *insert_cell(const Admin__BulkRowsRequest *request, const Admin__BulkRow *row,
                               const char *name)
{
    const size_t column = bulk_rows_column(request->columns, request->n_columns, name);
    return column < request->n_columns && column < row->n_cells ? row->cells[column] : "";
}

/* Applies the password policy. A refused row keeps only its error. */
static bool insert_has_good_password(struct rpc_call *call,
                                     const struct cluster_settings *settings,
                                     Admin__BulkRow *row)
{
    const Admin__BulkRowsRequest *request = RPC_CALL_REQUEST(call, Admin__BulkRowsRequest);
    const char *address = insert_cell(request, row, "address");
    struct object_error error;

    if (directory_password_check(
            settings, span_text(insert_cell(request, row, "password")),
            insert_cell(request, row, "name"),
            address[0] ? address : insert_cell(request, row, "directory_uri"), &error))
        return true;
    row->error = rpc_call_text(call, error.text);
    row->n_cells = 0;
    return false;
}

static void insert_submit(struct rpc_call *call, const struct job_type *type)
{
    const Admin__BulkRowsRequest *request = RPC_CALL_REQUEST(call, Admin__BulkRowsRequest);
    if (!bulk_rows_check(call, insert_is_column))
        return;
    bulk_cisco_convert(call);
    if (!bulk_rows_check_columns(call, insert_is_column)) /* "status" has become "disabled" */
        return;
    if (bulk_rows_column(request->columns, request->n_columns, "name") == request->n_columns) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL,
                      "the column \"name\" is missing");
        return;
    }
    if (request->feature_group_template[0] &&
        !OBJECT_RPC_READ(call, kinds_directory_template, request->feature_group_template))
        return;
    bulk_credentials_hash(call, type == &bulk_insert_type);
    struct cluster_settings settings;
    cluster_settings_get(&settings, job_api_view(call));
    struct insert_upload *upload = arena_zeroed(&call->arena, sizeof(*upload));
    upload->type = type;
    upload->column = bulk_rows_column(request->columns, request->n_columns, "password");
    for (size_t i = 0; i < request->n_rows; i++) {
        if (upload->column >= request->rows[i]->n_cells ||
            !request->rows[i]->cells[upload->column][0] ||
            !insert_has_good_password(call, &settings, request->rows[i]))
            continue;
        upload->passwords[upload->count].password =
            span_text(request->rows[i]->cells[upload->column]);
        upload->rows[upload->count++] = request->rows[i];
    }
    if (upload->count == 0) {
        bulk_rows_store(call, type);
        return;
    }
    struct services_context *services = services_context_of(call);
    call->user = upload;
    call->gone = insert_client_gone;
    upload->hashing =
        password_hash_derive(services->pool, services->loop, settings.auth_iterations,
                             upload->passwords, upload->count, insert_hashed, call);
}

void bulk_insert_submit(struct rpc_call *call, const Admin__BulkRowsRequest *request)
{
    (void)request;
    insert_submit(call, &bulk_insert_type);
}

void bulk_insert_submit_update(struct rpc_call *call, const Admin__BulkRowsRequest *request)
{
    (void)request;
    insert_submit(call, &bulk_insert_update_type);
}
