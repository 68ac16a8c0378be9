/* SPDX-License-Identifier: Apache-2.0 */
/* Uploads a CSV file as a bulk job. */
#pragma once

#include "admin/cli/core/cli_command.h"
#include "admin/cli/core/cli_table_stream.h"
#include "presenced/admin/v1/job.pb-c.h"

/* A method of BulkService with the columns of its files. */
struct cli_upload_table;
extern const struct cli_upload_table cli_upload_users, cli_upload_updates, cli_upload_removals,
    cli_upload_renames, cli_upload_sip_credentials, cli_upload_lines;
extern const struct cli_upload_table cli_upload_contacts; /* also non-presence contacts */

/* Large; not for the stack of a thread. Start from zeroes, and set the first group. */
struct cli_upload {
    struct cli_command *command;
    const char *file_name;
    bool is_migration; /* existing users are skipped, and user IDs are taken literally */
    uint64_t as_of_us; /* of a migration */
    /* May change each row that was read. May be NULL. */
    void (*adjust)(const struct cli_upload *u, Admin__BulkRow *row, void *arg);
    void *arg;

    struct cli_table_stream stream;
    bool is_at_end;
    bool is_unreadable; /* stream.reader.error says why */

    /* Private. */
    const struct cli_upload_table *table;
    struct table_column headers[TABLE_READER_COLUMNS_MAX];
    struct table_layout layout;
    struct arena arena, rows_arena;
    Admin__BulkRowsRequest request;
    size_t row_count; /* readable rows so far */
    size_t size;      /* bytes in the request's rows */
};

/* Borrows the file. Returns false with stream.reader.error set. Prints nothing. */
bool cli_upload_open(struct cli_upload *u, const struct cli_upload_table *table, FILE *file,
                     const char *encoding);

/* The cell of a row for a column of BulkRowsRequest; NULL if the file has no such column. */
char **cli_upload_cell(const struct cli_upload *u, const Admin__BulkRow *row,
                       const char *column);
bool cli_upload_has_column(const struct cli_upload *u, const char *column);

/* Submits the next rows as one job. Returns NULL and sets the command's exit_code
 * after printing a failed call, or with is_unreadable set. */
Admin__Job *cli_upload_submit(struct cli_upload *u, size_t rows_max);

void cli_upload_done(struct cli_upload *u);

/* Runs a verb whose data is a table and whose first argument is a file. Returns an exit code.
 */
int cli_upload_run(struct cli_command *command);
int cli_upload_run_with(struct cli_command *command, const struct cli_upload_table *table);
