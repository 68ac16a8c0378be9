/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/read/read_object.h"

#include "base/util/cleanup.h"
#include "replication/read/read_core.h"
#include "replication/state/keyspace.h"
#include "replication/state/statedb.h"

void read_object_key_begin(struct strbuf *key, uint32_t group, enum keyspace_object tag)
{
    keyspace_text(key, group, SPAN(""));
    strbuf_add_byte(key, (char)tag);
}

void read_object_key_add(struct strbuf *key, uint32_t number, struct span text)
{
    strbuf_add_u32be(key, number);
    strbuf_add(key, text);
    strbuf_add_byte(key, '\0');
}

int read_object(const struct statedb_view *view, uint32_t kind, struct span key,
                Store__ObjectRow **ret_row)
{
    CLEANUP(strbuf_done) struct strbuf at = {0};

    read_object_key_begin(&at, KEYSPACE_GROUP, KEYSPACE_OBJECT_ROW);
    read_object_key_add(&at, kind, key);
    return READ_ROW(view, KEYSPACE_MENTIONS, &at, store__object_row, ret_row);
}

int read_object_exists(const struct statedb_view *view, uint32_t kind, struct span key)
{
    CLEANUP(strbuf_done) struct strbuf at = {0}, value = {0};

    read_object_key_begin(&at, KEYSPACE_GROUP, KEYSPACE_OBJECT_ROW);
    read_object_key_add(&at, kind, key);
    return statedb_get(view, KEYSPACE_MENTIONS, strbuf_span(&at), &value);
}

struct read_object_list read_object_list_open(const struct statedb_view *view, uint32_t kind,
                                              struct span prefix, struct span after,
                                              int *ret_rc)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};

    read_object_key_begin(&key, KEYSPACE_GROUP, KEYSPACE_OBJECT_ROW);
    strbuf_add_u32be(&key, kind);
    const size_t offset = key.size;
    if (after.size > 0 && span_has_prefix(after, prefix)) {
        strbuf_add(&key, after);
        strbuf_add(&key, SPAN("\0\0"));
    } else if (span_compare(after, prefix) > 0) {
        return (struct read_object_list){.cursor = read_cursor_empty(view, ret_rc)};
    } else {
        strbuf_add(&key, prefix);
    }
    return (struct read_object_list){
        .cursor = read_cursor_from(view, KEYSPACE_MENTIONS, &key, offset + prefix.size, ret_rc),
        .key_offset = offset};
}

bool read_object_list_next(struct read_object_list *it)
{
    it->row = READ_NEXT(&it->cursor, store__object_row);
    if (it->row)
        it->key =
            span_from(span_first(it->cursor.key, it->cursor.key.size - 1), it->key_offset);
    return it->row != NULL;
}

int read_object_unique(const struct statedb_view *view, uint32_t kind, uint32_t index,
                       struct span value, struct strbuf *ret_key)
{
    CLEANUP(strbuf_done) struct strbuf at = {0};

    read_object_key_begin(&at, KEYSPACE_GROUP, KEYSPACE_OBJECT_UNIQUE);
    strbuf_add_u32be(&at, kind);
    read_object_key_add(&at, index, value);
    return statedb_get(view, KEYSPACE_MENTIONS, strbuf_span(&at), ret_key);
}

struct read_object_indexed read_object_indexed_open(const struct statedb_view *view,
                                                    uint32_t kind, uint32_t index,
                                                    struct span value, int *ret_rc)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};

    read_object_key_begin(&key, KEYSPACE_GROUP, KEYSPACE_OBJECT_INDEX);
    strbuf_add_u32be(&key, kind);
    read_object_key_add(&key, index, value);
    return (struct read_object_indexed){
        .cursor = read_cursor_prefix(view, KEYSPACE_MENTIONS, &key, ret_rc),
        .key_offset = key.size};
}

bool read_object_indexed_next(struct read_object_indexed *it)
{
    if (!read_cursor_next(&it->cursor))
        return false;
    it->key = span_from(span_first(it->cursor.key, it->cursor.key.size - 1), it->key_offset);
    return true;
}

uint64_t read_object_version(const struct statedb_view *view, uint32_t kind)
{
    CLEANUP(strbuf_done) struct strbuf at = {0}, value = {0};

    read_object_key_begin(&at, KEYSPACE_GROUP, KEYSPACE_OBJECT_VERSION);
    strbuf_add_u32be(&at, kind);
    if (statedb_get(view, KEYSPACE_MENTIONS, strbuf_span(&at), &value) != 1)
        return 0;
    return keyspace_tail_u64(strbuf_span(&value), sizeof(uint64_t));
}
