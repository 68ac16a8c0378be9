/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/read/read_group.h"

#include "replication/read/read_core.h"

struct read_group_table read_group_table_open(const struct statedb_view *view, int *ret_rc)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};

    keyspace_cluster(&key, KEYSPACE_GROUP, KEYSPACE_CLUSTER_GROUP);
    return (struct read_group_table){
        .cursor = read_cursor_prefix(view, KEYSPACE_CLUSTER, &key, ret_rc)};
}

bool read_group_table_next(struct read_group_table *it)
{
    it->row = READ_NEXT(&it->cursor, store__group_row);
    return it->row != NULL;
}

struct read_group_events read_group_events_open(const struct statedb_view *view, int *ret_rc)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};

    keyspace_cluster(&key, KEYSPACE_GROUP, KEYSPACE_CLUSTER_NODE_EVENT);
    return (struct read_group_events){
        .cursor = read_cursor_reverse(view, KEYSPACE_CLUSTER, &key, ret_rc)};
}

bool read_group_events_next(struct read_group_events *it)
{
    it->row = READ_NEXT(&it->cursor, store__node_event_row);
    return it->row != NULL;
}
