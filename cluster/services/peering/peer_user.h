/* SPDX-License-Identifier: Apache-2.0 */
/* The directory attributes of users, as they are sent to peer clusters and read back from the
 * entries of peers. Only what a directory search shows is shared, and the labels of teams
 * (read_wall.h).
 *
 * Results live in the arena. Threads: any. */
#pragma once

#include "cluster/services/directory/directory_user.h"

/* Adds the attributes and keys of a local user to an entry. */
void peer_user_describe(const struct statedb_view *view, Peering__DirectoryEntry *entry,
                        struct arena *arena);

Admin__EndUser *peer_user_of_entry(const Peering__DirectoryEntry *entry, struct arena *arena);

/* The settings that decide how peers find our users. Each entry that is sent follows them. */
enum peer_user_policy {
    PEER_USER_HIDDEN = 1 << 0,          /* search.allowed is not `all` */
    PEER_USER_NEEDS_LOGIN = 1 << 1,     /* uds.require_authentication */
    PEER_USER_OVERRIDES_VCARD = 1 << 2, /* directory.override_vcard */
};
unsigned peer_user_policy(const struct statedb_view *view);
bool peer_user_is_searchable(const Peering__DirectoryEntry *entry);
bool peer_user_needs_login(const Peering__DirectoryEntry *entry);

/* The address of another user of the peer who has one of the user's names, which is then in
 * *ret_name; or NULL. */
const char *peer_user_rival(const struct statedb_view *view, uint64_t peer,
                            const Admin__EndUser *user, struct arena *arena,
                            const char **ret_name);

/* A peer's user with another address, whose address or directory URI is the directory URI of a
 * local user. Returns that peer, or 0. */
uint64_t peer_user_with_uri(const struct statedb_view *view, const Admin__EndUser *local,
                            struct arena *arena, Admin__EndUser **ret_user);
