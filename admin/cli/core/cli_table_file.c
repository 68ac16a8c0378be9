/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/core/cli_table_file.h"

#include <errno.h>
#include <stdio.h>

#include "base/util/cleanup.h"

enum { TABLE_FILE_MAX = 64 << 20 }; /* bytes; enough for a million accounts */

static bool table_file_read(const char *path, struct strbuf *out)
{
    FILE *file = strcmp(path, "-") == 0 ? stdin : fopen(path, "re");
    if (!file) {
        cli_output_error(NULL, "%s: %s", path, strerror(errno));
        return false;
    }
    size_t got;
    do {
        char *buffer = strbuf_reserve(out, 65536);
        got = fread(buffer, 1, 65536, file);
        out->size += got;
    } while (got > 0 && out->size <= TABLE_FILE_MAX);
    const char *fault = ferror(file)                 ? strerror(errno)
                        : out->size > TABLE_FILE_MAX ? "larger than 64 MiB"
                                                     : NULL;
    if (file != stdin)
        (void)fclose(file);
    if (fault)
        cli_output_error(NULL, "%s: %s", path, fault);
    return !fault;
}

int cli_table_file_refuse(const struct cli_command *command, const char *reason)
{
    if (command->format == CLI_JSON || command->format == CLI_YAML)
        cli_output_json(json_pack("{s:{s:s,s:s?,s:s}}", "error", "code", "INVALID_ARGUMENT",
                                  "message", reason, "hint", ""),
                        command->format);
    cli_output_error("nothing was imported", "%s: %s", command->args[0], reason);
    return CLI_EXIT_REFUSED;
}

void cli_table_file_warn(const struct cli_command *command, const struct table_reader *reader)
{
    const char *path = command->args[0];
    CLEANUP(strbuf_done) struct strbuf list = {0};
    CLEANUP(arena_done) struct arena arena = {0};
    size_t count = 0;
    char **ignored = bulk_file_ignored(reader, &arena, &count);
    for (size_t i = 0; i < count; i++)
        strbuf_printf(&list, "%s%s", i ? ", " : "", ignored[i]);
    if (count > 0)
        cli_output_error(NULL, "%s: ignored columns: %s", path, list.data);
}

int cli_table_file_open(const struct cli_command *command, const struct table_layout *layout,
                        struct table_reader *ret_reader)
{
    CLEANUP(strbuf_wipe) struct strbuf bytes = {0};
    *ret_reader = (struct table_reader){0};
    if (!table_file_read(command->args[0], &bytes))
        return CLI_EXIT_USAGE;
    if (table_reader_open(ret_reader, layout, strbuf_span(&bytes),
                          cli_command_flag(command, "encoding")) < 0)
        return cli_table_file_refuse(command, ret_reader->error.data);
    cli_table_file_warn(command, ret_reader);
    return 0;
}

struct span cli_table_file_user(const struct cli_command *command, size_t line,
                                struct span cell)
{
    CLEANUP(strbuf_done) struct strbuf warning = {0};
    const struct span name = bulk_file_user(cell, &warning);
    if (warning.size > 0)
        cli_output_error(NULL, "%s:%zu: warning: %s", command->args[0], line, warning.data);
    return name;
}
