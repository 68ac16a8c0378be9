/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/read/read_node.h"

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "replication/read/read.h"
#include "replication/read/read_core.h"
#include "replication/state/keyspace.h"
#include "replication/state/statedb.h"

struct read_node_table read_node_table_open(const struct statedb_view *view, int *ret_rc)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};

    keyspace_cluster(&key, KEYSPACE_GROUP, KEYSPACE_CLUSTER_NODE);
    return (struct read_node_table){
        .cursor = read_cursor_prefix(view, KEYSPACE_CLUSTER, &key, ret_rc)};
}

bool read_node_table_next(struct read_node_table *it)
{
    it->row = READ_NEXT(&it->cursor, store__node_row);
    return it->row != NULL;
}

int read_node_named(const struct statedb_view *view, const char *name, Store__NodeRow **ret_row)
{
    int rc = 0;

    READ_EACH (read_node_table, it, view, &rc)
        if (!it.row->is_removed && strcmp(it.row->name, name) == 0)
            return read_node(view, it.row->node_id, ret_row);
    return rc;
}

static bool node_has_run(const Store__NodeRow *row)
{
    return !row->is_removed && row->epoch > 0;
}

int read_node_level(const struct statedb_view *view, uint32_t *ret_level)
{
    uint32_t level = UINT32_MAX;

    int rc = 0;
    READ_EACH (read_node_table, it, view, &rc)
        if (node_has_run(it.row) && it.row->level < level)
            level = it.row->level;
    if (rc < 0)
        return rc;
    *ret_level = level == UINT32_MAX ? 0 : level;
    return 0;
}

bool read_node_has_level(const struct statedb_view *view, uint32_t level)
{
    uint32_t lowest = 0;
    return read_node_level(view, &lowest) == 0 && lowest >= level;
}

bool read_node_lacks_level(const struct statedb_view *view, uint32_t level)
{
    uint32_t lowest = 0;
    return read_node_level(view, &lowest) == 0 && lowest < level;
}

size_t read_node_name_lacking(const struct statedb_view *view, uint32_t level,
                              struct strbuf *names)
{
    size_t count = 0;

    READ_EACH (read_node_table, it, view, NULL)
        if (node_has_run(it.row) && it.row->level < level)
            strbuf_printf(names, "%s%s", count++ ? ", " : "", it.row->name);
    return count;
}

int read_node_authority(const struct statedb_view *view, Store__AuthorityRow **ret_row)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    CLEANUP(strbuf_wipe) struct strbuf value = {0};

    keyspace_cluster(&key, KEYSPACE_GROUP, KEYSPACE_CLUSTER_AUTHORITY);
    const int rc = statedb_get(view, KEYSPACE_CLUSTER, strbuf_span(&key), &value);
    if (rc != 1)
        return rc;
    Store__AuthorityRow *row = READ_UNPACK(NULL, strbuf_span(&value), store__authority_row);
    if (!row)
        return ERR_CORRUPT;
    *ret_row = row;
    return 1;
}

void read_node_authority_done(Store__AuthorityRow **row)
{
    if (!*row)
        return;
    explicit_bzero((*row)->key, strlen((*row)->key));
    if ((*row)->next)
        explicit_bzero((*row)->next->key, strlen((*row)->next->key));
    store__authority_row__free_unpacked(*row, NULL);
}

int read_node_token(const struct statedb_view *view, struct span hash,
                    Store__JoinTokenRow **ret_row)
{
    CLEANUP(strbuf_done) struct strbuf key = {0}, value = {0};

    if (hash.size != KEYSPACE_TOKEN_SIZE)
        return 0;
    keyspace_join_token(&key, KEYSPACE_GROUP, hash);
    const int rc = statedb_get(view, KEYSPACE_CLUSTER, strbuf_span(&key), &value);
    if (rc != 1)
        return rc;
    Store__JoinTokenRow *row = READ_UNPACK(NULL, strbuf_span(&value), store__join_token_row);
    if (!row)
        return ERR_CORRUPT;
    *ret_row = row;
    return 1;
}
