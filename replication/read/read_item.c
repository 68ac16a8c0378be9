/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/read/read_item.h"

#include "base/util/cleanup.h"
#include "base/util/strbuf.h"
#include "replication/read/read_core.h"
#include "replication/state/statedb.h"

int read_item_node(const struct statedb_view *view, struct span user, struct span node,
                   Store__ItemNodeRow **ret_row)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};

    keyspace_item_node(&key, KEYSPACE_GROUP, user, KEYSPACE_ITEM_NODE, node);
    return READ_ROW(view, KEYSPACE_ITEMS, &key, store__item_node_row, ret_row);
}

struct read_item_nodes read_item_nodes_open(const struct statedb_view *view, struct span user,
                                            int *ret_rc)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};

    keyspace_item_node(&key, KEYSPACE_GROUP, user, KEYSPACE_ITEM_NODE, SPAN_NONE);
    return (struct read_item_nodes){.cursor =
                                        read_cursor_prefix(view, KEYSPACE_ITEMS, &key, ret_rc)};
}

bool read_item_nodes_next(struct read_item_nodes *it)
{
    it->row = READ_NEXT(&it->cursor, store__item_node_row);
    if (it->row)
        it->node = read_tagged_text(it->cursor.key, 1);
    return it->row != NULL;
}

int read_item_number(const struct statedb_view *view, struct span user, struct span node,
                     struct span id, uint64_t *ret_number)
{
    CLEANUP(strbuf_done) struct strbuf key = {0}, value = {0};

    keyspace_item_id(&key, KEYSPACE_GROUP, user, node, id);
    const int rc = statedb_get(view, KEYSPACE_ITEMS, strbuf_span(&key), &value);
    *ret_number = rc == 1 ? keyspace_tail_u64(strbuf_span(&value), sizeof(uint64_t)) : 0;
    return rc;
}

int read_item_at(const struct statedb_view *view, struct span user, struct span node,
                 uint64_t number, Store__ItemRow **ret_row)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};

    keyspace_item_number(&key, KEYSPACE_GROUP, user, node, number);
    return READ_ROW(view, KEYSPACE_ITEMS, &key, store__item_row, ret_row);
}

int read_item(const struct statedb_view *view, struct span user, struct span node,
              struct span id, Store__ItemRow **ret_row)
{
    uint64_t number = 0;
    const int rc = read_item_number(view, user, node, id, &number);

    return rc == 1 ? read_item_at(view, user, node, number, ret_row) : rc;
}

struct read_item_list read_item_list_open(const struct statedb_view *view, struct span user,
                                          struct span node, int *ret_rc)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};

    keyspace_item_node(&key, KEYSPACE_GROUP, user, KEYSPACE_ITEM_NUMBER, node);
    return (struct read_item_list){.cursor =
                                       read_cursor_reverse(view, KEYSPACE_ITEMS, &key, ret_rc)};
}

bool read_item_list_next(struct read_item_list *it)
{
    it->row = READ_NEXT(&it->cursor, store__item_row);
    if (it->row)
        it->number = keyspace_tail_u64(it->cursor.key, sizeof(uint64_t));
    return it->row != NULL;
}
