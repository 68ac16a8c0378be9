/* SPDX-License-Identifier: Apache-2.0 */
/* Builds the directory entries of local users and rooms for the queues to peers. Most
 * attributes of a user are added only when the entry is sent (peer_user.h). */
#pragma once

#include "replication/apply/apply.h"

/* Whether peers know the account. row may be NULL. */
static inline bool apply_own_entry_is_listed(const Store__UserRow *row)
{
    return row && !row->is_im_disabled && !row->guest;
}

/* row: NULL if there is none, which makes a removed entry. */
Peering__DirectoryEntry *apply_own_entry_user(struct apply *a, struct span user,
                                              const Store__UserRow *row);
Peering__DirectoryEntry *apply_own_entry_room(struct apply *a, struct span name,
                                              const Store__RoomRow *row);

/* Adds one of at most two attributes to a removed entry. */
void apply_own_entry_add(struct apply *a, Peering__DirectoryEntry *entry, const char *name,
                         struct span value);

/* The attributes by which a removed entry says what became of the user. Without one, the user
 * may have moved or lost IM. */
#define APPLY_OWN_ENTRY_DELETED    "deleted"
#define APPLY_OWN_ENTRY_RESTORABLE "restorable" /* with "deleted": the account may return */
#define APPLY_OWN_ENTRY_RENAMED_TO "renamed_to"
#define APPLY_OWN_ENTRY_FORWARD_S  "forward_seconds"

/* The user had moved when a subscription stanza came, so its sender must compare. */
#define APPLY_OWN_ENTRY_MISSED "missed"

/* The account has moved to this cluster, so another with its ID is no namesake. */
#define APPLY_OWN_ENTRY_MOVED "moved"

/* In a repair: the cluster knows of no user at the address, here or elsewhere. */
#define APPLY_OWN_ENTRY_ABSENT "absent"

/* Level 3: an entry has this attribute, in hexadecimal. The version is odd, and changes with
 * anything that the entry has when it is sent. It is 0 if there is no entry. */
#define APPLY_OWN_ENTRY_VERSION "version"
bool apply_own_entry_shows_setting(const char *name);
uint64_t
apply_own_entry_policy_version(struct apply *a); /* of the settings that entries show */
uint64_t apply_own_entry_user_version(struct apply *a, struct span user,
                                      const Store__UserRow *row, uint64_t policy);
uint64_t apply_own_entry_room_version(const Store__RoomRow *row);

/* The present entry for a local address, as a repair sends it. */
Peering__DirectoryEntry *apply_own_entry_at(struct apply *a, Peering__DirectoryEntry__Kind kind,
                                            struct span address);
