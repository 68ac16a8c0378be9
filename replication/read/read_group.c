/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/read/read_group.h"

#include "replication/read/read_core.h"

struct group_caller {
    read_group_fn each;
    read_group_event_fn each_event;
    void *arg;
};

static int group_found(struct span key, ProtobufCMessage *row, void *arg)
{
    const struct group_caller *caller = arg;
    (void)key;
    return caller->each((const Store__GroupRow *)row, caller->arg);
}

static int group_event_found(struct span key, ProtobufCMessage *row, void *arg)
{
    const struct group_caller *caller = arg;
    (void)key;
    return caller->each_event((const Store__NodeEventRow *)row, caller->arg);
}

int read_group_table(const struct statedb_view *view, read_group_fn each, void *arg)
{
    struct group_caller caller = {.each = each, .arg = arg};
    return read_table(view, KEYSPACE_CLUSTER_GROUP, false, &store__group_row__descriptor,
                      group_found, &caller);
}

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

int read_group_events(const struct statedb_view *view, read_group_event_fn each, void *arg)
{
    struct group_caller caller = {.each_event = each, .arg = arg};
    return read_table(view, KEYSPACE_CLUSTER_NODE_EVENT, true,
                      &store__node_event_row__descriptor, group_event_found, &caller);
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
