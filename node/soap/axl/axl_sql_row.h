/* SPDX-License-Identifier: Apache-2.0 */
/* How a table's load function adds its rows. Texts live until the row is added. Threads: any.
 */
#pragma once

#include "cluster/services/directory/topology.h"
#include "node/soap/axl/axl_sql_tables.h"
#include "proto/rpc/object/object_kind.h"
#include "replication/read/read.h"

struct axl_sql_loader {
    const struct axl_sql_source *source;
    sqlite3_stmt *insert; /* for a copy; or: */
    struct axl_sql_rows *rows;
    const struct span *users;
    size_t user_count;
    int rc; /* of SQLite */
    struct arena arena, row_arena;
    struct topology topology;
    struct placement placement;
    const char *user; /* the user whose roster is being read */
    read_roster_fn add_item;
};

/* Adds a row of strings, one per column; NULL is SQL's NULL. Returns whether to continue. */
#define AXL_SQL_ROW(loader, ...)                                                               \
    axl_sql_row_insert((loader), (const char *const[]){__VA_ARGS__},                           \
                       sizeof((const char *const[]){__VA_ARGS__}) / sizeof(char *))
bool axl_sql_row_insert(struct axl_sql_loader *l, const char *const *values, size_t count);

const char *axl_sql_row_flag(bool value);
const char *axl_sql_row_number(struct axl_sql_loader *l, uint64_t value);
const char *axl_sql_row_derived_number(struct axl_sql_loader *l, const char *owner,
                                       struct span name);

/* Keys; NULL for an empty or unknown name. */
const char *axl_sql_row_derived_key(struct axl_sql_loader *l, const char *type,
                                    const char *name);
const char *axl_sql_row_foreign_key(struct axl_sql_loader *l, const struct object_kind *kind,
                                    const char *name);
const char *axl_sql_row_node_number(struct axl_sql_loader *l, const struct topology_node *node);
