/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/read/read_peer.h"

#include <openssl/sha.h>

#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "replication/read/read_core.h"
#include "replication/read/read_cursor.h"
#include "replication/read/row_type.h"
#include "replication/state/keyspace.h"
#include "replication/state/statedb.h"
#include "replication/state/statedb_scan.h"

enum { PEER_TAG_SIZE = sizeof(uint32_t) + 3 }; /* group, empty name, two tags */

void read_peer_key(struct strbuf *key, enum keyspace_peer tag, uint64_t peer,
                   struct span address)
{
    keyspace_text(key, KEYSPACE_GROUP, SPAN(""));
    strbuf_add_byte(key, KEYSPACE_MENTION_PEER);
    strbuf_add_byte(key, (char)tag);
    if (peer)
        strbuf_add_u64be(key, peer);
    if (span_is_none(address))
        return;
    strbuf_add(key, address);
    strbuf_add_byte(key, '\0');
}

void read_peer_entry_key(struct strbuf *key, uint64_t peer, Peering__DirectoryEntry__Kind kind,
                         struct span address)
{
    read_peer_key(key, KEYSPACE_PEER_ENTRY, peer, SPAN_NONE);
    strbuf_add_byte(key, (char)kind);
    if (span_is_none(address))
        return;
    strbuf_add(key, address);
    strbuf_add_byte(key, '\0');
}

static void *peer_row_unpack(struct span bytes, struct arena *arena,
                             const ProtobufCMessageDescriptor *type)
{
    return read_cursor_unpack_in(arena, bytes, type);
}

static void *peer_row_at(const struct statedb_view *view, const struct strbuf *key,
                         struct arena *arena, const ProtobufCMessageDescriptor *type)
{
    CLEANUP(strbuf_done) struct strbuf value = {0};
    if (statedb_get(view, KEYSPACE_MENTIONS, strbuf_span(key), &value) != 1)
        return NULL;
    return peer_row_unpack(strbuf_span(&value), arena, type);
}

static void *peer_row_get(const struct statedb_view *view, enum keyspace_peer tag,
                          uint64_t peer, struct arena *arena,
                          const ProtobufCMessageDescriptor *type)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    read_peer_key(&key, tag, peer, SPAN_NONE);
    return peer_row_at(view, &key, arena, type);
}

Store__PeeringRow *read_peer_identity(const struct statedb_view *view, struct arena *arena)
{
    return ROW_TYPE_CALL(store__peering_row, peer_row_get, view, KEYSPACE_PEER_IDENTITY, 0,
                         arena);
}

Store__FederationRow *read_peer_federation(const struct statedb_view *view, struct arena *arena)
{
    return ROW_TYPE_CALL(store__federation_row, peer_row_get, view, KEYSPACE_PEER_FEDERATION, 0,
                         arena);
}

Store__PeerRow *read_peer(const struct statedb_view *view, uint64_t peer, struct arena *arena)
{
    return ROW_TYPE_CALL(store__peer_row, peer_row_get, view, KEYSPACE_PEER_ROW, peer, arena);
}

Store__PeerQueueRow *read_peer_queue(const struct statedb_view *view, uint64_t peer,
                                     struct arena *arena)
{
    return ROW_TYPE_CALL(store__peer_queue_row, peer_row_get, view, KEYSPACE_PEER_QUEUE, peer,
                         arena);
}

Store__PeerMoveRow *read_peer_move(const struct statedb_view *view, struct span user,
                                   struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    read_peer_key(&key, KEYSPACE_PEER_MOVE, 0, user);
    return ROW_TYPE_CALL(store__peer_move_row, peer_row_at, view, &key, arena);
}

Peering__DirectoryEntry *read_peer_entry(const struct statedb_view *view, uint64_t peer,
                                         Peering__DirectoryEntry__Kind kind,
                                         struct span address, struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    read_peer_entry_key(&key, peer, kind, address);
    return ROW_TYPE_CALL(peering__directory_entry, peer_row_at, view, &key, arena);
}

Store__PeerComparisonRow *read_peer_comparison(const struct statedb_view *view, uint64_t peer,
                                               struct arena *arena)
{
    Store__PeerComparisonRow *row = ROW_TYPE_CALL(store__peer_comparison_row, peer_row_get,
                                                  view, KEYSPACE_PEER_COMPARISON, peer, arena);

    return row ? row
               : ROW_TYPE_CALL(store__peer_comparison_row, peer_row_unpack, SPAN(""), arena);
}

bool read_peer_is_syncing(const struct statedb_view *view, const Store__PeerRow *row)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const Store__PeerComparisonRow *c = read_peer_comparison(view, row->id, &arena);

    return row->is_scanning ||
           (read_peer_is_current(row) && (c->is_due || c->is_sending || c->is_receiving));
}

bool read_peer_can_scan(const struct statedb_view *view, const Store__PeerRow *row)
{
    CLEANUP(arena_done) struct arena arena = {0};

    if (row->is_scanning || !read_peer_is_current(row))
        return row->is_scanning;
    const Store__PeerComparisonRow *c = read_peer_comparison(view, row->id, &arena);
    if (c->is_due) { /* a full queue would soon make it due again */
        const Store__PeerQueueRow *queue = read_peer_queue(view, row->id, &arena);
        return queue && queue->count < queue->max;
    }
    /* Kinds that name the users of both clusters need both directories. */
    return c->is_sending && !c->is_waiting &&
           (c->n_wanted > 0 || c->has_users ||
            c->kind < PEERING__COMPARISON__KIND__SUBSCRIPTIONS);
}

const Store__PeerListRow *read_peer_ids(const struct statedb_view *view, struct arena *arena)
{
    return ROW_TYPE_CALL(store__peer_list_row, peer_row_get, view, KEYSPACE_PEER_LIST, 0,
                         arena);
}

struct read_peer_list read_peer_all(const struct statedb_view *view, struct arena *arena)
{
    struct read_peer_list all = {0};
    const Store__PeerListRow *list = read_peer_ids(view, arena);

    for (size_t i = 0; list && i < list->n_ids && i < READ_PEER_COUNT_MAX; i++) {
        all.rows[all.count] = read_peer(view, list->ids[i], arena);
        all.count += all.rows[all.count] != NULL;
    }
    return all;
}

uint64_t read_peer_home(const struct statedb_view *view, struct span address)
{
    CLEANUP(strbuf_done) struct strbuf key = {0}, value = {0};

    read_peer_key(&key, KEYSPACE_PEER_HOME, 0, address);
    if (statedb_get(view, KEYSPACE_MENTIONS, strbuf_span(&key), &value) != 1)
        return 0;
    return keyspace_tail_u64(strbuf_span(&value), sizeof(uint64_t));
}

/* ---- Scans ------------------------------------------------------------------------------ */

/* From a key on, over the keys that share its first prefix_size bytes. NULL on an error. */
static struct statedb_scan *peer_scan_open(const struct statedb_view *view,
                                           const struct strbuf *from, size_t prefix_size)
{
    CLEANUP(strbuf_done) struct strbuf upper = {0};
    struct statedb_scan *scan = NULL;

    strbuf_add(&upper, span_first(strbuf_span(from), prefix_size));
    keyspace_after_prefix(&upper);
    (void)statedb_scan_open(view, KEYSPACE_MENTIONS, strbuf_span(from), strbuf_span(&upper),
                            false, &scan);
    return scan;
}

struct read_peer_outbox read_peer_outbox_open(const struct statedb_view *view, uint64_t peer,
                                              uint64_t after, struct arena *arena, int *ret_rc)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};

    read_peer_key(&key, KEYSPACE_PEER_OUTBOX, peer, SPAN_NONE);
    strbuf_add_u64be(&key, after + 1);
    return (struct read_peer_outbox){
        .cursor =
            read_cursor_from(view, KEYSPACE_MENTIONS, &key, key.size - sizeof(after), ret_rc),
        .arena = arena};
}

bool read_peer_outbox_next(struct read_peer_outbox *it)
{
    if (!read_cursor_next(&it->cursor))
        return false;
    it->size = it->cursor.value.size;
    it->row =
        ROW_TYPE_CALL(store__peer_outbox_row, peer_row_unpack, it->cursor.value, it->arena);
    return read_cursor_check(&it->cursor, it->row && it->row->item ? 0 : ERR_CORRUPT);
}

const Peering__Item *read_peer_next_item(const struct statedb_view *view, uint64_t peer,
                                         uint64_t after, struct arena *arena)
{
    READ_EACH (read_peer_outbox, it, view, peer, after, arena, NULL)
        return it.row->item;
    return NULL;
}

void read_peer_entries(const struct statedb_view *view, Peering__DirectoryEntry__Kind kind,
                       struct span prefix, read_peer_entry_fn each, void *arg)
{
    CLEANUP(arena_done) struct arena peers = {0}, arena = {0};
    CLEANUP(strbuf_done) struct strbuf from = {0};
    const struct read_peer_list all = read_peer_all(view, &peers);
    bool wants_more = true;
    struct span key, value;

    for (size_t i = 0; i < all.count && wants_more; i++) {
        const uint64_t peer = all.rows[i]->id;
        read_peer_entry_key(&from, peer, kind, SPAN_NONE);
        strbuf_add(&from, prefix);
        struct statedb_scan *scan = peer_scan_open(view, &from, from.size);
        while (scan && wants_more && statedb_scan_next(scan, &key, &value)) {
            arena_reset(&arena);
            const Peering__DirectoryEntry *entry =
                ROW_TYPE_CALL(peering__directory_entry, peer_row_unpack, value, &arena);
            if (entry && read_peer_home(view, span_text(entry->address)) == peer)
                wants_more = each(peer, entry, arg);
        }
        (void)statedb_scan_close(scan);
    }
}

void read_peer_search(const struct statedb_view *view, struct span text,
                      read_peer_entry_fn each, void *arg)
{
    CLEANUP(arena_done) struct arena arena = {0};
    CLEANUP(strbuf_done) struct strbuf from = {0};
    struct span key, value;

    read_peer_key(&from, KEYSPACE_PEER_KEY, 0, text);
    struct statedb_scan *scan = peer_scan_open(view, &from, from.size);
    while (scan && statedb_scan_next(scan, &key, &value)) {
        const struct span address = keyspace_text_at(key, 2);
        const uint64_t peer = keyspace_tail_u64(key, sizeof(peer));
        arena_reset(&arena);
        const Peering__DirectoryEntry *entry =
            read_peer_entry(view, peer, PEERING__DIRECTORY_ENTRY__KIND__USER, address, &arena);
        if (entry && read_peer_home(view, address) == peer && !each(peer, entry, arg))
            break;
    }
    (void)statedb_scan_close(scan);
}

void read_peer_duplicates(const struct statedb_view *view, struct span after,
                          read_peer_address_fn each, void *arg)
{
    CLEANUP(strbuf_done) struct strbuf from = {0};
    struct span key, value;

    read_peer_key(&from, KEYSPACE_PEER_DUPLICATE, 0, after);
    strbuf_add_byte(&from, '\0');
    struct statedb_scan *scan = peer_scan_open(view, &from, PEER_TAG_SIZE);
    while (scan && statedb_scan_next(scan, &key, &value))
        if (!each(span_from(span_first(key, key.size - 1), PEER_TAG_SIZE), arg))
            break;
    (void)statedb_scan_close(scan);
}

const char *read_peer_attribute(const Peering__DirectoryEntry *entry, const char *name)
{
    for (size_t i = 0; entry && i < entry->n_attributes; i++)
        if (strcmp(entry->attributes[i]->name, name) == 0)
            return entry->attributes[i]->value;
    return NULL;
}

uint64_t read_peer_hash(struct span bytes)
{
    uint8_t hash[SHA256_DIGEST_LENGTH];

    (void)SHA256((const uint8_t *)bytes.ptr, bytes.size, hash);
    return keyspace_tail_u64(span_of(hash, sizeof(hash)), sizeof(hash));
}

uint64_t read_peer_digest(const char *authority)
{
    return read_peer_hash(span_text(authority));
}

bool read_peer_is_current(const Store__PeerRow *row)
{
    return row->authorities != NULL;
}

bool read_peer_has_features(const Store__PeerRow *row)
{
    return row && row->features && !row->is_removing;
}

const Peering__FederationPolicy *read_peer_federation_policy(const Store__PeerRow *row)
{
    return read_peer_has_features(row) ? row->features->federation : NULL;
}

bool read_peer_has_private_files(const Store__PeerRow *row)
{
    return read_peer_has_features(row) && row->features->home &&
           row->features->home->has_private_files;
}

bool read_peer_scans_files(const Store__PeerRow *row)
{
    return read_peer_has_features(row) && row->features->home &&
           row->features->home->scans_files;
}

bool read_peer_serves(const Store__PeerRow *row, struct span domain)
{
    for (size_t i = 0; i < row->cluster->n_domains; i++)
        if (span_is(domain, row->cluster->domains[i]))
            return !row->is_removing;
    return false;
}

bool read_peer_trusts(const Store__PeerRow *row, uint64_t digest)
{
    for (size_t i = 0; row->authorities && i < row->authorities->n_trusted; i++)
        if (row->authorities->trusted[i] == digest)
            return true;
    return false;
}

const char *read_peer_next_authority(const Store__PeerRow *row)
{
    return row->authorities ? row->authorities->next : "";
}
