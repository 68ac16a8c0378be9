/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/read/read_cursor.h"

#include <stdlib.h>
#include <string.h>

#include "base/sys/failed_read.h"
#include "base/util/arena.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "replication/log/store_metrics.h"
#include "replication/state/statedb_scan.h"

/* Rows use the plain allocator, which aborts on failure, so free_unpacked(row, NULL) can free
 * them. */
static void *cursor_allocate(void *data, size_t size)
{
    (void)data;
    return mem_resized(NULL, size, 1);
}

static void cursor_deallocate(void *data, void *pointer)
{
    (void)data;
    free(pointer);
}

ProtobufCMessage *read_cursor_unpack(const ProtobufCMessageDescriptor *type, struct span bytes)
{
    static ProtobufCAllocator allocator = {cursor_allocate, cursor_deallocate, NULL};

    store_metrics_count(STORE_METRICS_DECODE);
    return protobuf_c_message_unpack(type, &allocator, bytes.size, (const uint8_t *)bytes.ptr);
}

void *read_cursor_unpack_in(struct arena *arena, struct span bytes,
                            const ProtobufCMessageDescriptor *type)
{
    ProtobufCAllocator allocator = {arena_on_allocate, arena_on_free, arena};

    if (!arena)
        return read_cursor_unpack(type, bytes);
    store_metrics_count(STORE_METRICS_DECODE);
    return protobuf_c_message_unpack(type, &allocator, bytes.size, (const uint8_t *)bytes.ptr);
}

void read_cursor_release(void *row_variable)
{
    ProtobufCMessage *row = NULL;

    memcpy(&row, row_variable, sizeof(void *)); /* every row starts with this base */
    if (row)
        protobuf_c_message_free_unpacked(row, NULL);
}

struct read_cursor read_cursor_empty(const struct statedb_view *view, int *ret_rc)
{
    if (ret_rc)
        *ret_rc = 0;
    return (struct read_cursor){.view = view, .ret_rc = ret_rc};
}

struct read_cursor read_cursor_range(const struct statedb_view *view, enum keyspace_cf cf,
                                     struct span lower, struct span upper, bool is_reverse,
                                     int *ret_rc)
{
    struct read_cursor c = read_cursor_empty(view, ret_rc);

    (void)read_cursor_check(&c, statedb_scan_open(view, cf, lower, upper, is_reverse, &c.scan));
    return c;
}

static struct read_cursor cursor_open(const struct statedb_view *view, enum keyspace_cf cf,
                                      struct span from, size_t prefix_size, bool is_reverse,
                                      int *ret_rc)
{
    CLEANUP(strbuf_done) struct strbuf upper = {0};

    strbuf_add(&upper, span_first(from, prefix_size));
    keyspace_after_prefix(&upper);
    return read_cursor_range(view, cf, from, upper.size ? strbuf_span(&upper) : SPAN_NONE,
                             is_reverse, ret_rc);
}

struct read_cursor read_cursor_from(const struct statedb_view *view, enum keyspace_cf cf,
                                    const struct strbuf *from, size_t prefix_size, int *ret_rc)
{
    return cursor_open(view, cf, strbuf_span(from), prefix_size, false, ret_rc);
}

struct read_cursor read_cursor_prefix(const struct statedb_view *view, enum keyspace_cf cf,
                                      const struct strbuf *prefix, int *ret_rc)
{
    return cursor_open(view, cf, strbuf_span(prefix), prefix->size, false, ret_rc);
}

struct read_cursor read_cursor_reverse(const struct statedb_view *view, enum keyspace_cf cf,
                                       const struct strbuf *prefix, int *ret_rc)
{
    return cursor_open(view, cf, strbuf_span(prefix), prefix->size, true, ret_rc);
}

bool read_cursor_check(struct read_cursor *c, int rc)
{
    if (rc >= 0)
        return true;
    if (rc == ERR_CORRUPT) /* perhaps a row that is read but does not decode */
        failed_read_note();
    if (c->ret_rc)
        *c->ret_rc = rc;
    (void)statedb_scan_close(STEAL(c->scan));
    return false;
}

bool read_cursor_next(struct read_cursor *c)
{
    read_cursor_release(&c->row);
    c->row = NULL;
    if (c->scan && statedb_scan_next(c->scan, &c->key, &c->value))
        return true;
    c->key = c->value = SPAN_NONE;
    (void)read_cursor_check(c, statedb_scan_close(STEAL(c->scan)));
    return false;
}

void *read_cursor_next_row(struct read_cursor *c, const ProtobufCMessageDescriptor *type)
{
    if (!read_cursor_next(c))
        return NULL;
    c->row = read_cursor_unpack(type, c->value);
    if (!c->row)
        (void)read_cursor_check(c, ERR_CORRUPT);
    return c->row;
}

void read_cursor_done(void *iterator)
{
    struct read_cursor *c = iterator;

    read_cursor_release(&c->row);
    (void)statedb_scan_close(c->scan);
}
