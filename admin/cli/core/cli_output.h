/* SPDX-License-Identifier: Apache-2.0 */
/* Output of presencectl: tables, JSON, YAML, and one-line errors with a hint. */
#pragma once

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>

#include "base/util/strbuf.h"

enum cli_format { CLI_TABLE, CLI_WIDE, CLI_JSON, CLI_YAML };

/* Switches the "C" locale to "C.UTF-8", so that non-ASCII names print correctly. */
void cli_output_setup(void);

/* Prints json as JSON or YAML. Takes over the reference. */
void cli_output_json(json_t *json, enum cli_format format);

/* A table. Headers are printed even to a pipe; one that begins with '>' aligns its column
 * right, and NULL omits it. Control and bidirectional characters in cells are replaced. */
struct cli_table;
struct cli_table *cli_output_table(const char *const *headers, size_t count);
void cli_output_row(struct cli_table *t, const char *const *cells); /* copied */
void cli_output_print(struct cli_table *t);                         /* and frees */

/* Counts the entries of a list that is printed in another way than as a table. */
void cli_output_count(size_t entry_count);
/* Whether the process has printed lists, and none had an entry. */
bool cli_output_is_empty(void);

/* Prints one line that contains untrusted text, with its control characters replaced. */
void cli_output_line(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* "presencectl: WHAT" and "hint: …" on standard error. */
void cli_output_error(const char *hint, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* Cell formatters. Each writes into a 32-byte buffer and returns it. */
const char *cli_output_number(char *buffer, uint64_t number);
const char *cli_output_bytes(char *buffer, uint64_t size); /* "1.2 GiB" */
const char *cli_output_time(char *buffer, uint64_t us);    /* local, "2026-01-02 03:04:05" */
const char *cli_output_duration(char *buffer, uint64_t seconds); /* "3d 4h" */
enum { CLI_OUTPUT_CELL = 32 };
