/* SPDX-License-Identifier: Apache-2.0 */
/* Reads a table from a text file as administrators and spreadsheets save it.
 *
 * The separator (comma, semicolon, tab or bar) and the header are
 * determined before the first row is returned. Columns are matched by name,
 * ignoring case, blanks and punctuation. Title lines above the header, empty rows, empty
 * trailing cells and repeated headers are skipped. No I/O; any thread. */
#pragma once

#include "base/util/csv.h"

enum {
    TABLE_READER_COLUMNS_MAX = 48, /* of a layout */
    TABLE_READER_CELL_MAX = 8192,  /* bytes */
};

struct table_column {
    const char *name;    /* as shown in messages */
    const char *aliases; /* other accepted headers, separated by '|'; may be NULL */
    bool is_required;    /* the column must exist and its cells must not be empty */
    bool is_verbatim;    /* a password: spreadsheet notation is not interpreted */
};

struct table_layout {
    const struct table_column *columns;
    size_t column_count;
    size_t
        positional_count;  /* leading columns of a file without a header; 0: header required */
    bool has_vcards;       /* see struct csv_reader */
    bool needs_every_cell; /* a short line is an error, because an empty cell has a meaning */
};

struct table_reader {
    /* After table_reader_open(). */
    bool has_column[TABLE_READER_COLUMNS_MAX];
    struct strbuf ignored; /* headers that match no column, each followed by '\n' */
    size_t header_line;    /* 0: no header */
    /* After table_reader_next(). */
    size_t line;
    struct span cells[TABLE_READER_COLUMNS_MAX]; /* by column; valid UTF-8 without NUL */
    struct strbuf error;

    /* Private. */
    const struct table_layout *layout;
    struct strbuf text;
    struct csv_reader csv;
    const char *encoding; /* NULL: none is declared */
    size_t field_count;
    int column_of[CSV_FIELDS_MAX]; /* -1: ignored */
};

/* encoding: an iconv name, or NULL (charset.h). Returns 0, or ERR_INVALID with `error` set.
 * Call table_reader_done() in both cases. The layout and the encoding are borrowed, the bytes
 * are not. */
int table_reader_open(struct table_reader *t, const struct table_layout *layout,
                      struct span bytes, const char *encoding);

/* Returns 1 with `line` and `cells` set (borrowed until the next call); 0 at the end; or
 * ERR_INVALID with `line` and `error` set, after which reading continues. */
int table_reader_next(struct table_reader *t);

/* Whether the file has nothing but blanks. */
bool table_reader_is_empty(const struct table_reader *t);

/* For a file that is read in pieces, each of which ends with a line. Its encoding must be a
 * superset of ASCII. Before each table_reader_next(), append pieces while more are wanted.
 * Returns 0, or ERR_INVALID with `error` set, which ends the table. */
bool table_reader_wants_more(const struct table_reader *t);
int table_reader_append(struct table_reader *t, struct span bytes);

/* Wipes the text, which may hold passwords. */
void table_reader_done(struct table_reader *t);
