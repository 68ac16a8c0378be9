/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/read/read_source.h"

#include "base/util/cleanup.h"
#include "proto/rpc/rpc_message.h"
#include "replication/raft/command.h"
#include "replication/read/read_core.h"
#include "replication/read/read_cursor.h"
#include "replication/read/read_history.h"
#include "replication/state/keyspace.h"
#include "replication/state/statedb.h"

void read_source_key(struct strbuf *key, uint32_t group, const Store__SourceRow *row)
{
    keyspace_text(key, group, SPAN(""));
    strbuf_add_byte(key, KEYSPACE_MENTION_SOURCE);
    strbuf_add(key, span_of(row->key.data, row->key.len));
}

uint64_t read_source_digest(struct span text)
{
    uint8_t digest[READ_HISTORY_DIGEST_SIZE];

    read_history_digest(text.size ? text : SPAN(""), digest);
    return keyspace_tail_u64(span_of(digest, sizeof(digest)), sizeof(digest));
}

static Store__SourceRow *source_read_row(const struct statedb_view *view,
                                         enum keyspace_source kind, uint64_t owner,
                                         const char *item, size_t capacity, struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf key = {0}, value = {0};
    Store__SourceRow *row = RPC_MESSAGE_NEW(arena, store__source_row);

    strbuf_add_byte(&key, (char)kind);
    strbuf_add_u64be(&key, owner);
    strbuf_add_u64be(&key, read_source_digest(span_text(item)));
    row->key.data = memcpy(arena_zeroed(arena, key.size), key.data, key.size);
    row->key.len = key.size;
    row->values = arena_zeroed(arena, (capacity + 1) * sizeof(*row->values));
    read_source_key(&key, KEYSPACE_GROUP, row);
    const int rc = !view ? 0 : statedb_get(view, KEYSPACE_MENTIONS, strbuf_span(&key), &value);
    if (rc != 1)
        return rc == 0 ? row : NULL;
    READ_OWNED Store__SourceRow *stored =
        READ_UNPACK(NULL, strbuf_span(&value), store__source_row);
    if (!stored)
        return NULL;
    row->as_of_us = stored->as_of_us;
    for (; row->n_values < MIN(stored->n_values, capacity); row->n_values++)
        row->values[row->n_values] = stored->values[row->n_values];
    return row;
}

Store__SourceRow *read_source(const struct statedb_view *view, enum keyspace_source kind,
                              const char *owner, const char *item, size_t capacity,
                              struct arena *arena)
{
    return source_read_row(view, kind, read_source_digest(span_text(owner)), item, capacity,
                           arena);
}

Store__SourceRow *read_source_of_room(const struct statedb_view *view,
                                      const Store__RoomRow *room, struct arena *arena)
{
    const struct span secret = span_of(room->secret.data, room->secret.len);
    const bool has_digest = secret.size > READ_HISTORY_DIGEST_SIZE && !room->host_peer;

    return source_read_row(view, KEYSPACE_SOURCE_OPTIONS,
                           has_digest ? keyspace_tail_u64(secret, READ_HISTORY_DIGEST_SIZE) : 0,
                           "", 0, arena);
}

int read_source_has_migration(const struct statedb_view *view)
{
    static const uint8_t kinds[] = {KEYSPACE_SOURCE_USER, KEYSPACE_SOURCE_CONTACTS,
                                    KEYSPACE_SOURCE_OPTIONS, KEYSPACE_SOURCE_MEMBERS,
                                    KEYSPACE_SOURCE_MEMBER};
    int rc = 0;

    for (size_t i = 0; i < COUNT_OF(kinds) && rc == 0; i++) {
        CLEANUP(strbuf_done) struct strbuf prefix = {0};
        const Store__SourceRow kind = {.key = {.len = 1, .data = UNCONST(&kinds[i])}};
        read_source_key(&prefix, KEYSPACE_GROUP, &kind);
        CLEANUP(read_cursor_done)
        struct read_cursor rows = read_cursor_prefix(view, KEYSPACE_MENTIONS, &prefix, &rc);
        if (read_cursor_next(&rows))
            return 1;
    }
    return rc;
}

uint64_t read_source_item(const Store__SourceRow *row)
{
    return keyspace_tail_u64(span_of(row->key.data, row->key.len), sizeof(uint64_t));
}

bool read_source_has(const Store__SourceRow *row, size_t first, uint64_t value)
{
    while (first < row->n_values && row->values[first] != value)
        first++;
    return first < row->n_values;
}

void read_source_attach(Store__Command *command, Store__SourceRow *row, struct arena *arena)
{
    Store__SourceRow **rows = arena_zeroed(arena, (command->n_sources + 1) * sizeof(void *));

    for (size_t i = 0; i < command->n_sources; i++)
        rows[i] = command->sources[i];
    rows[command->n_sources++] = row;
    command->sources = rows;
}

Store__Command *read_source_command(Store__SourceRow *row, struct arena *arena)
{
    Store__Command *command = arena_zeroed(arena, sizeof(*command));
    Store__ObjectChange *empty = RPC_MESSAGE_NEW(arena, store__object_change);

    *command = *STORE_COMMAND(OBJECT_CHANGE, object_change, empty);
    read_source_attach(command, row, arena);
    return command;
}
