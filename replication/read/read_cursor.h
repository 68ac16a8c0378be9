/* SPDX-License-Identifier: Apache-2.0 */
/* Loops over the rows of a table, and the release of rows at the end of a scope.
 *
 *     int rc = 0;
 *     READ_EACH (read_blocks, it, view, user, &rc)
 *         add_item(list, it.address, it.row);
 *
 * A table T is a `struct T` that begins with a cursor, and the functions T_open() and T_next().
 * The loop's arguments after the iterator's name are those of T_open(). The last one, ret_rc,
 * may be NULL. It is set to 0 when the loop begins, and to ERR_STORAGE or ERR_CORRUPT when a
 * read fails, which ends the loop.
 *
 * The iterator's members are borrowed until the next row. The body may use break, continue and
 * return. It must not write to the batch whose view the loop reads. Threads: any. */
#pragma once

#include <protobuf-c/protobuf-c.h>

#include "base/util/cleanup.h"
#include "base/util/span.h"
#include "base/util/strbuf.h"
#include "replication/state/keyspace.h"

struct arena;
struct statedb_scan;
struct statedb_view;

/* NOLINTBEGIN(bugprone-macro-parentheses): the arguments are names in a declaration */
#define READ_EACH(table, it, ...)                                                              \
    for (CLEANUP(read_cursor_done) struct table it = table##_open(__VA_ARGS__);                \
         table##_next(&it);)
/* NOLINTEND(bugprone-macro-parentheses) */

/* Declares a pointer whose row is freed at the end of the scope. It must be initialized, and
 * may be filled only once. STEAL() hands the row on. */
#define READ_OWNED CLEANUP(read_cursor_release)
void read_cursor_release(void *row_variable);

/* ---- For the implementation of a table -------------------------------------------------- */

struct read_cursor {
    const struct statedb_view *view;
    struct statedb_scan *scan; /* NULL: no more rows */
    struct span key, value;
    ProtobufCMessage *row; /* owned; may be NULL */
    int *ret_rc;
};

/* The keys with lower <= key < upper, as statedb_scan_open(). */
struct read_cursor read_cursor_range(const struct statedb_view *view, enum keyspace_cf cf,
                                     struct span lower, struct span upper, bool is_reverse,
                                     int *ret_rc);
/* The keys from `from` on that share its first prefix_size bytes. */
struct read_cursor read_cursor_from(const struct statedb_view *view, enum keyspace_cf cf,
                                    const struct strbuf *from, size_t prefix_size, int *ret_rc);
/* The keys that begin with a prefix, in ascending or in descending order. */
struct read_cursor read_cursor_prefix(const struct statedb_view *view, enum keyspace_cf cf,
                                      const struct strbuf *prefix, int *ret_rc);
struct read_cursor read_cursor_reverse(const struct statedb_view *view, enum keyspace_cf cf,
                                       const struct strbuf *prefix, int *ret_rc);
/* A cursor without keys. */
struct read_cursor read_cursor_empty(const struct statedb_view *view, int *ret_rc);

/* Frees the row and moves to the next key. Returns false at the end or on an error. */
bool read_cursor_next(struct read_cursor *c);
/* The same, and unpacks the value. Returns NULL instead of false. Use READ_NEXT(). */
void *read_cursor_next_row(struct read_cursor *c, const ProtobufCMessageDescriptor *type);
/* Takes the result of another read. On an error it ends the loop and returns false. */
bool read_cursor_check(struct read_cursor *c, int rc);
/* iterator: a cursor, or a struct that begins with one. */
void read_cursor_done(void *iterator);

/* Unpacks a row that READ_OWNED can free. Returns NULL if the bytes are malformed. */
ProtobufCMessage *read_cursor_unpack(const ProtobufCMessageDescriptor *type, struct span bytes);
/* The same in an arena, unless that is NULL. Use READ_UNPACK(). */
void *read_cursor_unpack_in(struct arena *arena, struct span bytes,
                            const ProtobufCMessageDescriptor *type);
