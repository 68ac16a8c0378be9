/* SPDX-License-Identifier: Apache-2.0 */
/* The directory of peered clusters: which cluster is home to a user, a room or a domain.
 *
 * Changes travel in the same queue as messages, so a peer knows a user before the user's first
 * message. A full sync walks the local users and rooms in pages, from a stored cursor.
 *
 * A local user who is enabled for IM, a local room and a served domain always win. Among peers
 * the first claim wins. Further claims are recorded as duplicates, and take over when the
 * winner's claim ends. */
#pragma once

#include "replication/apply/apply.h"

/* Notifies all peers that a local user or room was created, changed or removed. room: NULL if
 * it was removed. */
void apply_homes_user_changed(struct apply *a, struct span user);
void apply_homes_room_changed(struct apply *a, struct span name, const Store__RoomRow *room);

/* The attributes by which a removed entry says what became of the user. Without one, the user
 * may have moved or lost IM. */
#define APPLY_HOMES_DELETED    "deleted"
#define APPLY_HOMES_RENAMED_TO "renamed_to"
#define APPLY_HOMES_FORWARD_S  "forward_seconds"

/* Like apply_homes_user_changed(), with those attributes. is_followed: peers rewrite their
 * references. */
void apply_homes_user_deleted(struct apply *a, struct span user);
void apply_homes_user_renamed(struct apply *a, struct span from, struct span to,
                              bool is_followed, uint64_t forward_s);

/* Announces a local address to one peer, if a full sync may not have reached it yet. */
void apply_homes_introduce(struct apply *a, uint64_t peer, struct span user);

/* Whether several clusters claim the address. */
bool apply_homes_is_duplicate(struct apply *a, struct span address);

/* Stores or removes an entry of a peer. The caller stores the peer's row. */
void apply_homes_claim(struct apply *a, Store__PeerRow *peer,
                       const Peering__DirectoryEntry *entry);

/* Replaces the domains of a peer, whose row already has the new ones. former may be NULL. */
void apply_homes_domains(struct apply *a, const Store__PeerRow *peer,
                         const Peering__ClusterInfo *former);

void apply_homes_receive(struct apply *a, uint64_t id, const Peering__DirectoryPage *page);

/* Begins a full sync to the peer; and queues its next page. The caller stores the row. */
void apply_homes_begin_scan(Store__PeerRow *peer);
void apply_homes_scan(struct apply *a, Store__PeerRow *peer, uint32_t bulk_size);

/* One step of removing a peer's entries. Returns whether none is left. */
bool apply_homes_purge(struct apply *a, Store__PeerRow *peer);
