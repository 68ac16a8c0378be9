/* SPDX-License-Identifier: Apache-2.0 */
/* The tables that executeSQLQuery offers, and how they are filled from the store. They hold no
 * secret. Threads: any. */
#pragma once

#include <sqlite3.h>
#include <stdint.h>

#include "base/util/arena.h"
#include "proto/rpc/rpc_table.h"

struct axl_sql_loader;
struct statedb_view;

/* A column by which the directory index finds the users whose rows are wanted. */
struct axl_sql_key {
    const char *column; /* NULL ends the list */
    uint32_t fields;    /* enum directory_terms_field */
};

struct axl_sql_table {
    const char *name;    /* NULL ends the list */
    const char *columns; /* their definitions, separated by ", " */
    enum rpc_role role;  /* needed to read it */
    int (*load)(struct axl_sql_loader *loader);
    const struct axl_sql_key *keys; /* NULL: always copied */
};

/* At most 32. */
extern const struct axl_sql_table axl_sql_tables[];

/* The definition of the nth column, "status INT"; empty after the last. */
struct span axl_sql_tables_column(const struct axl_sql_table *table, int n);

/* For struct informix_schema. */
bool axl_sql_tables_has_column(struct span table, struct span column);
bool axl_sql_tables_is_flag(struct span column);

struct axl_sql_source {
    const struct statedb_view *view;
    bool is_central;
    uint64_t deadline_ms; /* monoclock */
    uint32_t copied;      /* a bit for each table that is a copy (axl_sql_lookup.h) */
    uint64_t lookups;
};

/* The values of all rows, one row after the other. */
struct axl_sql_rows {
    const char **values; /* on the heap */
    size_t count, capacity, max;
    size_t width;
    struct arena arena;
};

/* Both return an SQLite result code; SQLITE_INTERRUPT at the deadline. The first adds the rows
 * of some users, and gives SQLITE_FULL beyond rows->max. The second copies the whole table. */
int axl_sql_tables_read(const struct axl_sql_table *table, const struct axl_sql_source *source,
                        const struct span *users, size_t count, struct axl_sql_rows *rows);
int axl_sql_tables_fill(sqlite3 *db, const struct axl_sql_table *table,
                        const struct axl_sql_source *source);
