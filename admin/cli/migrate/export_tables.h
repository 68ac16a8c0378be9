/* SPDX-License-Identifier: Apache-2.0 */
/* The configuration tables of Unified CM's export: their columns, and how a row becomes an
 * object. The columns are those of Unified CM 14. Pure. */
#pragma once

#include "admin/cli/migrate/export_files.h"
#include "base/table/table_reader.h"
#include "proto/rpc/object/object_kind.h"
#include "proto/rpc/object/object_value.h"

enum { EXPORT_TABLES_WARNINGS_MAX = 4 };

/* A converted row. Everything lives in the arena. */
struct export_tables_row {
    void *object;
    char **fields; /* those that the row sets */
    size_t field_count;
    const char *skip_reason; /* not NULL: there is nothing to import */
    const char *warnings[EXPORT_TABLES_WARNINGS_MAX];
    size_t warning_count;
    struct object_error error;

    /* Private. */
    const struct table_reader *reader;
    struct arena *arena;
};

/* `table` is one that comes before EXPORT_FILES_USERS. */
const struct object_kind *export_tables_kind(enum export_files_table table);
const char *export_tables_title(enum export_files_table table); /* in the plural */
struct table_layout export_tables_layout(enum export_files_table table, struct arena *arena);

/* Converts the reader's current row. Returns false with `error` set. */
bool export_tables_convert(enum export_files_table table, const struct table_reader *reader,
                           struct arena *arena, struct export_tables_row *ret_row);
