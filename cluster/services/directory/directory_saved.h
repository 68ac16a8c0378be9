/* SPDX-License-Identifier: Apache-2.0 */
/* Removed users and teams in their grace period (read_removal.h), as LDAP and SCIM see them.
 *
 * Both go on changing what a removal has saved, so that its undo brings back no access that has
 * ended meanwhile. Results live in the arena. Errors as in directory_user.h. Threads: any. */
#pragma once

#include "cluster/services/directory/directory_sync.h"
#include "cluster/services/directory/directory_user.h"

struct hashmap;
struct password_hash;

/* NULL if the removal is not of a user of this cluster with a directory entry. */
Admin__EndUser *directory_saved_user(const Store__RemovalRow *row, struct arena *arena);

/* The user with this uuid, also a removed one. *ret_removal is NULL for one that exists. */
int directory_saved_find(const struct statedb_view *view, const char *uuid, struct arena *arena,
                         Admin__EndUser **ret_user, Store__RemovalRow **ret_removal);

/* A membership that an undo would bring back. The user or the team is removed, or both are. */
struct directory_saved_membership {
    struct directory_saved_membership *next;
    uint64_t removal, number;
    const char *account; /* the user's uuid */
    const Store__TeamRow *team;
};

/* Puts those that one removal has saved at the front of the list. Returns 0. */
int directory_saved_memberships(const struct statedb_view *view, uint64_t removal,
                                struct arena *arena, struct directory_saved_membership **list);

/* The teams that are linked to a directory's group. */
struct directory_saved_group {
    const struct hashmap *teams;   /* the names of those that exist */
    directory_sync_names_fn names; /* whether a link is to the group */
    const void *arg;
};

/* Finds the removals that have saved a membership of such a team, also one that is renamed or
 * removed. Sets their IDs, as be64, in the map. Returns 0. */
int directory_saved_removals_of(const struct statedb_view *view,
                                const struct directory_saved_group *group,
                                struct hashmap *removals);

/* The changes. They need LEVEL_AMENDMENTS. */
Store__RemovalChange *directory_saved_leave(const struct directory_saved_membership *membership,
                                            struct arena *arena);
Store__RemovalChange *directory_saved_join(uint64_t removal, const char *team,
                                           struct arena *arena);

/* Stores a changed directory_saved_user(), whose names and references must be the saved ones.
 * It can disable the user, but not enable. password may be NULL. */
Store__RemovalChange *directory_saved_change(const Store__RemovalRow *row,
                                             const Admin__EndUser *user,
                                             const struct password_hash *password,
                                             struct arena *arena);
