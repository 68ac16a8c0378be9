/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/core/cli_upload.h"

#include <errno.h>

#include "admin/cli/core/cli_job.h"
#include "admin/cli/core/cli_table_file.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/utf8.h"
#include "presenced/admin/v1/job.rpc.h"
#include "proto/rpc/object/object_value.h"
#include "proto/rpc/rpc_message.h"

enum {
    UPLOAD_ROWS = 500,        /* per call */
    UPLOAD_IGNORED_MAX = 512, /* columns that a job lists */
    UPLOAD_BYTES = 200 * 1024,
    UPLOAD_UNPACKED_CELL = 100, /* maximum bytes that unpacking adds to a cell's text */
};

/* A column of a file, and its name in BulkRowsRequest. */
struct upload_column {
    const char *field;
    struct table_column header;
};

static const struct upload_column upload_user_columns[] = {
    {"name", {"USER ID", CLI_TABLE_FILE_USER, .is_required = true}},
    {"password", {"PASSWORD", CLI_TABLE_FILE_PASSWORD, .is_verbatim = true}},
    {"first_name", {"FIRST NAME", .aliases = "given name"}},
    {"middle_name", {.name = "MIDDLE NAME"}},
    {"last_name", {"LAST NAME", .aliases = "surname|sn"}},
    {"display_name", {.name = "DISPLAY NAME"}},
    {"manager", {"MANAGER USER ID", .aliases = "manager"}},
    {"department", {.name = "DEPARTMENT"}},
    {"title", {.name = "TITLE"}},
    {"telephone_number", {"TELEPHONE NUMBER", .aliases = "office phone|phone"}},
    {"mobile_number", {"MOBILE NUMBER", .aliases = "mobile|mobile phone"}},
    {"home_number", {"HOME NUMBER", .aliases = "home phone"}},
    {"pager_number", {"PAGER NUMBER", .aliases = "pager"}},
    {"mail", {"MAIL ID", .aliases = "mail|email|email address"}},
    {"directory_uri", {.name = "DIRECTORY URI"}},
    {"user_principal_name", {.name = "USER PRINCIPAL NAME"}},
    {"address", {.name = "IM ADDRESS"}},
    {"status", {.name = "STATUS"}},
    {"home_cluster", {.name = "HOME CLUSTER"}},
    {"im_enabled", {"ENABLE USER FOR UNIFIED CM IM AND PRESENCE", .aliases = "im enabled"}},
    {"service_profile", {"UC SERVICE PROFILE", .aliases = "service profile"}},
    {"presence_server", {"ASSIGNED PRESENCE SERVER", .aliases = "presence server"}},
    {"feature_group_template", {.name = "FEATURE GROUP TEMPLATE"}},
    {"sip_password", {"DIGEST CREDENTIALS", "sip password", .is_verbatim = true}},
    {"publish_phone_presence", {.name = "PUBLISH PHONE PRESENCE"}},
    {"presence_gateway", {.name = "PRESENCE GATEWAY"}},
    {"calendar_presence",
     {"INCLUDE MEETING INFORMATION IN PRESENCE", .aliases = "calendar presence"}},
    {"not_moved", {.name = "NOT MOVED"}},
};

static const struct upload_column upload_credential_columns[] = {
    {"name", {"USER ID", CLI_TABLE_FILE_USER, .is_required = true}},
    {"sip_password",
     {"DIGEST CREDENTIALS", "sip password", .is_required = true, .is_verbatim = true}},
};

/* The aliases with "contact" are those of Cisco's file for renaming contacts. */
static const struct upload_column upload_rename_columns[] = {
    {"name",
     {"USER ID", CLI_TABLE_FILE_USER "|contact id|old address|im address",
      .is_required = true}},
    {"address", {"NEW IM ADDRESS", "new address|new jid|new contact id", .is_required = true}},
    {"new_name", {.name = "NEW USER ID"}},
};

static const struct upload_column upload_line_columns[] = {
    {"name", {"DIRECTORY NUMBER", "line|extension|pattern", .is_required = true}},
    {"users", {"USER ID", .aliases = "user|users"}},
    {"devices", {"DEVICE NAME", .aliases = "device|devices|mac address"}},
    {"gateway", {"PRESENCE GATEWAY", .aliases = "gateway"}},
    {"description", {.name = "DESCRIPTION"}},
};

static const struct upload_column upload_contact_columns[] = {
    {"user_id", {"User ID", "user|user jid", .is_required = true}},
    {"user_domain", {.name = "User Domain"}},
    {"contact_id", {"Contact ID", .aliases = "contact|contact jid"}},
    {"contact_domain", {.name = "Contact Domain"}},
    {"nickname", {.name = "Nickname"}},
    {"group_name", {"Group Name", .aliases = "group"}},
    {"state", {.name = "State"}},
};

static const struct upload_column upload_vcard_columns[] = {
    {"user_id", {"User JID", "user|user id", .is_required = true}},
    {"contact_id", {"Contact JID", "contact|contact id", .is_required = true}},
    {"group_name", {"Group Name", .aliases = "group"}},
    {NULL, {.name = "Content Type"}},
    {NULL, {.name = "Version"}},
    {"info", {"Info", .is_required = true}},
};

struct cli_upload_table {
    const struct rpc_signature *method;
    const struct upload_column *columns;
    size_t column_count;
    bool is_positional; /* the header is optional */
};

#define UPLOAD_TABLE(method, columns, is_positional)                                           \
    {RPC_SIGNATURE(method), (columns), COUNT_OF(columns), (is_positional)}

const struct cli_upload_table cli_upload_users =
    UPLOAD_TABLE(BulkService_InsertUsers, upload_user_columns, false);
const struct cli_upload_table cli_upload_updates =
    UPLOAD_TABLE(BulkService_UpdateListedUsers, upload_user_columns, false);
const struct cli_upload_table cli_upload_removals = {RPC_SIGNATURE(BulkService_DeleteUsers),
                                                     upload_user_columns, 1, true};
const struct cli_upload_table cli_upload_renames =
    UPLOAD_TABLE(BulkService_RenameUsers, upload_rename_columns, true);
const struct cli_upload_table cli_upload_sip_credentials =
    UPLOAD_TABLE(BulkService_SetSipCredentials, upload_credential_columns, false);
const struct cli_upload_table cli_upload_lines =
    UPLOAD_TABLE(BulkService_ImportLines, upload_line_columns, false);
const struct cli_upload_table cli_upload_contacts =
    UPLOAD_TABLE(BulkService_ImportContacts, upload_contact_columns, true);
static const struct cli_upload_table upload_vcards =
    UPLOAD_TABLE(BulkService_ImportContacts, upload_vcard_columns, true);

static bool upload_is_sent(const struct cli_upload *u, size_t column)
{
    return u->stream.reader.has_column[column] && u->table->columns[column].field;
}

static bool upload_open_as(struct cli_upload *u, const struct cli_upload_table *table,
                           FILE *file, const char *encoding)
{
    u->table = table;
    for (size_t i = 0; i < table->column_count; i++)
        u->headers[i] = table->columns[i].header;
    u->layout = (struct table_layout){
        .columns = u->headers,
        .column_count = table->column_count,
        .positional_count = table->is_positional ? table->column_count : 0,
        .has_vcards = table == &upload_vcards,
        .needs_every_cell =
            table == &cli_upload_updates && !cli_command_flag(u->command, "keep-empty")};
    return cli_table_stream_open(&u->stream, file, &u->layout, encoding);
}

/* Whether the file is one of non-presence contacts, by its header or its first rows. */
static bool upload_has_vcards(struct cli_upload *u, FILE *file, const char *encoding)
{
    struct table_reader *reader = &u->stream.reader;
    const size_t info = upload_vcards.column_count - 1;
    if (!upload_open_as(u, &upload_vcards, file, encoding))
        return false;
    int rc = 1;
    for (size_t i = 0; !reader->header_line && i < 10 && rc != 0; i++)
        if ((rc = table_reader_next(reader)) > 0 &&
            span_has_prefix(reader->cells[info], SPAN("BEGIN:VCARD")))
            return true;
    return reader->header_line > 0;
}

bool cli_upload_open(struct cli_upload *u, const struct cli_upload_table *table, FILE *file,
                     const char *encoding)
{
    Admin__BulkRowsRequest *request = &u->request;
    if (table == &cli_upload_contacts && upload_has_vcards(u, file, encoding))
        table = &upload_vcards;
    if (!upload_open_as(u, table, file, encoding))
        return false;
    admin__bulk_rows_request__init(request);
    request->rows = arena_zeroed(&u->arena, UPLOAD_ROWS * sizeof(void *));
    request->columns = arena_zeroed(&u->arena, table->column_count * sizeof(char *));
    for (size_t i = 0; i < table->column_count; i++)
        if (upload_is_sent(u, i))
            request->columns[request->n_columns++] = UNCONST(table->columns[i].field);
    return true;
}

static size_t upload_position(const struct cli_upload *u, const char *column)
{
    size_t i = 0;
    while (i < u->request.n_columns && strcmp(u->request.columns[i], column) != 0)
        i++;
    return i;
}

bool cli_upload_has_column(const struct cli_upload *u, const char *column)
{
    return upload_position(u, column) < u->request.n_columns;
}

char **cli_upload_cell(const struct cli_upload *u, const Admin__BulkRow *row,
                       const char *column)
{
    const size_t position = upload_position(u, column);
    return position < row->n_cells ? &row->cells[position] : NULL;
}

/* Fills in what the first part of a job has. */
static void upload_describe(struct cli_upload *u)
{
    Admin__BulkRowsRequest *request = &u->request;
    const char *group = cli_command_flag(u->command, "template");
    request->job = arena_text(&u->arena, SPAN(""));
    request->dry_run = cli_command_flag(u->command, "dry-run") != NULL;
    request->keep_empty = cli_command_flag(u->command, "keep-empty") != NULL;
    request->skip_existing = u->is_migration || cli_command_flag(u->command, "skip-existing");
    request->is_migration = u->is_migration;
    request->as_of_us = u->as_of_us;
    request->not_moved = u->is_migration && cli_command_flag(u->command, "not-moved");
    request->subject = arena_text(&u->arena, span_text(basename(u->file_name)));
    utf8_repair(request->subject);
    request->feature_group_template = arena_text(&u->arena, span_text(group ? group : ""));
    request->ignored_columns =
        cli_table_file_ignored(&u->stream.reader, &u->rows_arena, &request->n_ignored_columns);
    if (request->n_ignored_columns > UPLOAD_IGNORED_MAX)
        request->n_ignored_columns = UPLOAD_IGNORED_MAX;
}

static void upload_add_row(struct cli_upload *u, bool is_readable)
{
    struct table_reader *reader = &u->stream.reader;
    struct arena *arena = &u->rows_arena;
    Admin__BulkRow *row = object_value_new(&admin__bulk_row__descriptor, arena);
    row->line = (uint32_t)reader->line;
    row->error = arena_text(arena, strbuf_span(&reader->error));
    row->cells = arena_zeroed(arena, u->table->column_count * sizeof(char *));
    if (is_readable && !u->is_migration)
        reader->cells[0] = cli_table_file_user(u->command, row->line, reader->cells[0]);
    for (size_t i = 0; is_readable && i < u->table->column_count; i++)
        if (upload_is_sent(u, i))
            row->cells[row->n_cells++] = arena_text(arena, reader->cells[i]);
    if (is_readable && u->adjust)
        u->adjust(u, row, u->arg);
    u->row_count += is_readable;
    u->size += protobuf_c_message_get_packed_size(&row->base);
    u->request.rows[u->request.n_rows++] = row;
}

/* A node also refuses a message that grows too much when it is unpacked, as empty cells do. */
static bool upload_has_space(const struct cli_upload *u)
{
    const size_t cells = (u->request.n_rows + 1) * (u->request.n_columns + 2);
    return u->request.n_rows < UPLOAD_ROWS && u->size < UPLOAD_BYTES &&
           cells * UPLOAD_UNPACKED_CELL <
               u->size * (RPC_MESSAGE_GROWTH_MAX - 1) + RPC_MESSAGE_GROWTH_BASE * 3 / 4;
}

/* Reads the rows of the next part. Returns false if the file cannot be read. */
static bool upload_fill_part(struct cli_upload *u, size_t *rows_left)
{
    for (; *rows_left > 0 && upload_has_space(u); --*rows_left) {
        const int rc = cli_table_stream_next(&u->stream);
        u->is_at_end = rc == 0;
        u->is_unreadable = rc == ERR_STORAGE;
        if (u->is_at_end || u->is_unreadable)
            break;
        upload_add_row(u, rc > 0);
    }
    return !u->is_unreadable;
}

/* Ends an upload that will not be completed. Otherwise it would fail only after a while. */
static void upload_cancel(struct cli_upload *u)
{
    Admin__ObjectRequest request = ADMIN__OBJECT_REQUEST__INIT;
    struct cli_reply reply = {0};
    request.name = u->request.job;
    if (request.name[0])
        (void)CLI_TRY(u->command->client, JobService_Cancel, &request, &reply);
    cli_client_reply_done(&reply);
}

/* Asks before the last part, which starts the job. Only then is the number of users known. */
static int upload_confirm(const struct cli_upload *u)
{
    CLEANUP(strbuf_done) struct strbuf what = {0};

    if (u->table != &cli_upload_removals || u->request.dry_run || u->request.more)
        return CLI_EXIT_OK;
    strbuf_printf(&what, "deleting the %zu user%s in", u->row_count,
                  u->row_count == 1 ? "" : "s");
    clearerr(stdin); /* the list may have been typed there */
    return cli_command_confirm(u->command, what.data, u->file_name);
}

Admin__Job *cli_upload_submit(struct cli_upload *u, size_t rows_max)
{
    Admin__BulkRowsRequest *request = &u->request;
    int exit_code = CLI_EXIT_OK;

    upload_describe(u);
    while (upload_fill_part(u, &rows_max)) {
        request->more = !u->is_at_end && rows_max > 0;
        exit_code = upload_confirm(u);
        if (exit_code != CLI_EXIT_OK)
            break;
        Admin__Job *job = CLI_CALL_AS(Admin__Job, u->command, u->table->method, &request->base);
        arena_wipe(&u->rows_arena);
        request->n_rows = request->n_ignored_columns = u->size = 0;
        if (!job || !request->more)
            return job;
        request->job = arena_text(&u->arena, span_text(job->name));
    }
    upload_cancel(u);
    u->command->exit_code = u->is_unreadable ? CLI_EXIT_REFUSED : exit_code;
    return NULL;
}

void cli_upload_done(struct cli_upload *u)
{
    cli_table_stream_done(&u->stream);
    arena_wipe(&u->rows_arena);
    arena_done(&u->arena);
}

static int upload_run_file(struct cli_command *command, const struct cli_upload_table *table,
                           FILE *file)
{
    CLEANUP(cli_upload_done)
    struct cli_upload u = {.command = command, .file_name = command->args[0]};
    const struct table_reader *reader = &u.stream.reader;
    if (!cli_upload_open(&u, table, file, cli_command_flag(command, "encoding")))
        return cli_table_file_refuse(command, reader->error.data);
    if (table_reader_is_empty(reader))
        return cli_table_file_refuse(command, "the file is empty");
    if (table == &cli_upload_sip_credentials &&
        strcasestr(strbuf_span(&reader->ignored).ptr, "USER PKID\n"))
        return cli_table_file_refuse(command, "this is an export of Unified CM, whose digest "
                                              "credentials are encrypted");
    cli_table_file_warn(command, reader);
    Admin__Job *job = cli_upload_submit(&u, SIZE_MAX);
    if (u.is_unreadable)
        return cli_table_file_refuse(command, reader->error.data);
    return job ? cli_job_follow(command, job) : command->exit_code;
}

int cli_upload_run_with(struct cli_command *command, const struct cli_upload_table *table)
{
    const char *path = command->args[0];
    FILE *file = strcmp(path, "-") == 0 ? stdin : fopen(path, "re");
    if (!file) {
        cli_output_error(NULL, "%s: %s", path, strerror(errno));
        return CLI_EXIT_USAGE;
    }
    const int exit_code = upload_run_file(command, table, file);
    if (file != stdin)
        (void)fclose(file);
    return exit_code;
}

int cli_upload_run(struct cli_command *command)
{
    return cli_upload_run_with(command, command->verb->data);
}
