/* SPDX-License-Identifier: Apache-2.0 */
/* Private to read*.c. */
#pragma once

#include "base/util/span.h"
#include "presenced/store/v1/store.pb-c.h"
#include "replication/read/read_cursor.h"
#include "replication/read/row_type.h"
#include "replication/state/keyspace.h"

struct statedb_view;

/* The cursor's next row, or NULL. message: see row_type.h. */
#define READ_NEXT(cursor, message) ROW_TYPE_CALL(message, read_cursor_next_row, cursor)

/* The row in these bytes, or NULL. Without an arena, READ_OWNED can free it. */
#define READ_UNPACK(arena, bytes, message)                                                     \
    ROW_TYPE_CALL(message, read_cursor_unpack_in, arena, bytes)

/* As keyspace_text_at(), for a text that follows a tag. */
static inline struct span read_tagged_text(struct span key, unsigned nth)
{
    return span_from(keyspace_text_at(key, nth), 1);
}

/* Reads the row at a key. Returns 1, 0 or an error. ret_row must have the message's type. */
#define READ_ROW(view, cf, key, message, ret_row)                                              \
    read_row(view, cf, key, &message##__descriptor, (ROW_TYPE(message) **){ret_row})
int read_row(const struct statedb_view *view, enum keyspace_cf cf, const struct strbuf *key,
             const ProtobufCMessageDescriptor *type, void *ret_row);
