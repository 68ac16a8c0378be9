/* SPDX-License-Identifier: Apache-2.0 */
/* The tables that a feed writes, as in Cisco's Database Setup Guide for the IM and Presence
 * Service, and their rows in the text format of COPY. Any bytes make a row that PostgreSQL
 * accepts. Pure. */
#pragma once

#include "base/util/arena.h"
#include "base/util/strbuf.h"

enum pgfeed_table_id {
    PGFEED_TABLE_JM,
    PGFEED_TABLE_ROOM_MESSAGES,
    PGFEED_TABLE_FILES,
    PGFEED_TABLE_ROOMS,
    PGFEED_TABLE_COUNT,
};

enum pgfeed_table_type {
    PGFEED_TABLE_TEXT,
    PGFEED_TABLE_INT,
    PGFEED_TABLE_BIGINT,
    PGFEED_TABLE_TIME, /* written in UTC */
};

enum { PGFEED_TABLE_STRING_MAX = 4000 }; /* the width of body_string and message_string */

/* NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): only in small constant tables */
struct pgfeed_table_column {
    const char *name;
    enum pgfeed_table_type type;
    unsigned width; /* of a text; 0: unlimited */
    bool is_nullable;
    const char *other_name; /* Cisco's guides differ */
    bool is_optional;       /* the last of its table; older tables lack it */
};

/* What differs between databases. Zeroed is that of the tables that a feed creates. */
struct pgfeed_table_layout {
    bool counts_bytes; /* widths are in bytes, as with the encoding SQL_ASCII */
    bool has_other_name[PGFEED_TABLE_COUNT];
    bool lacks_optional[PGFEED_TABLE_COUNT];
};

struct pgfeed_table {
    const char *name;
    const struct pgfeed_table_column *columns;
    size_t column_count;
    const char *index; /* the statement that indexes a new table */
};

extern const struct pgfeed_table pgfeed_table_all[PGFEED_TABLE_COUNT];

struct pgfeed_table_value {
    struct span text; /* a result of pgfeed_table_text(), or ASCII */
    uint64_t number;  /* a time is in microseconds */
};

/* The bytes as PostgreSQL can store them: NUL and invalid UTF-8 become the text \xNN. The
 * result is `bytes` itself or in the arena. */
struct span pgfeed_table_text(struct span bytes, struct arena *arena);

/* The characters of valid text. */
size_t pgfeed_table_length(struct span text);

/* Adds a row, with a value for each column. A text that is too long is cut, and ends in "...".
 */
void pgfeed_table_row(enum pgfeed_table_id id, const struct pgfeed_table_value *values,
                      const struct pgfeed_table_layout *layout, struct strbuf *out);

void pgfeed_table_create_statement(enum pgfeed_table_id id, struct strbuf *out);
void pgfeed_table_copy_statement(enum pgfeed_table_id id,
                                 const struct pgfeed_table_layout *layout, struct strbuf *out);

/* The type as in SQL. */
void pgfeed_table_type_name(const struct pgfeed_table_column *column, struct strbuf *out);
