/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the dump of one table of Cisco's external database, a row at a time. The file's name
 * gives the table. Without a header, the columns are in the order of Cisco's schema. */
#pragma once

#include "admin/cli/migrate/migration.h"
#include "base/table/pgcopy.h"

enum dump_table {
    DUMP_ROOMS,        /* tc_rooms */
    DUMP_MEMBERS,      /* tc_users */
    DUMP_ROOM_ARCHIVE, /* tc_msgarchive */
    DUMP_ROOM_HISTORY, /* tc_messages */
    DUMP_ARCHIVE,      /* jm */
    DUMP_UNUSED_TABLE, /* tc_timelog, aft_log */
    DUMP_NO_TABLE,
};

/* What a column means, in whichever table. */
enum dump_value {
    DUMP_UNUSED,
    DUMP_TO,   /* the room or the recipient */
    DUMP_FROM, /* the creator, member or sender */
    DUMP_NICK, /* room/nick */
    DUMP_TYPE,
    DUMP_SUBJECT,
    DUMP_CONFIG,
    DUMP_ROLE,
    DUMP_AFFILIATION,
    DUMP_REASON,
    DUMP_NUMBER,
    DUMP_TIME,
    DUMP_DIRECTION,
    DUMP_HISTORY_FLAG,
    DUMP_BODY, /* this and the next have two columns each; the longer value counts */
    DUMP_STANZA,
    DUMP_VALUES,
};

struct dump_position {
    uint64_t offset;
    uint32_t size, line;
};

struct dump_file {
    enum dump_table table;
    const char *kind; /* of its rows, for the report */
    uint64_t size;    /* bytes */
    bool is_empty;    /* it has no rows */
    /* The current row. Values are valid UTF-8, NUL-terminated, and last until the next read. */
    struct migration_place at;
    struct dump_position position;
    struct span values[DUMP_VALUES];
    bool *bad_row; /* if not NULL, a malformed row sets it and is not reported */

    /* Private. */
    struct migration *m;
    int fd;
    const char *encoding; /* of the rows that are not UTF-8, or NULL */
    struct pgcopy_format format;
    enum dump_value columns[PGCOPY_FIELDS_MAX];
    size_t column_count;
    struct strbuf buffer, decoded;
    uint64_t buffer_offset, next_offset;
    size_t next_line;
    struct dump_position first; /* of the data */
    struct pgcopy_record record;
};

enum dump_table dump_file_table(const char *path);

/* Checks the format and the columns. An error stops the migration. Call dump_file_close() in
 * any case. */
void dump_file_open(struct dump_file *f, struct migration *m, const char *path);
void dump_file_close(struct dump_file *f);

/* Reads the next row, and refuses malformed ones on the way. Returns false at the end, or if
 * the migration has stopped. */
bool dump_file_next(struct dump_file *f);

/* Makes the first row the next one. */
void dump_file_rewind(struct dump_file *f);

/* Whether the dump has a column for the value. */
bool dump_file_has(const struct dump_file *f, enum dump_value value);

/* Reads an earlier row again. Returns false after stopping the migration. */
bool dump_file_read_at(struct dump_file *f, struct dump_position position);
