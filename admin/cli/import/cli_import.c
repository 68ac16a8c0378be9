/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/import/cli_import.h"

#include <dirent.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "admin/cli/core/cli_table_file.h"
#include "admin/cli/import/cli_import_xml.h"
#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "proto/rpc/rpc_message.h"

enum {
    ROWS_A_CALL = 500,
    BYTES_A_CALL = 256 * 1024, /* of names and passwords; a request is limited to 1 MiB */
};

struct import_state {
    struct cli_import_report *report;
    struct cli_command command; /* with the current file as its argument */
    struct arena arena;         /* holds the rows of one call */
    Admin__ImportRow *rows[ROWS_A_CALL];
    size_t row_count, row_bytes;
};

static void import_count_existing(struct cli_import_report *r, size_t line, const char *user,
                                  const char *reason)
{
    if (r->is_merge)
        r->existing++;
    else
        cli_import_report_refuse(r, line, user, "ALREADY_EXISTS", reason);
}

static void import_send(struct import_state *s, bool has_more)
{
    struct cli_import_report *r = s->report;
    if (s->row_count == 0 || r->exit_code != CLI_EXIT_OK)
        return;
    Admin__ImportUsersResponse *answer =
        cli_import_report_create(r, s->rows, s->row_count, has_more);
    if (!answer)
        return;
    r->created += answer->created;
    for (size_t i = 0; i < answer->n_refused; i++) {
        const Admin__ImportRefusal *row = answer->refused[i];
        if (strcmp(row->code, "ALREADY_EXISTS") == 0)
            import_count_existing(r, row->line, row->user, row->reason);
        else
            cli_import_report_refuse(r, row->line, row->user, row->code, row->reason);
    }
    for (size_t i = 0; i < answer->n_accepted; i++) {
        const Admin__ImportRow *row = answer->accepted[i];
        if (!cli_import_report_is_repeated(r, row->user))
            continue;
        r->created--;
        import_count_existing(r, row->line, row->user, "the user appears twice in the list");
    }
    s->row_count = s->row_bytes = 0;
    arena_reset(&s->arena);
    if (isatty(STDERR_FILENO))
        (void)fprintf(stderr, "\r%zu users", r->created);
}

/* Refuses a name with a character that the local part of an address cannot hold. */
static bool import_check_name(struct import_state *s, size_t line, const char *user)
{
    const char *found = strpbrk(user, " \"&'/:<>");
    char reason[128];
    if (!found)
        return true;
    const char quote = *found == '"' ? '\'' : '"';
    (void)snprintf(reason, sizeof(reason),
                   "an IM address cannot contain %c%c%c; write it as \\%02x (XEP-0106)", quote,
                   *found, quote, (unsigned)*found);
    cli_import_report_refuse(s->report, line, user, "INVALID_ARGUMENT", reason);
    return false;
}

static void import_add(struct import_state *s, const struct table_reader *table)
{
    char *user =
        arena_text(&s->arena, cli_table_file_user(&s->command, table->line, table->cells[0]));
    if (!import_check_name(s, table->line, user))
        return;
    s->row_bytes += table->cells[0].size + table->cells[1].size;
    Admin__ImportRow *row = RPC_MESSAGE_NEW(&s->arena, admin__import_row);
    row->line = (uint32_t)table->line;
    row->user = user;
    row->password = arena_text(&s->arena, table->cells[1]);
    s->rows[s->row_count++] = row;
}

static void import_table(struct cli_import_report *r, const char *file)
{
    static const struct table_column columns[] = {
        {"USER ID", BULK_FILE_USER, .is_required = true},
        {"PASSWORD", BULK_FILE_PASSWORD, .is_required = true, .is_verbatim = true},
    };
    static const struct table_layout layout = {columns, 2, 2, false, false};
    CLEANUP(mem_release) struct import_state *s = mem_zeroed(1, sizeof(*s));
    CLEANUP(table_reader_done) struct table_reader table;
    s->report = r;
    s->command = *r->command;
    s->command.args[0] = r->file = file;
    r->exit_code = cli_table_file_open(&s->command, &layout, &table);
    const size_t before = r->created + r->existing + r->refused;
    for (int rc; r->exit_code == CLI_EXIT_OK && (rc = table_reader_next(&table)) != 0;) {
        if (s->row_count == ROWS_A_CALL || s->row_bytes >= BYTES_A_CALL)
            import_send(s, true);
        if (r->exit_code != CLI_EXIT_OK)
            break;
        if (rc < 0)
            cli_import_report_refuse(r, table.line, "", "INVALID_ARGUMENT", table.error.data);
        else
            import_add(s, &table);
    }
    import_send(s, false);
    if (r->exit_code == CLI_EXIT_OK && before == r->created + r->existing + r->refused)
        cli_output_error(NULL, "%s: warning: the file has no users", file);
    if (isatty(STDERR_FILENO))
        (void)fputc('\n', stderr);
    arena_wipe(&s->arena);
}

/* ---- Files and folders ------------------------------------------------------------------ */

struct import_files {
    struct arena arena;
    char **paths;
    size_t count;
};

static bool import_has_suffix(const char *path, const char *suffix)
{
    const char *dot = strrchr(path, '.');
    return dot && strcasecmp(dot, suffix) == 0;
}

static void import_add_path(struct import_files *files, const char *path)
{
    files->paths = (char **)mem_resized((void *)files->paths, files->count + 1, sizeof(char *));
    files->paths[files->count++] = arena_text(&files->arena, span_text(path));
}

/* Adds a file, or a folder's files with this suffix. Returns false if that adds nothing. */
static bool import_find(struct import_files *files, const char *path, const char *suffix)
{
    struct dirent **entries = NULL;
    const size_t before = files->count;
    const int count = scandir(path, &entries, NULL, alphasort);
    if (count < 0)
        import_add_path(files, path);
    for (int i = 0; i < count; i++) {
        CLEANUP(strbuf_done) struct strbuf file = {0};
        strbuf_printf(&file, "%s/%s", path, entries[i]->d_name);
        if (entries[i]->d_name[0] != '.' && import_has_suffix(file.data, suffix))
            import_add_path(files, file.data);
        free(entries[i]);
    }
    free((void *)entries);
    return files->count > before;
}

/* Without --format, the name of the first file decides. */
static bool import_is_xml(const struct cli_command *command)
{
    struct import_files first = {0};
    if (command->format_of_file)
        return strcmp(command->format_of_file, "xep0227") == 0;
    const bool is_xml = import_find(&first, command->args[0], ".xml") &&
                        import_has_suffix(first.paths[0], ".xml");
    free((void *)first.paths);
    arena_done(&first.arena);
    return is_xml;
}

const struct cli_flag cli_import_flags[] = {
    {"dry-run", NULL, "Check the files and report the result; change nothing.", NULL},
    {"merge", NULL, "Accept existing users, and add only the data that they lack.", NULL},
    {"with-deleted", NULL, "As --merge, and also add what was deleted here or has expired.",
     NULL},
    CLI_TABLE_FILE_ENCODING,
    {0}};

int cli_user_import(struct cli_command *command)
{
    struct cli_import_report r;
    struct import_files files = {0};
    const bool is_xml = import_is_xml(command);
    cli_import_report_begin(&r, command);
    for (size_t i = 0; i < command->arg_count && r.exit_code == CLI_EXIT_OK; i++) {
        r.file = command->args[i];
        if (!import_find(&files, r.file, is_xml ? ".xml" : ".csv"))
            cli_import_report_fail(&r, 0,
                                   is_xml ? "the folder has no .xml files"
                                          : "the folder has no .csv or .xml files");
    }
    if (is_xml)
        cli_import_xml_run(&r, files.paths, files.count);
    for (size_t i = 0; !is_xml && i < files.count && r.exit_code == CLI_EXIT_OK; i++)
        import_table(&r, files.paths[i]);
    free((void *)files.paths);
    arena_done(&files.arena);
    return cli_import_report_end(&r, is_xml);
}
