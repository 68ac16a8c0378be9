/* SPDX-License-Identifier: Apache-2.0 */
/* Reads of peer clusters, their directories and their queues (peering_store.proto).
 *
 * All rows are in the column family `mentions`, under the empty name and the tag 'P':
 *
 *   'i'                          PeeringRow
 *   'f'                          FederationRow
 *   'l'                          PeerListRow; may be absent
 *   'p' peer:u64                 PeerRow
 *   'q' peer:u64                 PeerQueueRow
 *   'o' peer:u64 position:u64    PeerOutboxRow
 *   'e' peer:u64 kind address\0  DirectoryEntry, as the peer sent it
 *   'h' address\0                u64: the peer that is home to a user, room or domain
 *   'x' address\0                several clusters claim it; not empty: a subscription was
 * refused 'w' word\0 address\0 peer    empty: a search word; not written from level 3 on 'k'
 * key\0 address\0 peer     empty: a user ID, mail address or directory URI 'm' user\0
 * PeerMoveRow 'c' peer:u64                 PeerComparisonRow 'a' peer:u64 ID\0            the
 * address of the peer's account with that ID 'g' ID\0                     the address that has
 * this AddressRow.lost_account 's' peer:u64 address\0       empty: rows about the address go
 * once the users are compared 'M' peer:u64 user\0          empty: that move to the peer is
 * pending 'u' peer:u64 room\0          u64: the last RoomUpdate.sequence sent or received 'n'
 * peer:u64 room\0 session  PeerRoomEntryRow
 *
 * Rows live in the given arena. A row that cannot be read counts as absent; the replica stops
 * the node on storage errors. Callbacks return false to stop. Threads: any. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/util/arena.h"
#include "base/util/strbuf.h"
#include "presenced/store/v1/store.pb-c.h"
#include "replication/read/read_cursor.h"

struct statedb_view;

enum read_peer_tag {
    READ_PEER_IDENTITY = 'i',
    READ_PEER_FEDERATION = 'f',
    READ_PEER_LIST = 'l',
    READ_PEER_ROW = 'p',
    READ_PEER_QUEUE = 'q',
    READ_PEER_OUTBOX = 'o',
    READ_PEER_ENTRY = 'e',
    READ_PEER_HOME = 'h',
    READ_PEER_DUPLICATE = 'x',
    READ_PEER_WORD = 'w',
    READ_PEER_KEY = 'k',
    READ_PEER_MOVE = 'm',
    READ_PEER_COMPARISON = 'c',
    READ_PEER_ACCOUNT = 'a',
    READ_PEER_LOST_ACCOUNT = 'g',
    READ_PEER_UNCLAIMED = 's',
    READ_PEER_PENDING_MOVE = 'M',
    READ_PEER_ROOM_SEQUENCE = 'u',
    READ_PEER_ROOM_ENTRY = 'n',
};

enum { READ_PEER_COUNT_MAX = 64 };

/* Key encoders; they clear `key`. A peer of 0 and an address of SPAN_NONE are left out. */
void read_peer_key(struct strbuf *key, enum read_peer_tag tag, uint64_t peer,
                   struct span address);
void read_peer_entry_key(struct strbuf *key, uint64_t peer, Peering__DirectoryEntry__Kind kind,
                         struct span address);

/* These return NULL if the row does not exist. */
Store__PeeringRow *read_peer_identity(const struct statedb_view *view, struct arena *arena);
Store__FederationRow *read_peer_federation(const struct statedb_view *view,
                                           struct arena *arena);
Store__PeerRow *read_peer(const struct statedb_view *view, uint64_t peer, struct arena *arena);
Store__PeerQueueRow *read_peer_queue(const struct statedb_view *view, uint64_t peer,
                                     struct arena *arena);
Store__PeerMoveRow *read_peer_move(const struct statedb_view *view, struct span user,
                                   struct arena *arena);
Peering__DirectoryEntry *read_peer_entry(const struct statedb_view *view, uint64_t peer,
                                         Peering__DirectoryEntry__Kind kind,
                                         struct span address, struct arena *arena);

/* Whether all of the peer's nodes have command level 3, so that it takes the newer items. */
bool read_peer_is_current(const Store__PeerRow *row);

/* Never NULL. */
Store__PeerComparisonRow *read_peer_comparison(const struct statedb_view *view, uint64_t peer,
                                               struct arena *arena);
/* Whether a comparison or a full sync is due or under way; and whether the step SCAN would
 * advance it. */
bool read_peer_is_syncing(const struct statedb_view *view, const Store__PeerRow *row);
bool read_peer_can_scan(const struct statedb_view *view, const Store__PeerRow *row);

/* The value of an attribute; NULL if there is none, or no entry. */
const char *read_peer_attribute(const Peering__DirectoryEntry *entry, const char *name);

/* The first 8 bytes of the SHA-256, big-endian. */
uint64_t read_peer_hash(struct span bytes);
/* Identifies a CA by its PEM text, as in Authorities.trusted. */
uint64_t read_peer_digest(const char *authority);
/* Whether the peer has said that it trusts that CA. */
bool read_peer_trusts(const Store__PeerRow *row, uint64_t digest);
/* The CA that the peer has announced as its next one, or "". */
const char *read_peer_next_authority(const Store__PeerRow *row);

/* NULL if there is no peer. */
const Store__PeerListRow *read_peer_ids(const struct statedb_view *view, struct arena *arena);
struct read_peer_list {
    Store__PeerRow *rows[READ_PEER_COUNT_MAX];
    size_t count;
};
struct read_peer_list read_peer_all(const struct statedb_view *view, struct arena *arena);

/* The peer that is home to a bare address or a domain, or 0. */
uint64_t read_peer_home(const struct statedb_view *view, struct span address);

/* Queued items after a position. size: bytes of the stored row. */
typedef bool (*read_peer_item_fn)(const Store__PeerOutboxRow *row, size_t size, void *arg);
void read_peer_outbox(const struct statedb_view *view, uint64_t peer, uint64_t after,
                      struct arena *arena, read_peer_item_fn each, void *arg);
struct read_peer_outbox {
    struct read_cursor cursor;
    struct arena *arena;
    size_t size;
    const Store__PeerOutboxRow *row; /* in the arena */
};
struct read_peer_outbox read_peer_outbox_open(const struct statedb_view *view, uint64_t peer,
                                              uint64_t after, struct arena *arena, int *ret_rc);
bool read_peer_outbox_next(struct read_peer_outbox *it);

/* The entries of one kind that begin with a prefix and that their peer is home to: by peer,
 * then by address. Entries are borrowed. */
typedef bool (*read_peer_entry_fn)(uint64_t peer, const Peering__DirectoryEntry *entry,
                                   void *arg);
void read_peer_entries(const struct statedb_view *view, Peering__DirectoryEntry__Kind kind,
                       struct span prefix, read_peer_entry_fn each, void *arg);

/* The users with exactly that key (READ_PEER_KEY). */
void read_peer_search(const struct statedb_view *view, struct span text,
                      read_peer_entry_fn each, void *arg);

/* Addresses that several clusters claim, after one (empty: from the first). */
typedef bool (*read_peer_address_fn)(struct span address, void *arg);
void read_peer_duplicates(const struct statedb_view *view, struct span after,
                          read_peer_address_fn each, void *arg);
