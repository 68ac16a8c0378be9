/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/rpc/bulk_file.h"

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "presenced/admin/v1/job.rpc.h"
#include "proto/rpc/object/object_value.h"
#include "proto/rpc/rpc_message.h"

enum {
    BULK_FILE_ROWS = 500,        /* per call */
    BULK_FILE_IGNORED_MAX = 512, /* columns that a job lists */
    BULK_FILE_BYTES = 200 * 1024,
    BULK_FILE_UNPACKED_CELL = 100, /* maximum bytes that unpacking adds to a cell's text */
};

/* A column of a file, and its name in BulkRowsRequest. */
struct bulk_file_column {
    const char *field;
    struct table_column header;
};

static const struct bulk_file_column bulk_file_user_columns[] = {
    {"name", {"USER ID", BULK_FILE_USER, .is_required = true}},
    {"password", {"PASSWORD", BULK_FILE_PASSWORD, .is_verbatim = true}},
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

static const struct bulk_file_column bulk_file_credential_columns[] = {
    {"name", {"USER ID", BULK_FILE_USER, .is_required = true}},
    {"sip_password",
     {"DIGEST CREDENTIALS", "sip password", .is_required = true, .is_verbatim = true}},
};

/* The aliases with "contact" are those of Cisco's file for renaming contacts. */
static const struct bulk_file_column bulk_file_rename_columns[] = {
    {"name",
     {"USER ID", BULK_FILE_USER "|contact id|old address|im address", .is_required = true}},
    {"address", {"NEW IM ADDRESS", "new address|new jid|new contact id", .is_required = true}},
    {"new_name", {.name = "NEW USER ID"}},
};

static const struct bulk_file_column bulk_file_line_columns[] = {
    {"name", {"DIRECTORY NUMBER", "line|extension|pattern", .is_required = true}},
    {"users", {"USER ID", .aliases = "user|users"}},
    {"devices", {"DEVICE NAME", .aliases = "device|devices|mac address"}},
    {"gateway", {"PRESENCE GATEWAY", .aliases = "gateway"}},
    {"description", {.name = "DESCRIPTION"}},
};

static const struct bulk_file_column bulk_file_contact_columns[] = {
    {"user_id", {"User ID", "user|user jid", .is_required = true}},
    {"user_domain", {.name = "User Domain"}},
    {"contact_id", {"Contact ID", .aliases = "contact|contact jid"}},
    {"contact_domain", {.name = "Contact Domain"}},
    {"nickname", {.name = "Nickname"}},
    {"group_name", {"Group Name", .aliases = "group"}},
    {"state", {.name = "State"}},
};

static const struct bulk_file_column bulk_file_vcard_columns[] = {
    {"user_id", {"User JID", "user|user id", .is_required = true}},
    {"contact_id", {"Contact JID", "contact|contact id", .is_required = true}},
    {"group_name", {"Group Name", .aliases = "group"}},
    {NULL, {.name = "Content Type"}},
    {NULL, {.name = "Version"}},
    {"info", {"Info", .is_required = true}},
};

#define BULK_FILE_TABLE(method, columns, is_positional)                                        \
    {RPC_SIGNATURE(method), (columns), COUNT_OF(columns), (is_positional)}

const struct bulk_file_table bulk_file_users =
    BULK_FILE_TABLE(BulkService_InsertUsers, bulk_file_user_columns, false);
const struct bulk_file_table bulk_file_updates =
    BULK_FILE_TABLE(BulkService_UpdateListedUsers, bulk_file_user_columns, false);
const struct bulk_file_table bulk_file_removals = {RPC_SIGNATURE(BulkService_DeleteUsers),
                                                   bulk_file_user_columns, 1, true};
const struct bulk_file_table bulk_file_renames =
    BULK_FILE_TABLE(BulkService_RenameUsers, bulk_file_rename_columns, true);
const struct bulk_file_table bulk_file_sip_credentials =
    BULK_FILE_TABLE(BulkService_SetSipCredentials, bulk_file_credential_columns, false);
const struct bulk_file_table bulk_file_lines =
    BULK_FILE_TABLE(BulkService_ImportLines, bulk_file_line_columns, false);
const struct bulk_file_table bulk_file_contacts =
    BULK_FILE_TABLE(BulkService_ImportContacts, bulk_file_contact_columns, true);
static const struct bulk_file_table bulk_file_vcards =
    BULK_FILE_TABLE(BulkService_ImportContacts, bulk_file_vcard_columns, true);

static bool bulk_file_is_sent(const struct bulk_file *f, size_t column)
{
    return f->stream.reader.has_column[column] && f->table->columns[column].field;
}

static bool bulk_file_open_as(struct bulk_file *f, const struct bulk_file_table *table,
                              FILE *file, const char *encoding)
{
    f->table = table;
    for (size_t i = 0; i < table->column_count; i++)
        f->headers[i] = table->columns[i].header;
    f->layout = (struct table_layout){
        .columns = f->headers,
        .column_count = table->column_count,
        .positional_count = table->is_positional ? table->column_count : 0,
        .has_vcards = table == &bulk_file_vcards,
        .needs_every_cell = table == &bulk_file_updates && !f->keeps_empty};
    return table_stream_open(&f->stream, file, &f->layout, encoding);
}

/* Whether the file is one of non-presence contacts, by its header or its first rows. */
static bool bulk_file_has_vcards(struct bulk_file *f, FILE *file, const char *encoding)
{
    struct table_reader *reader = &f->stream.reader;
    const size_t info = bulk_file_vcards.column_count - 1;
    if (!bulk_file_open_as(f, &bulk_file_vcards, file, encoding))
        return false;
    int rc = 1;
    for (size_t i = 0; !reader->header_line && i < 10 && rc != 0; i++) {
        rc = table_reader_next(reader);
        if (rc > 0 && span_has_prefix(reader->cells[info], SPAN("BEGIN:VCARD")))
            return true;
    }
    return reader->header_line > 0;
}

bool bulk_file_open(struct bulk_file *f, const struct bulk_file_table *table, FILE *file,
                    const char *encoding)
{
    if (table == &bulk_file_contacts && bulk_file_has_vcards(f, file, encoding))
        table = &bulk_file_vcards;
    if (!bulk_file_open_as(f, table, file, encoding))
        return false;
    f->rows = arena_zeroed(&f->arena, BULK_FILE_ROWS * sizeof(void *));
    f->columns = arena_zeroed(&f->arena, table->column_count * sizeof(char *));
    f->warnings = arena_zeroed(&f->arena, BULK_FILE_ROWS * sizeof(void *));
    f->ignored_columns = bulk_file_ignored(&f->stream.reader, &f->arena, &f->n_ignored_columns);
    f->n_ignored_columns = MIN(f->n_ignored_columns, (size_t)BULK_FILE_IGNORED_MAX);
    for (size_t i = 0; i < table->column_count; i++)
        if (bulk_file_is_sent(f, i))
            f->columns[f->n_columns++] = UNCONST(table->columns[i].field);
    return true;
}

static size_t bulk_file_position(const struct bulk_file *f, const char *column)
{
    size_t i = 0;
    while (i < f->n_columns && strcmp(f->columns[i], column) != 0)
        i++;
    return i;
}

bool bulk_file_has_column(const struct bulk_file *f, const char *column)
{
    return bulk_file_position(f, column) < f->n_columns;
}

char **bulk_file_cell(const struct bulk_file *f, const Admin__BulkRow *row, const char *column)
{
    const size_t position = bulk_file_position(f, column);
    return position < row->n_cells ? &row->cells[position] : NULL;
}

const char *bulk_file_refusal(const struct bulk_file *f)
{
    const struct table_reader *reader = &f->stream.reader;

    if (table_reader_is_empty(reader))
        return "the file is empty";
    if (f->table == &bulk_file_sip_credentials &&
        strcasestr(strbuf_span(&reader->ignored).ptr, "USER PKID\n"))
        return "this is an export of Unified CM, whose digest credentials are encrypted";
    return NULL;
}

char **bulk_file_ignored(const struct table_reader *reader, struct arena *arena,
                         size_t *ret_count)
{
    char **names = arena_zeroed(arena, CSV_FIELDS_MAX * sizeof(char *));
    *ret_count = 0;
    for (struct span rest = strbuf_span(&reader->ignored); rest.size > 0;) {
        const size_t end = span_index(rest, '\n');
        names[(*ret_count)++] = arena_text(arena, span_first(rest, end));
        rest = span_from(rest, end + 1);
    }
    return names;
}

struct span bulk_file_user(struct span cell, struct strbuf *ret_warning)
{
    static const char *const escapes[] = {"20", "22", "26", "27", "2f",
                                          "3a", "3c", "3e", "40", "5c"};
    const size_t backslash = span_index(cell, '\\');
    const struct span name = span_from(cell, backslash + 1);
    if (backslash == 0 || name.size == 0)
        return cell;
    for (size_t i = 0; i < COUNT_OF(escapes); i++)
        if (span_has_prefix(name, span_text(escapes[i]))) /* XEP-0106 */
            return cell;
    strbuf_printf(ret_warning, "%.*s is read as %.*s, without its Windows domain",
                  SPAN_ARG(cell), SPAN_ARG(name));
    return name;
}

static void bulk_file_drop_windows_domain(struct bulk_file *f)
{
    struct table_reader *reader = &f->stream.reader;
    CLEANUP(strbuf_done) struct strbuf text = {0};

    reader->cells[0] = bulk_file_user(reader->cells[0], &text);
    if (text.size == 0)
        return;
    Admin__JobReportLine *warning = RPC_MESSAGE_NEW(&f->part_arena, admin__job_report_line);
    warning->line = (uint32_t)reader->line;
    warning->kind = UNCONST("warning");
    warning->message = arena_text(&f->part_arena, strbuf_span(&text));
    f->warnings[f->n_warnings++] = warning;
}

static void bulk_file_add_row(struct bulk_file *f, bool is_readable)
{
    const struct table_reader *reader = &f->stream.reader;
    struct arena *arena = &f->part_arena;
    Admin__BulkRow *row = RPC_MESSAGE_NEW(arena, admin__bulk_row);
    row->line = (uint32_t)reader->line;
    row->error = arena_text(arena, strbuf_span(&reader->error));
    row->cells = arena_zeroed(arena, f->table->column_count * sizeof(char *));
    if (is_readable && !f->is_literal)
        bulk_file_drop_windows_domain(f);
    for (size_t i = 0; is_readable && i < f->table->column_count; i++)
        if (bulk_file_is_sent(f, i))
            row->cells[row->n_cells++] = arena_text(arena, reader->cells[i]);
    if (is_readable && f->adjust)
        f->adjust(f, row, f->arg);
    f->readable_count += is_readable;
    f->size += protobuf_c_message_get_packed_size(&row->base);
    f->rows[f->n_rows++] = row;
}

/* A node also refuses a message that grows too much when it is unpacked, as empty cells do. */
static bool bulk_file_has_space(const struct bulk_file *f)
{
    const size_t cells = (f->n_rows + 1) * (f->n_columns + 2);
    return f->n_rows < BULK_FILE_ROWS && f->size < BULK_FILE_BYTES &&
           cells * BULK_FILE_UNPACKED_CELL <
               (f->size * (RPC_MESSAGE_GROWTH_MAX - 1)) + (RPC_MESSAGE_GROWTH_BASE * 3 / 4);
}

bool bulk_file_read_part(struct bulk_file *f, size_t rows_max)
{
    arena_wipe(&f->part_arena);
    f->n_rows = f->n_warnings = f->size = 0;
    while (f->n_rows < rows_max && bulk_file_has_space(f)) {
        const int rc = table_stream_next(&f->stream);
        f->is_at_end = rc == 0;
        f->is_unreadable = rc == ERR_STORAGE;
        if (f->is_at_end || f->is_unreadable)
            break;
        bulk_file_add_row(f, rc > 0);
    }
    return !f->is_unreadable;
}

const struct bulk_file_table *bulk_file_table_of(const char *method)
{
    static const struct bulk_file_table *const tables[] = {
        &bulk_file_users,           &bulk_file_updates, &bulk_file_removals, &bulk_file_renames,
        &bulk_file_sip_credentials, &bulk_file_lines,   &bulk_file_contacts};

    for (size_t i = 0; i < COUNT_OF(tables); i++)
        if (strcmp(strrchr(tables[i]->method->path, '/') + 1, method) == 0)
            return tables[i];
    return NULL;
}

void bulk_file_done(struct bulk_file *f)
{
    table_stream_done(&f->stream);
    arena_wipe(&f->part_arena);
    arena_done(&f->arena);
}
