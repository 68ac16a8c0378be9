/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/import/cli_import_report.h"

#include <stdio.h>

#include "base/util/cleanup.h"
#include "presenced/admin/v1/admin.rpc.h"
#include "proto/auth/address.h"

enum { REPORT_WARNINGS_MAX = 1000 }; /* distinct texts; further ones are printed at once */

static bool report_is_data(const struct cli_import_report *r)
{
    return r->command->format == CLI_JSON || r->command->format == CLI_YAML;
}

Admin__ImportUsersResponse *cli_import_report_create(struct cli_import_report *r,
                                                     Admin__ImportRow **rows, size_t count,
                                                     bool has_more)
{
    Admin__ImportUsersRequest request = ADMIN__IMPORT_USERS_REQUEST__INIT;
    request.rows = rows;
    request.n_rows = count;
    request.more = has_more;
    request.is_dry_run = r->is_dry_run;
    Admin__ImportUsersResponse *answer = CLI_CALL(r->command, UserService_Import, &request);
    if (!answer)
        r->exit_code = r->command->exit_code;
    return answer;
}

void cli_import_report_begin(struct cli_import_report *r, struct cli_command *command)
{
    *r = (struct cli_import_report){.command = command,
                                    .is_dry_run = cli_command_flag(command, "dry-run") != NULL,
                                    .is_merge = cli_command_flag(command, "merge") ||
                                                cli_command_flag(command, "with-deleted"),
                                    .refusals = json_array(),
                                    .warnings = json_object()};
}

bool cli_import_report_is_repeated(struct cli_import_report *r, const char *user)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct address address;
    return r->is_dry_run && address_parse_in(span_text(user), &arena, &address) == 0 &&
           hashmap_set(&r->planned, address_bare(&address), r);
}

void cli_import_report_refuse(struct cli_import_report *r, size_t line, const char *user,
                              const char *code, const char *reason)
{
    r->refused++;
    r->has_conflicts |= strcmp(code, "ALREADY_EXISTS") == 0 && !r->is_merge;
    if (report_is_data(r))
        (void)json_array_append_new(r->refusals,
                                    json_pack("{s:o?,s:I,s:s,s:s,s:s}", "file",
                                              json_string(r->file), "line", (json_int_t)line,
                                              "user", user, "code", code, "reason", reason));
    else
        cli_output_error(NULL, "%s:%zu: %s%s%s", r->file, line, user, user[0] ? ": " : "",
                         reason);
}

void cli_import_report_warn(struct cli_import_report *r, const char *user, const char *text)
{
    json_t *count = json_object_get(json_object_get(r->warnings, text), "count");
    if (count)
        (void)json_integer_set(count, json_integer_value(count) + 1);
    else if (json_object_size(r->warnings) < REPORT_WARNINGS_MAX)
        (void)json_object_set_new(
            r->warnings, text,
            json_pack("{s:s,s:i,s:s}", "warning", text, "count", 1, "example", user));
    else
        cli_output_error(NULL, "warning: %s: %s", user, text);
}

void cli_import_report_fail(struct cli_import_report *r, size_t line, const char *reason)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    strbuf_add_text(&text, r->file);
    if (line > 0)
        strbuf_printf(&text, ":%zu", line);
    strbuf_printf(&text, ": %s", reason);
    if (report_is_data(r))
        cli_output_json(json_pack("{s:{s:s,s:o?,s:s}}", "error", "code", "INVALID_ARGUMENT",
                                  "message", json_string(text.data), "hint", ""),
                        r->command->format);
    cli_output_error(r->created + r->items == 0 ? "nothing was imported" : NULL, "%s",
                     text.data);
    r->exit_code = CLI_EXIT_REFUSED;
}

static void report_print_data(const struct cli_import_report *r)
{
    json_t *warnings = json_array(), *warning;
    const char *text;
    json_object_foreach(r->warnings, text, warning)
    {
        (void)json_array_append(warnings, warning);
    }
    cli_output_json(json_pack("{s:I,s:O,s:I,s:I,s:I,s:I,s:o,s:b}", "created",
                              (json_int_t)r->created, "refused", r->refusals, "existing",
                              (json_int_t)r->existing, "items", (json_int_t)r->items, "skipped",
                              (json_int_t)r->skipped, "deleted", (json_int_t)r->deleted,
                              "warnings", warnings, "isDryRun", r->is_dry_run),
                    r->command->format);
}

static void report_print_text(const struct cli_import_report *r, bool has_items)
{
    json_t *warning;
    const char *text;
    json_object_foreach(r->warnings, text, warning)
    {
        const json_int_t others = json_integer_value(json_object_get(warning, "count")) - 1;
        const char *user = json_string_value(json_object_get(warning, "example"));
        if (others > 0)
            cli_output_error(NULL, "warning: %s and %lld more: %s", user, others, text);
        else
            cli_output_error(NULL, "warning: %s: %s", user, text);
    }
    if (r->has_conflicts)
        (void)fputs("hint: --merge accepts existing users and adds what they lack\n", stderr);
    if (r->exit_code != CLI_EXIT_OK && r->created + r->items + r->refused == 0)
        return;
    (void)printf("%s%zu users created, ", r->is_dry_run ? "dry run: " : "", r->created);
    if (r->is_merge)
        (void)printf("%zu users existed, ", r->existing);
    if (has_items)
        (void)printf("%zu items imported, ", r->items);
    if (has_items && r->is_merge)
        (void)printf("%zu already present, ", r->skipped);
    if (r->deleted > 0)
        (void)printf("%zu deleted here, ", r->deleted);
    (void)printf("%zu refused\n", r->refused);
}

int cli_import_report_end(struct cli_import_report *r, bool has_items)
{
    if (!report_is_data(r))
        report_print_text(r, has_items);
    else if (r->exit_code == CLI_EXIT_OK) /* otherwise the error is the only document */
        report_print_data(r);
    hashmap_done(&r->planned);
    json_decref(r->refusals);
    json_decref(r->warnings);
    return r->exit_code == CLI_EXIT_OK && r->refused > 0 ? CLI_EXIT_REFUSED : r->exit_code;
}
