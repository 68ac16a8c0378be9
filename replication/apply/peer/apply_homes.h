/* SPDX-License-Identifier: Apache-2.0 */
/* The directory of peered clusters: which cluster is home to a user, a room or a domain.
 *
 * Changes travel in the same queue as messages, so a peer knows a user before the user's first
 * message. A comparison (apply_compare.h) repairs what was missed. Peers of earlier releases
 * get a full sync instead, which walks the local users and rooms in pages.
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

/* The same for the users of a list, whose entries have their teams. */
void apply_homes_teams_changed(struct apply *a, const struct apply_regrouped *note);

/* The account's ID in a peer's entry. It is "" without a version, because the IDs of earlier
 * releases do not last. */
const char *apply_homes_account(const Peering__DirectoryEntry *entry);

/* An existing local account has got or lost IM, and with it the address. */
void apply_homes_im_changed(struct apply *a, struct span user, bool is_enabled);

/* Like apply_homes_user_changed(), with the reason (apply_own_entry.h). is_followed: peers
 * rewrite their references. */
void apply_homes_user_deleted(struct apply *a, struct span user);
void apply_homes_user_renamed(struct apply *a, struct span from, struct span to,
                              bool is_followed, uint64_t forward_s);

/* Announces a local address to one peer, if a full sync may not have reached it yet. */
void apply_homes_introduce(struct apply *a, uint64_t peer, struct span user);

/* Whether several clusters claim the address. */
bool apply_homes_is_duplicate(struct apply *a, struct span address);

/* A subscription stanza of a->peer was refused, because its recipient has moved away. Requests
 * a comparison between the sender's and the recipient's clusters. */
void apply_homes_missed_recipient(struct apply *a, struct span user);

/* Whether a peer claims a local user's address, and may do so for the same account. */
bool apply_homes_is_at_peer(struct apply *a, struct span user);

/* Stores or removes an entry of a peer. The caller stores the peer's row. */
void apply_homes_claim(struct apply *a, Store__PeerRow *peer,
                       const Peering__DirectoryEntry *entry);

/* Replaces the domains of a peer, whose row already has the new ones. former may be NULL. */
void apply_homes_domains(struct apply *a, const Store__PeerRow *peer,
                         const Peering__ClusterInfo *former);

void apply_homes_receive(struct apply *a, uint64_t id, const Peering__DirectoryPage *page);

/* Requests a comparison, or begins a full sync to a peer of an earlier release. The caller
 * stores the row. */
void apply_homes_begin_sync(struct apply *a, Store__PeerRow *peer);

/* One step of removing a peer's entries. Returns whether none is left. */
bool apply_homes_purge(struct apply *a, Store__PeerRow *peer);
