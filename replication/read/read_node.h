/* SPDX-License-Identifier: Apache-2.0 */
/* Reads cluster membership: nodes, join tokens and the CA. Threads, ownership of rows and
 * errors as in read.h, which declares read_node(). */
#pragma once

#include "base/util/span.h"
#include "presenced/store/v1/store.pb-c.h"
#include "replication/read/read_cursor.h"

struct statedb_view;
struct strbuf;

/* By an administrator's NodeRemove, not by a recovery or by joining again. */
static inline bool read_node_was_removed(const Store__NodeRow *row)
{
    return row->is_removed && !row->is_lost && !row->replaced_by;
}

/* All nodes in the order of their ids, including removed ones: check is_removed. */
struct read_node_table {
    struct read_cursor cursor;
    const Store__NodeRow *row;
};
struct read_node_table read_node_table_open(const struct statedb_view *view, int *ret_rc);
bool read_node_table_next(struct read_node_table *it);

/* The current (not removed) node with this name. */
int read_node_named(const struct statedb_view *view, const char *name,
                    Store__NodeRow **ret_row);

/* The CA; read_node_authority_done() wipes its key. */
int read_node_authority(const struct statedb_view *view, Store__AuthorityRow **ret_row);
void read_node_authority_done(Store__AuthorityRow **row); /* for CLEANUP() */

/* A join token by its hash; the row shows whether it is expired or used. Check it before
 * proposing for an unauthenticated client, so that such clients cannot fill the log. */
int read_node_token(const struct statedb_view *view, struct span hash,
                    Store__JoinTokenRow **ret_row);

/* The command level (replication/raft/command.h) supported by all current nodes that were ever
 * up; 0 also if there are none. Returns 0 or an error. */
int read_node_level(const struct statedb_view *view, uint32_t *ret_level);
/* Whether every node applies commands of this level. False if the table cannot be read. */
bool read_node_has_level(const struct statedb_view *view, uint32_t level);
/* Its opposite, but also false after a failed read. A protection is off only if this is true.
 */
bool read_node_lacks_level(const struct statedb_view *view, uint32_t level);
/* Appends the names of the nodes that lack the level, as "n1, n2", and returns their number. */
size_t read_node_name_lacking(const struct statedb_view *view, uint32_t level,
                              struct strbuf *names);
