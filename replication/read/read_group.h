/* SPDX-License-Identifier: Apache-2.0 */
/* Reads redundancy groups and their nodes' events. Threads, ownership of rows and errors as in
 * read.h, which declares read_group(). */
#pragma once

#include "presenced/store/v1/store.pb-c.h"
#include "replication/read/read_cursor.h"

struct statedb_view;

/* All groups in the order of their names. */
struct read_group_table {
    struct read_cursor cursor;
    const Store__GroupRow *row;
};
struct read_group_table read_group_table_open(const struct statedb_view *view, int *ret_rc);
bool read_group_table_next(struct read_group_table *it);

/* The recent node state changes, newest first. */
struct read_group_events {
    struct read_cursor cursor;
    const Store__NodeEventRow *row;
};
struct read_group_events read_group_events_open(const struct statedb_view *view, int *ret_rc);
bool read_group_events_next(struct read_group_events *it);
