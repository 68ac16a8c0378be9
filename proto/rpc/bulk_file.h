/* SPDX-License-Identifier: Apache-2.0 */
/* Reads a bulk file into the rows of BulkRowsRequest, one request's part at a time. presencectl
 * does so itself, and the console through BulkService.ReadFile. Prints nothing; any thread. */
#pragma once

#include "base/table/table_stream.h"
#include "base/util/arena.h"
#include "presenced/admin/v1/job.pb-c.h"

/* Headers that name the user and the password, besides USER ID and PASSWORD. */
#define BULK_FILE_USER                                                                         \
    "user|user name|sAMAccountName|uid|login|login name|account|jid|Benutzer|Benutzername"
#define BULK_FILE_PASSWORD "pass|pwd|passwd|user password|Passwort|Kennwort"

/* A method of BulkService with the columns of its files. */
struct bulk_file_table {
    const struct rpc_signature *method;
    const struct bulk_file_column *columns;
    size_t column_count;
    bool is_positional; /* the header is optional */
};
extern const struct bulk_file_table bulk_file_users, bulk_file_updates, bulk_file_removals,
    bulk_file_renames, bulk_file_sip_credentials, bulk_file_lines;
extern const struct bulk_file_table bulk_file_contacts; /* also non-presence contacts */

/* method: such as "InsertUsers". NULL if it takes no file. */
const struct bulk_file_table *bulk_file_table_of(const char *method);

/* Large; not for the stack of a thread. Start from zeroes, and set the first group. */
struct bulk_file {
    bool keeps_empty; /* as in BulkRowsRequest; a short line is then no error */
    bool is_literal;  /* user IDs keep a Windows domain */
    /* May change each row that was read. May be NULL. */
    void (*adjust)(const struct bulk_file *f, Admin__BulkRow *row, void *arg);
    void *arg;

    /* After bulk_file_open(). */
    const struct bulk_file_table *table;
    struct table_stream stream;
    char **columns, **ignored_columns;
    size_t n_columns, n_ignored_columns;

    /* After bulk_file_read_part(), and until the next. */
    Admin__BulkRow **rows;
    Admin__JobReportLine **warnings;
    size_t n_rows, n_warnings;
    size_t readable_count; /* of the rows of all parts */
    bool is_at_end;
    bool is_unreadable; /* stream.reader.error says why */

    /* Private. */
    struct table_column headers[TABLE_READER_COLUMNS_MAX];
    struct table_layout layout;
    struct arena arena, part_arena;
    size_t size; /* bytes of the part's rows */
};

/* Borrows the file and the encoding, which may be NULL. Returns false with stream.reader.error
 * set. */
bool bulk_file_open(struct bulk_file *f, const struct bulk_file_table *table, FILE *file,
                    const char *encoding);

/* Why an open file should not become a job, or NULL. */
const char *bulk_file_refusal(const struct bulk_file *f);

/* Reads as many rows as a request takes, but at most rows_max. Returns false if the rest of the
 * file is unreadable. */
bool bulk_file_read_part(struct bulk_file *f, size_t rows_max);

/* The cell of a row for a column of BulkRowsRequest; NULL if the file has no such column. */
char **bulk_file_cell(const struct bulk_file *f, const Admin__BulkRow *row, const char *column);
bool bulk_file_has_column(const struct bulk_file *f, const char *column);

/* Wipes the rows, which may hold passwords. */
void bulk_file_done(struct bulk_file *f);

/* The headers that match no column, in the arena. */
char **bulk_file_ignored(const struct table_reader *reader, struct arena *arena,
                         size_t *ret_count);

/* A user cell without a Windows domain ("CORP\user"). Appends a warning if it had one. */
struct span bulk_file_user(struct span cell, struct strbuf *ret_warning);
