/* SPDX-License-Identifier: Apache-2.0 */
/* The tables that executeSQLQuery offers, and how they are filled from the store. They hold no
 * secret. Threads: any. */
#pragma once

#include <sqlite3.h>
#include <stdbool.h>
#include <stdint.h>

#include "proto/rpc/rpc_table.h"

struct axl_sql_loader;
struct statedb_view;

struct axl_sql_table {
    const char *name; /* NULL ends the list */
    const char *columns;
    enum rpc_role role; /* needed to read it */
    int (*load)(struct axl_sql_loader *loader);
};

/* At most 32. */
extern const struct axl_sql_table axl_sql_tables[];

struct axl_sql_source {
    const struct statedb_view *view;
    bool is_central;
    uint64_t deadline_ms; /* monoclock */
};

/* Creates all tables, empty. Both return an SQLite result code; SQLITE_INTERRUPT at the
 * deadline. */
int axl_sql_tables_create(sqlite3 *db);
int axl_sql_tables_fill(sqlite3 *db, const struct axl_sql_table *table,
                        const struct axl_sql_source *source);
