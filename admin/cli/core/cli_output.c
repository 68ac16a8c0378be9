/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/core/cli_output.h"

#include <inttypes.h>
#include <libsmartcols/libsmartcols.h>
#include <locale.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <yaml.h>

#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "base/util/utf8.h"
#include "base/util/utf8_control.h"

enum { COLUMNS_MAX = 24 };

struct cli_table {
    struct libscols_table *table;
    struct libscols_column *columns[COLUMNS_MAX];
    size_t count;
};

void cli_output_setup(void)
{
    const char *locale = setlocale(LC_ALL, "");
    if (!locale || strcmp(setlocale(LC_CTYPE, NULL), "C") == 0 ||
        strcmp(setlocale(LC_CTYPE, NULL), "POSIX") == 0)
        (void)setlocale(LC_CTYPE, "C.UTF-8");
}

/* A copy with '?' for each control character, bidirectional character and invalid byte, so that
 * untrusted text can neither control the terminal, nor forge or reorder a line. */
static char *output_make_safe(const char *text)
{
    char *safe = mem_zeroed(strlen(text) + 1, 1), *end = safe;
    for (struct span rest = span_text(text); rest.size > 0;) {
        uint32_t c = 0;
        const size_t size = utf8_char_size(rest, &c);
        if (size == 0 || utf8_control_is_unsafe(c) || utf8_control_is_mark(c))
            *end++ = '?';
        else
            end = mempcpy(end, rest.ptr, size);
        rest = span_from(rest, size ? size : 1);
    }
    return safe;
}

/* ---- JSON and YAML -------------------------------------------------------------------- */

static int yaml_add_text(yaml_document_t *d, const char *text, yaml_scalar_style_t style)
{
    return yaml_document_add_scalar(d, NULL, (const yaml_char_t *)text, -1, style);
}

/* Strings are always quoted, so that none is parsed as a number or boolean. */
static int yaml_add_json(yaml_document_t *d, json_t *json)
{
    const char *key;
    size_t index;
    json_t *value;
    int node;
    if (json_is_object(json)) {
        node = yaml_document_add_mapping(d, NULL, YAML_BLOCK_MAPPING_STYLE);
        json_object_foreach(json, key, value)
        {
            const int name = yaml_add_text(d, key, YAML_ANY_SCALAR_STYLE);
            (void)yaml_document_append_mapping_pair(d, node, name, yaml_add_json(d, value));
        }
    } else if (json_is_array(json)) {
        node = yaml_document_add_sequence(d, NULL, YAML_BLOCK_SEQUENCE_STYLE);
        json_array_foreach(json, index, value)
        {
            (void)yaml_document_append_sequence_item(d, node, yaml_add_json(d, value));
        }
    } else if (json_is_string(json)) {
        node = yaml_add_text(d, json_string_value(json), YAML_DOUBLE_QUOTED_SCALAR_STYLE);
    } else {
        char *text = json_dumps(json, JSON_ENCODE_ANY | JSON_REAL_PRECISION(15));
        node = yaml_add_text(d, text, YAML_PLAIN_SCALAR_STYLE);
        free(text);
    }
    return node;
}

static void yaml_print_json(json_t *json)
{
    yaml_document_t d;
    yaml_emitter_t emitter;
    if (!yaml_document_initialize(&d, NULL, NULL, NULL, 1, 1) ||
        !yaml_emitter_initialize(&emitter))
        abort(); /* out of memory */
    (void)yaml_add_json(&d, json);
    yaml_emitter_set_output_file(&emitter, stdout);
    yaml_emitter_set_unicode(&emitter, 1);
    yaml_emitter_set_width(&emitter, -1);
    (void)yaml_emitter_dump(&emitter, &d); /* deletes d */
    (void)yaml_emitter_flush(&emitter);
    yaml_emitter_delete(&emitter);
}

void cli_output_json(json_t *json, enum cli_format format)
{
    if (format == CLI_YAML) {
        yaml_print_json(json);
    } else {
        (void)json_dumpf(json, stdout, JSON_INDENT(2) | JSON_REAL_PRECISION(15));
        (void)printf("\n");
    }
    json_decref(json);
}

/* ---- Tables --------------------------------------------------------------------------- */

static bool output_has_list, output_has_entry;

void cli_output_count(size_t entry_count)
{
    output_has_list = true;
    output_has_entry = output_has_entry || entry_count > 0;
}

bool cli_output_is_empty(void)
{
    return output_has_list && !output_has_entry;
}

struct cli_table *cli_output_table(const char *const *headers, size_t count)
{
    struct cli_table *t = mem_zeroed(1, sizeof(*t));
    t->table = scols_new_table();
    if (!t->table)
        abort(); /* out of memory */
    /* Never truncate to the terminal's width: users can scroll, and scripts need whole
     * values. */
    (void)scols_table_set_termforce(t->table, SCOLS_TERMFORCE_NEVER);
    (void)scols_table_set_column_separator(t->table, "  ");
    for (size_t i = 0; i < count && i < COLUMNS_MAX; i++) {
        const bool is_right = headers[i] && headers[i][0] == '>';
        t->columns[t->count++] = headers[i]
                                     ? scols_table_new_column(t->table, headers[i] + is_right,
                                                              0, is_right ? SCOLS_FL_RIGHT : 0)
                                     : NULL;
    }
    return t;
}

void cli_output_row(struct cli_table *t, const char *const *cells)
{
    struct libscols_line *line = scols_table_new_line(t->table, NULL);
    for (size_t i = 0; line && i < t->count; i++) {
        if (!t->columns[i])
            continue;
        CLEANUP(mem_release) char *safe = output_make_safe(cells[i][0] ? cells[i] : "-");
        (void)scols_line_set_column_data(line, t->columns[i], safe);
    }
}

void cli_output_print(struct cli_table *t)
{
    cli_output_count(scols_table_get_nlines(t->table));
    (void)scols_print_table(t->table);
    scols_unref_table(t->table);
    free(t);
}

/* ---- Errors and cells ----------------------------------------------------------------- */

static void print_safe(const char *text, FILE *to)
{
    CLEANUP(mem_release) char *safe = output_make_safe(text);
    (void)fputs(safe, to); /* NOLINT(clang-analyzer-unix.Malloc): CLEANUP() frees it */
}

void cli_output_line(const char *format, ...)
{
    char *text = NULL;
    va_list args;
    va_start(args, format);
    if (vasprintf(&text, format, args) < 0)
        abort(); /* out of memory */
    va_end(args);
    print_safe(text, stdout);
    (void)putchar('\n');
    free(text);
}

void cli_output_error(const char *hint, const char *format, ...)
{
    char *text = NULL;
    va_list args;
    va_start(args, format);
    if (vasprintf(&text, format, args) < 0)
        abort(); /* out of memory */
    va_end(args);
    (void)fflush(stdout);
    (void)fputs("presencectl: ", stderr);
    print_safe(text, stderr);
    free(text);
    (void)fputc('\n', stderr);
    if (hint && hint[0]) {
        (void)fputs("hint: ", stderr);
        print_safe(hint, stderr);
        (void)fputc('\n', stderr);
    }
}

const char *cli_output_number(char *buffer, uint64_t number)
{
    (void)snprintf(buffer, CLI_OUTPUT_CELL, "%" PRIu64, number);
    return buffer;
}

const char *cli_output_bytes(char *buffer, uint64_t size)
{
    static const char *const units[] = {"B", "KiB", "MiB", "GiB", "TiB"};
    double value = (double)size;
    size_t unit = 0;
    while (value >= 1024 && unit < 4) {
        value /= 1024;
        unit++;
    }
    (void)snprintf(buffer, CLI_OUTPUT_CELL, unit ? "%.1f %s" : "%.0f %s", value, units[unit]);
    return buffer;
}

const char *cli_output_time(char *buffer, uint64_t us)
{
    const time_t seconds = (time_t)(us / 1000000);
    struct tm parts;
    buffer[0] = '\0';
    if (us && localtime_r(&seconds, &parts))
        (void)strftime(buffer, CLI_OUTPUT_CELL, "%Y-%m-%d %H:%M:%S", &parts);
    return buffer;
}

const char *cli_output_duration(char *buffer, uint64_t seconds)
{
    if (seconds >= 86400)
        (void)snprintf(buffer, CLI_OUTPUT_CELL, "%" PRIu64 "d %" PRIu64 "h", seconds / 86400,
                       seconds / 3600 % 24);
    else if (seconds >= 3600)
        (void)snprintf(buffer, CLI_OUTPUT_CELL, "%" PRIu64 "h %" PRIu64 "m", seconds / 3600,
                       seconds / 60 % 60);
    else if (seconds >= 60)
        (void)snprintf(buffer, CLI_OUTPUT_CELL, "%" PRIu64 "m %" PRIu64 "s", seconds / 60,
                       seconds % 60);
    else
        (void)snprintf(buffer, CLI_OUTPUT_CELL, "%" PRIu64 "s", seconds);
    return buffer;
}
