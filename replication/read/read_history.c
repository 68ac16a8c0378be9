/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/read/read_history.h"

#include <openssl/sha.h>

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "proto/archive/message_text.h"
#include "replication/read/read_core.h"
#include "replication/read/read_room.h"
#include "replication/state/statedb.h"
#include "replication/state/statedb_scan.h"

enum { PAST_NUMBER = sizeof(uint64_t), PAST_SUFFIX = 3 * PAST_NUMBER };

void read_history_place(struct strbuf *key, uint64_t placed_us)
{
    if (placed_us == 0)
        return;
    const uint64_t index = keyspace_tail_u64(strbuf_span(key), PAST_NUMBER);
    key->size -= PAST_NUMBER;
    strbuf_add_u64be(key, 0);
    strbuf_add_u64be(key, placed_us);
    strbuf_add_u64be(key, index);
}

uint64_t read_history_key_us(struct span key)
{
    return key.size > sizeof(uint32_t) + PAST_SUFFIX && keyspace_tail_u64(key, PAST_SUFFIX) == 0
               ? keyspace_tail_u64(key, PAST_SUFFIX - PAST_NUMBER)
               : 0;
}

void read_history_key(struct strbuf *key, uint32_t group, enum keyspace_history list,
                      uint64_t time_us)
{
    keyspace_text(key, group, SPAN(""));
    strbuf_add_byte(key, (char)list);
    strbuf_add_u64be(key, time_us);
}

void read_history_import_key(struct strbuf *key, uint32_t group, uint64_t time_us,
                             uint64_t fingerprint, uint64_t ordinal)
{
    read_history_key(key, group, KEYSPACE_HISTORY_IMPORTED, time_us);
    strbuf_add_u64be(key, fingerprint);
    strbuf_add_u64be(key, ordinal);
}

/* Each server adds elements of its own, and a room's sender is not always known. */
uint64_t read_history_fingerprint(const Store__MessagePut *c)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const struct span payload = span_of(c->body.data, c->body.len);
    const struct message_text text = message_text_read(payload, &arena);
    const struct span words = text.body.size ? text.body : text.subject;

    return message_text_fingerprint(words.size ? words : payload, span_text(c->id),
                                    span_of(c->from, c->room[0] ? 0 : strcspn(c->from, "/")),
                                    span_of(c->to, strcspn(c->to, "/")));
}

int read_history_places(const struct statedb_view *view, uint64_t time_us, uint64_t fingerprint,
                        uint32_t ordinal)
{
    CLEANUP(strbuf_done) struct strbuf key = {0}, value = {0};

    read_history_import_key(&key, KEYSPACE_GROUP, time_us, fingerprint, ordinal);
    const int rc = statedb_get(view, KEYSPACE_ARCHIVE_WITH, strbuf_span(&key), &value);
    if (rc != 1)
        return rc;
    READ_OWNED Store__ImportedRow *row =
        READ_UNPACK(NULL, strbuf_span(&value), store__imported_row);
    if (!row)
        return ERR_CORRUPT;
    return (row->sender ? 1 : 0) | (row->recipient ? 2 : 0) | (row->record ? 4 : 0);
}

int read_history_imports(const struct statedb_view *view, uint64_t from_us,
                         read_history_fn each, void *arg)
{
    CLEANUP(strbuf_done) struct strbuf lower = {0}, upper = {0};
    CLEANUP(arena_done) struct arena arena = {0};
    struct statedb_scan *scan = NULL;
    struct span key, value;

    read_history_key(&lower, KEYSPACE_GROUP, KEYSPACE_HISTORY_IMPORTED, from_us);
    read_history_key(&upper, KEYSPACE_GROUP, KEYSPACE_HISTORY_IMPORTED, UINT64_MAX);
    int rc = statedb_scan_open(view, KEYSPACE_ARCHIVE_WITH, strbuf_span(&lower),
                               strbuf_span(&upper), false, &scan);
    while (rc == 0 && statedb_scan_next(scan, &key, &value)) {
        arena_reset(&arena);
        const Store__ImportedRow *row = READ_UNPACK(&arena, value, store__imported_row);
        if (!row)
            rc = ERR_CORRUPT;
        else if (!each(keyspace_tail_u64(key, PAST_SUFFIX),
                       keyspace_tail_u64(key, PAST_SUFFIX - PAST_NUMBER),
                       keyspace_tail_u64(key, PAST_NUMBER), row, arg))
            break;
    }
    const int closed = statedb_scan_close(scan);
    return rc < 0 ? rc : closed;
}

/* ---- Deletions -------------------------------------------------------------------------- */

void read_history_digest(struct span address, uint8_t ret_digest[READ_HISTORY_DIGEST_SIZE])
{
    uint8_t whole[SHA256_DIGEST_LENGTH];

    (void)SHA256((const uint8_t *)address.ptr, address.size, whole);
    memcpy(ret_digest, whole, READ_HISTORY_DIGEST_SIZE);
}

void read_history_deleted_key(struct strbuf *key, uint32_t group, enum keyspace_deletion kind,
                              struct span address)
{
    uint8_t digest[READ_HISTORY_DIGEST_SIZE];

    read_history_digest(address, digest);
    keyspace_text(key, group, SPAN(""));
    strbuf_add_byte(key, KEYSPACE_MENTION_DELETED);
    strbuf_add_byte(key, (char)kind);
    strbuf_add(key, span_of(digest, sizeof(digest)));
}

static int past_has_row(const struct statedb_view *view, enum keyspace_cf cf,
                        const struct strbuf *lower, const struct strbuf *upper)
{
    struct statedb_scan *scan = NULL;
    struct span key, value;

    const int rc =
        statedb_scan_open(view, cf, strbuf_span(lower), strbuf_span(upper), false, &scan);
    const bool has_row = rc == 0 && statedb_scan_next(scan, &key, &value);
    const int closed = statedb_scan_close(scan);
    return rc < 0 ? rc : closed < 0 ? closed : has_row;
}

int read_history_has_recorded(const struct statedb_view *view, uint64_t before_us)
{
    CLEANUP(strbuf_done) struct strbuf lower = {0}, upper = {0};

    read_history_key(&lower, KEYSPACE_GROUP, KEYSPACE_HISTORY_RECORDED, 0);
    read_history_key(&upper, KEYSPACE_GROUP, KEYSPACE_HISTORY_RECORDED, before_us);
    return past_has_row(view, KEYSPACE_ARCHIVE_WITH, &lower, &upper);
}

int read_history_has_deleted(const struct statedb_view *view)
{
    CLEANUP(strbuf_done) struct strbuf lower = {0}, upper = {0};

    keyspace_text(&lower, KEYSPACE_GROUP, SPAN(""));
    strbuf_add(&upper, strbuf_span(&lower));
    strbuf_add_byte(&lower, KEYSPACE_MENTION_DELETED);
    strbuf_add_byte(&upper, KEYSPACE_MENTION_DELETED + 1);
    return past_has_row(view, KEYSPACE_MENTIONS, &lower, &upper);
}

int read_history_is_deleted(const struct statedb_view *view, enum keyspace_deletion kind,
                            struct span address, uint64_t time_us)
{
    CLEANUP(strbuf_done) struct strbuf key = {0}, value = {0};

    read_history_deleted_key(&key, KEYSPACE_GROUP, kind, address);
    const int rc = statedb_get(view, KEYSPACE_MENTIONS, strbuf_span(&key), &value);
    const struct span times = strbuf_span(&value);
    return rc != 1 ? rc
                   : time_us >= keyspace_tail_u64(times, PAST_SUFFIX - PAST_NUMBER) &&
                         time_us <= keyspace_tail_u64(times, PAST_NUMBER);
}

/* ---- Migrated rooms --------------------------------------------------------------------- */

bool read_history_room_has_digest(const Store__RoomRow *row, const uint8_t *digest)
{
    return row && row->secret.len > READ_HISTORY_DIGEST_SIZE && !row->host_peer &&
           memcmp(row->secret.data + row->secret.len - READ_HISTORY_DIGEST_SIZE, digest,
                  READ_HISTORY_DIGEST_SIZE) == 0;
}

void read_history_room_address(struct span former, struct span domain, bool has_suffix,
                               struct strbuf *out)
{
    uint8_t digest[READ_HISTORY_DIGEST_SIZE];

    strbuf_add(out, span_first(former, span_index(former, '@')));
    if (has_suffix) {
        read_history_digest(former, digest);
        strbuf_printf(out, "-%02x%02x%02x", digest[0], digest[1], digest[2]);
    }
    strbuf_printf(out, "@" READ_ROOM_SERVICE "%.*s", SPAN_ARG(domain));
}

struct span read_history_room_now(const struct statedb_view *view, struct span former,
                                  struct span domain, struct arena *arena)
{
    uint8_t digest[READ_HISTORY_DIGEST_SIZE];

    read_history_digest(former, digest);
    for (int i = 0; i < 2; i++) {
        CLEANUP(strbuf_done) struct strbuf address = {0};
        READ_OWNED Store__RoomRow *row = NULL;
        read_history_room_address(former, domain, i == 1, &address);
        (void)read_room(view, strbuf_span(&address), &row);
        const bool is_found = read_history_room_has_digest(row, digest);
        if (is_found)
            return arena_copy(arena, strbuf_span(&address));
    }
    return former;
}
