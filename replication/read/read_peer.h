/* SPDX-License-Identifier: Apache-2.0 */
/* Reads of peer clusters, their directories and their queues (peering_store.proto).
 *
 * All rows are in the column family `mentions` (docs/internals/keyspace.md).
 *
 * Rows live in the given arena. A row that cannot be read counts as absent; the replica stops
 * the node on storage errors. Callbacks return false to stop. Threads: any. */
#pragma once

#include <stdint.h>

#include "base/util/arena.h"
#include "base/util/strbuf.h"
#include "presenced/store/v1/store.pb-c.h"
#include "replication/read/read_cursor.h"
#include "replication/state/keyspace_tag.h"

struct statedb_view;

enum { READ_PEER_COUNT_MAX = 64 };

/* Key encoders; they clear `key`. A peer of 0 and an address of SPAN_NONE are left out. */
void read_peer_key(struct strbuf *key, enum keyspace_peer tag, uint64_t peer,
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
/* Whether both clusters have level 4, so that the peer takes its items. row may be NULL. */
bool read_peer_has_features(const Store__PeerRow *row);
/* The policy of a peer that federates together with its peers, or NULL. row may be NULL. */
const Peering__FederationPolicy *read_peer_federation_policy(const Store__PeerRow *row);
/* Whether all downloads at the peer need a login; and whether it scans uploads. row may be
 * NULL.
 */
bool read_peer_has_private_files(const Store__PeerRow *row);
bool read_peer_scans_files(const Store__PeerRow *row);
/* Whether the peer has the domain, alone or together with other clusters. */
bool read_peer_serves(const Store__PeerRow *row, struct span domain);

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
struct read_peer_outbox {
    struct read_cursor cursor;
    struct arena *arena;
    size_t size;
    const Store__PeerOutboxRow *row; /* in the arena */
};
struct read_peer_outbox read_peer_outbox_open(const struct statedb_view *view, uint64_t peer,
                                              uint64_t after, struct arena *arena, int *ret_rc);
bool read_peer_outbox_next(struct read_peer_outbox *it);

/* The first of them, or NULL. */
const Peering__Item *read_peer_next_item(const struct statedb_view *view, uint64_t peer,
                                         uint64_t after, struct arena *arena);

/* The entries of one kind that begin with a prefix and that their peer is home to: by peer,
 * then by address. Entries are borrowed. */
typedef bool (*read_peer_entry_fn)(uint64_t peer, const Peering__DirectoryEntry *entry,
                                   void *arg);
void read_peer_entries(const struct statedb_view *view, Peering__DirectoryEntry__Kind kind,
                       struct span prefix, read_peer_entry_fn each, void *arg);

/* The users with exactly that key (KEYSPACE_PEER_KEY). */
void read_peer_search(const struct statedb_view *view, struct span text,
                      read_peer_entry_fn each, void *arg);

/* Addresses that several clusters claim, after one (empty: from the first). */
typedef bool (*read_peer_address_fn)(struct span address, void *arg);
void read_peer_duplicates(const struct statedb_view *view, struct span after,
                          read_peer_address_fn each, void *arg);
