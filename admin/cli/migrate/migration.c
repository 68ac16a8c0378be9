/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/migrate/migration.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <unistd.h>

#include "base/sys/monoclock.h"
#include "base/table/pgcopy.h"
#include "base/util/cleanup.h"
#include "presenced/admin/v1/migration.rpc.h"
#include "proto/rpc/rpc_status.h"

enum {
    MIGRATION_LISTED_MAX = 1000, /* refusals, and distinct reasons; --report has all */
    MIGRATION_TERMINAL_US = 250 * 1000,
    MIGRATION_CLOCKS_US = 60 * 1000 * 1000,
    MIGRATION_LOG_US = 10 * 1000 * 1000,
};

static const char *const migration_columns[] = {"imported", "present", "skipped", "refused"};

static bool migration_is_data(const struct migration *m)
{
    return m->command->format == CLI_JSON || m->command->format == CLI_YAML;
}

static void migration_clear_progress(struct migration *m)
{
    if (m->has_progress_line)
        (void)fputs("\r\033[K", stderr);
    m->has_progress_line = false;
}

void migration_progress(struct migration *m, const char *what, uint64_t done, uint64_t total)
{
    const uint64_t now_us = monoclock_us();
    if (now_us < m->progress_us)
        return;
    const bool is_terminal = isatty(STDERR_FILENO);
    m->progress_us = now_us + (is_terminal ? MIGRATION_TERMINAL_US : MIGRATION_LOG_US);
    migration_clear_progress(m);
    if (total > 0)
        (void)fprintf(stderr, "%s: %" PRIu64 "%%", what, done * 100 / total);
    else
        (void)fprintf(stderr, "%s: %" PRIu64, what, done);
    if (!is_terminal)
        (void)fputc('\n', stderr);
    m->has_progress_line = is_terminal;
}

/* Only the first migration may take the present time for the files' date. */
static void migration_expect_first(struct migration *m)
{
    Admin__ListAbsentRequest request = ADMIN__LIST_ABSENT_REQUEST__INIT;

    request.as_of_us = m->as_of_us;
    request.page_size = 1;
    const Admin__AbsentItemList *page =
        CLI_CALL(m->command, MigrationService_ListAbsent, &request);
    if (!page) {
        m->exit_code = m->command->exit_code;
    } else if (page->has_migrated) {
        migration_fail(m, (struct migration_place){"--as-of", 0},
                       "a migration has run before, so give the time when these files were "
                       "exported; old files would otherwise undo newer changes");
        m->exit_code = CLI_EXIT_USAGE;
    }
}

/* A date in the future would make all later dumps look older. */
static void migration_read_date(struct migration *m)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    const char *given = cli_command_flag(m->command, "as-of");
    const struct migration_place at = {"--as-of", 0};

    m->as_of_us = monoclock_wall_us();
    if (!given) {
        migration_expect_first(m);
        return;
    }
    strbuf_printf(&text, "%s%s", given,
                  strlen(given) == strlen("2027-03-01") ? " 00:00:00" : "");
    if (pgcopy_time(strbuf_span(&text), &m->as_of_us) < 0 || m->as_of_us == 0)
        migration_fail(m, at, "the time is not like 2027-03-01 or 2027-03-01T18:00:00Z");
    else if (m->as_of_us > monoclock_wall_us() + MIGRATION_CLOCKS_US)
        migration_fail(m, at, "the time is in the future; without an offset it is in UTC");
}

void migration_begin(struct migration *m, struct cli_command *command)
{
    const char *path = cli_command_flag(command, "report");
    *m = (struct migration){.command = command,
                            .is_dry_run = cli_command_flag(command, "dry-run") != NULL,
                            .counts = json_object(),
                            .notes = json_object(),
                            .refusals = json_array(),
                            .progress_us =
                                monoclock_us() + (isatty(STDERR_FILENO) ? MIGRATION_TERMINAL_US
                                                                        : MIGRATION_LOG_US)};
    migration_read_date(m);
    if (!path || m->exit_code != CLI_EXIT_OK)
        return;
    const int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    m->report = fd < 0 ? NULL : fdopen(fd, "w");
    if (!m->report)
        migration_fail(m, (struct migration_place){path, 0},
                       errno == EEXIST ? "the file exists; give --report a new name"
                                       : strerror(errno));
}

static void migration_add(struct migration *m, const char *kind, const char *column, size_t n)
{
    json_t *counts = json_object_get(m->counts, kind);
    if (!counts) {
        counts = json_object();
        for (size_t i = 0; i < 4; i++)
            (void)json_object_set_new(counts, migration_columns[i], json_integer(0));
        (void)json_object_set_new(m->counts, kind, counts);
    }
    json_t *count = json_object_get(counts, column);
    (void)json_integer_set(count, json_integer_value(count) + (json_int_t)n);
}

void migration_count(struct migration *m, const char *kind, size_t imported, size_t present)
{
    migration_add(m, kind, "imported", imported);
    migration_add(m, kind, "present", present);
}

bool migration_has_read(const struct migration *m, const char *kind)
{
    const json_t *counts = json_object_get(m->counts, kind);
    json_int_t sum = 0;
    for (size_t i = 0; i < COUNT_OF(migration_columns) - 1; i++)
        sum += json_integer_value(json_object_get(counts, migration_columns[i]));
    return sum > 0;
}

/* JSON needs valid UTF-8, which a file's name or content may not be. */
static json_t *migration_string(const char *text)
{
    CLEANUP(strbuf_done) struct strbuf ascii = {0};
    json_t *string = json_string(text);
    if (string)
        return string;
    for (const char *c = text; *c; c++)
        strbuf_add_byte(&ascii, (char)(*c & 0x80 ? '?' : *c));
    return json_string(ascii.data);
}

static json_t *migration_entry(const char *result, const char *kind, struct migration_place at,
                               const char *item, const char *reason)
{
    return json_pack("{s:s,s:s,s:o,s:I,s:o,s:o}", "result", result, "kind", kind, "file",
                     migration_string(at.file), "line", (json_int_t)at.line, "item",
                     migration_string(item), "reason", migration_string(reason));
}

static const char *migration_field(const json_t *entry, const char *name)
{
    return json_string_value(json_object_get(entry, name));
}

static void migration_print(struct migration *m, const json_t *entry)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    const json_int_t line = json_integer_value(json_object_get(entry, "line"));
    const json_int_t count = json_integer_value(json_object_get(entry, "count"));
    strbuf_printf(&text, "%s: %s", migration_field(entry, "result"),
                  migration_field(entry, "file"));
    if (line > 0)
        strbuf_printf(&text, ":%lld", line);
    if (migration_field(entry, "item")[0])
        strbuf_printf(&text, ": %s", migration_field(entry, "item"));
    if (count > 1)
        strbuf_printf(&text, " and %lld more", count - 1);
    migration_clear_progress(m);
    cli_output_error(NULL, "%s: %s", text.data, migration_field(entry, "reason"));
}

static void migration_write(struct migration *m, const json_t *entry)
{
    if (m->report && json_dumpf(entry, m->report, JSON_COMPACT) == 0)
        (void)fputc('\n', m->report);
}

static void migration_note(struct migration *m, const char *result, const char *kind,
                           struct migration_place at, const char *item, const char *reason)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    strbuf_printf(&key, "%s %s %s", result, kind, reason);
    json_t *count = json_object_get(json_object_get(m->notes, key.data), "count");
    if (count)
        (void)json_integer_set(count, json_integer_value(count) + 1);
    if (count && !m->report)
        return;
    json_t *entry = migration_entry(result, kind, at, item, reason);
    migration_write(m, entry);
    if (!count && json_object_size(m->notes) < MIGRATION_LISTED_MAX) {
        (void)json_object_set_new(entry, "count", json_integer(1));
        (void)json_object_set_nocheck(m->notes, key.data, entry);
    } else if (!count) {
        migration_print(m, entry);
    }
    json_decref(entry);
}

void migration_skip(struct migration *m, const char *kind, struct migration_place at,
                    const char *item, const char *reason)
{
    migration_add(m, kind, "skipped", 1);
    migration_note(m, "skipped", kind, at, item, reason);
}

void migration_warn(struct migration *m, const char *kind, struct migration_place at,
                    const char *item, const char *text)
{
    migration_note(m, "warning", kind, at, item, text);
}

void migration_refuse(struct migration *m, const char *kind, struct migration_place at,
                      const char *item, const char *reason)
{
    json_t *entry = migration_entry("refused", kind, at, item, reason);
    migration_add(m, kind, "refused", 1);
    migration_write(m, entry);
    if (++m->refused <= MIGRATION_LISTED_MAX && migration_is_data(m))
        (void)json_array_append(m->refusals, entry);
    else if (m->refused <= MIGRATION_LISTED_MAX)
        migration_print(m, entry);
    json_decref(entry);
}

void migration_fail(struct migration *m, struct migration_place at, const char *reason)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    if (m->exit_code != CLI_EXIT_OK)
        return;
    strbuf_add_text(&text, at.file);
    if (at.line > 0)
        strbuf_printf(&text, ":%zu", at.line);
    strbuf_printf(&text, ": %s", reason);
    if (migration_is_data(m))
        cli_output_json(json_pack("{s:{s:s,s:o,s:s}}", "error", "code", "INVALID_ARGUMENT",
                                  "message", migration_string(text.data), "hint", ""),
                        m->command->format);
    migration_clear_progress(m);
    cli_output_error(NULL, "%s", text.data);
    m->exit_code = CLI_EXIT_REFUSED;
}

static void migration_print_counts(const struct migration *m)
{
    static const char *const headers[] = {"KIND", ">IMPORTED", ">PRESENT", ">SKIPPED",
                                          ">REFUSED"};
    struct cli_table *table = cli_output_table(headers, 5);
    const char *kind;
    json_t *counts;
    json_object_foreach(m->counts, kind, counts)
    {
        char numbers[4][CLI_OUTPUT_CELL];
        const char *cells[5] = {kind};
        for (size_t i = 0; i < 4; i++)
            cells[i + 1] = cli_output_number(
                numbers[i],
                (uint64_t)json_integer_value(json_object_get(counts, migration_columns[i])));
        cli_output_row(table, cells);
    }
    cli_output_print(table);
    if (m->is_dry_run)
        (void)puts("dry run: nothing was changed");
}

int migration_end(struct migration *m)
{
    json_t *notes = json_array(), *note;
    const char *key;
    migration_clear_progress(m);
    if (m->report && (ferror(m->report) | fclose(m->report)))
        migration_fail(m, (struct migration_place){cli_command_flag(m->command, "report"), 0},
                       "the report could not be written completely");
    json_object_foreach(m->notes, key, note)
    {
        (void)json_array_append(notes, note);
        if (!migration_is_data(m))
            migration_print(m, note);
    }
    if (m->refused > MIGRATION_LISTED_MAX)
        cli_output_error("--report FILE lists all", "%zu more refusals are not listed",
                         m->refused - MIGRATION_LISTED_MAX);
    if (!migration_is_data(m) && json_object_size(m->counts) > 0)
        migration_print_counts(m);
    if (migration_is_data(m) && m->exit_code == CLI_EXIT_OK) /* else the error was printed */
        cli_output_json(json_pack("{s:O,s:O,s:O,s:b}", "counts", m->counts, "refused",
                                  m->refusals, "notes", notes, "isDryRun", m->is_dry_run),
                        m->command->format);
    json_decref(notes);
    json_decref(m->notes);
    json_decref(m->counts);
    json_decref(m->refusals);
    hashmap_done(&m->planned_users);
    return m->exit_code == CLI_EXIT_OK && m->refused > 0 ? CLI_EXIT_REFUSED : m->exit_code;
}
