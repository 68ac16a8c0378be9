/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the nodes and items that users have published. Ownership, threads and errors as in
 * read.h. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"
#include "presenced/store/v1/store.pb-c.h"
#include "replication/read/read_cursor.h"

struct statedb_view;

int read_item_node(const struct statedb_view *view, struct span user, struct span node,
                   Store__ItemNodeRow **ret_row);

/* All nodes of a user, in byte order. */
struct read_item_nodes {
    struct read_cursor cursor;
    struct span node;
    const Store__ItemNodeRow *row;
};
struct read_item_nodes read_item_nodes_open(const struct statedb_view *view, struct span user,
                                            int *ret_rc);
bool read_item_nodes_next(struct read_item_nodes *it);

/* An item by its id, or by its number. */
int read_item(const struct statedb_view *view, struct span user, struct span node,
              struct span id, Store__ItemRow **ret_row);
int read_item_at(const struct statedb_view *view, struct span user, struct span node,
                 uint64_t number, Store__ItemRow **ret_row);
/* The number of an item, which orders it within its node; 0 if it does not exist. */
int read_item_number(const struct statedb_view *view, struct span user, struct span node,
                     struct span id, uint64_t *ret_number);

/* The items of a node, the newest first. */
struct read_item_list {
    struct read_cursor cursor;
    uint64_t number;
    const Store__ItemRow *row;
};
struct read_item_list read_item_list_open(const struct statedb_view *view, struct span user,
                                          struct span node, int *ret_rc);
bool read_item_list_next(struct read_item_list *it);
