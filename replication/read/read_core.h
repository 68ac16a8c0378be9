/* SPDX-License-Identifier: Apache-2.0 */
/* Private to read*.c. */
#pragma once

#include <stdbool.h>

#include "base/util/span.h"
#include "presenced/store/v1/store.pb-c.h"
#include "replication/state/keyspace.h"

struct statedb_scan;
struct statedb_view;

/* Called with each row of a walk; row is NULL for a family without messages. Returns 1 to go
 * on, 0 to end, or an error. */
typedef int (*read_each_fn)(struct span key, ProtobufCMessage *row, void *arg);

/* Walks all rows of one kind that keyspace_cluster() makes keys of, in their order or from the
 * last one on. */
int read_table(const struct statedb_view *view, char kind, bool is_backwards,
               const ProtobufCMessageDescriptor *type, read_each_fn each, void *arg);

/* The row at a key, of the caller's type: 1, 0, or an error. */
int read_row(const struct statedb_view *view, enum keyspace_cf cf, const struct strbuf *key,
             const ProtobufCMessageDescriptor *type, void *ret_row);

/* Walks keys from `from` on, as long as they begin with the first prefix_size bytes of it. */
int read_walk(const struct statedb_view *view, enum keyspace_cf cf, const struct strbuf *from,
              size_t prefix_size, const ProtobufCMessageDescriptor *type, read_each_fn each,
              void *arg);

/* Calls each for the rows of a scan, and closes it. */
int read_rows(struct statedb_scan *scan, const ProtobufCMessageDescriptor *type,
              read_each_fn each, void *arg);
