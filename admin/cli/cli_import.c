/* SPDX-License-Identifier: Apache-2.0 */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "admin/cli/cli_verbs.h"
#include "admin/cli/core/cli_table_file.h"
#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "presenced/admin/v1/admin.pb-c.h"

enum {
    ROWS_A_CALL = 500,
    BYTES_A_CALL = 256 * 1024, /* of names and passwords; a node takes calls of 1 MiB */
};

struct import_state {
    struct cli_command *command;
    const char *file;
    struct arena arena; /* of the rows of one call */
    Presenced__Admin__V1__ImportRow *rows[ROWS_A_CALL];
    size_t row_count, row_bytes;
    size_t created, refused;
    json_t *refusals;
    int exit_code;
};

static void import_refused(struct import_state *s, size_t line, const char *user,
                           const char *code, const char *reason)
{
    s->refused++;
    (void)json_array_append_new(s->refusals,
                                json_pack("{s:I,s:s,s:s,s:s}", "line", (json_int_t)line, "user",
                                          user, "code", code, "reason", reason));
    if (s->command->format == CLI_TABLE || s->command->format == CLI_WIDE)
        cli_output_error(NULL, "%s:%zu: %s%s%s", s->file, line, user, user[0] ? ": " : "",
                         reason);
}

/* Sends what has been gathered; false when the node does not take it. */
static bool import_send(struct import_state *s)
{
    if (s->row_count == 0)
        return true;
    Presenced__Admin__V1__ImportUsersRequest request =
        PRESENCED__ADMIN__V1__IMPORT_USERS_REQUEST__INIT;
    request.rows = s->rows;
    request.n_rows = s->row_count;
    CLEANUP(cli_command_release)
    Presenced__Admin__V1__ImportUsersResponse *answer = cli_command_call(
        s->command, "/presenced.admin.v1.UserService/Import", &request.base,
        &presenced__admin__v1__import_users_response__descriptor, &s->exit_code);
    if (!answer)
        return false;
    s->created += answer->created;
    for (size_t i = 0; i < answer->n_refused; i++)
        import_refused(s, answer->refused[i]->line, answer->refused[i]->user,
                       answer->refused[i]->code, answer->refused[i]->reason);
    s->row_count = s->row_bytes = 0;
    arena_reset(&s->arena);
    if (isatty(STDERR_FILENO))
        (void)fprintf(stderr, "\r%zu users", s->created);
    return true;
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
    import_refused(s, line, user, "INVALID_ARGUMENT", reason);
    return false;
}

static void import_add(struct import_state *s, const struct table_reader *table)
{
    char *user =
        arena_text(&s->arena, cli_table_file_user(s->command, table->line, table->cells[0]));
    if (!import_check_name(s, table->line, user))
        return;
    s->row_bytes += table->cells[0].size + table->cells[1].size;
    Presenced__Admin__V1__ImportRow *row = arena_zeroed(&s->arena, sizeof(*row));
    presenced__admin__v1__import_row__init(row);
    row->line = (uint32_t)table->line;
    row->user = user;
    row->password = arena_text(&s->arena, table->cells[1]);
    s->rows[s->row_count++] = row;
}

static void import_run(struct import_state *s, struct table_reader *table)
{
    int rc;
    while (s->exit_code == CLI_EXIT_OK && (rc = table_reader_next(table)) != 0) {
        if (rc < 0)
            import_refused(s, table->line, "", "INVALID_ARGUMENT", table->error.data);
        else
            import_add(s, table);
        if (s->row_count == ROWS_A_CALL || s->row_bytes >= BYTES_A_CALL)
            (void)import_send(s);
    }
    if (s->exit_code == CLI_EXIT_OK)
        (void)import_send(s);
}

const struct cli_flag cli_import_flags[] = {CLI_TABLE_FILE_ENCODING, {0}};

int cli_user_import(struct cli_command *command)
{
    static const struct table_column columns[] = {
        {"USER ID", CLI_TABLE_FILE_USER, .is_required = true},
        {"PASSWORD", CLI_TABLE_FILE_PASSWORD, .is_required = true, .is_verbatim = true},
    };
    static const struct table_layout layout = {columns, 2, 2};
    if (command->format_of_file && strcmp(command->format_of_file, "xep0227") == 0)
        return cli_xep0227_import(command);
    CLEANUP(table_reader_done) struct table_reader table;
    const int failure = cli_table_file_open(command, &layout, &table);
    if (failure)
        return failure;
    struct import_state *s = mem_zeroed(1, sizeof(*s));
    s->command = command;
    s->file = command->args[0];
    s->refusals = json_array();
    import_run(s, &table);

    if (isatty(STDERR_FILENO))
        (void)fputc('\n', stderr);
    const bool is_data = command->format == CLI_JSON || command->format == CLI_YAML;
    if (is_data && s->exit_code == CLI_EXIT_OK)
        cli_output_json(
            json_pack("{s:I,s:O}", "created", (json_int_t)s->created, "refused", s->refusals),
            command->format);
    else if (!is_data) /* else the error is the one document */
        (void)printf("%zu users created, %zu refused\n", s->created, s->refused);
    int exit_code = s->exit_code;
    if (exit_code == CLI_EXIT_OK && s->refused > 0)
        exit_code = CLI_EXIT_REFUSED;
    json_decref(s->refusals);
    arena_wipe(&s->arena);
    free(s);
    return exit_code;
}
