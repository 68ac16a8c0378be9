/* SPDX-License-Identifier: Apache-2.0 */
/* The user directory: an EndUser for every account.
 *
 * An entry is stored under the user's IM address, which never changes; the user ID is a unique
 * index and may. An account without an entry (made by `user add`, or by an earlier release)
 * reads as one with defaults: home cluster, enabled for IM, and the local part as its user ID
 * (outside the default domain, or when that ID is taken: the whole address). User IDs, mail
 * addresses and directory URIs compare without regard to case.
 *
 * To create or change a user, fill an object_edit for kinds_directory_user and call
 * object_edit_stage() (object_edit.h); a new one starts from object_rules_new().
 *
 * Lookups return 1 found, 0 not there; walks 0; all of them ERR_STORAGE or ERR_CORRUPT. Users
 * live in the given arena. No quorum is needed. Threads: any. */
#pragma once

#include "cluster/services/object/object_store.h"
#include "proto/rpc/object/kinds_directory.h"
#include "proto/rpc/rpc_table.h"

/* By prepared bare IM address. */
int directory_user_by_address(const struct statedb_view *view, struct span address,
                              struct arena *arena, Presenced__Admin__V1__EndUser **ret_user);

/* By user ID. */
int directory_user_by_id(const struct statedb_view *view, struct span user_id,
                         struct arena *arena, Presenced__Admin__V1__EndUser **ret_user);

/* By "uuid", "directory_uri", "ldap_id" or "mail"; a mail address that several users have finds
 * none of them. */
int directory_user_by_field(const struct statedb_view *view, const char *field,
                            struct span value, struct arena *arena,
                            Presenced__Admin__V1__EndUser **ret_user);

/* By a name as typed by a user: user ID, IM address, directory URI or mail, in this order. */
int directory_user_find(const struct statedb_view *view, struct span name, struct arena *arena,
                        Presenced__Admin__V1__EndUser **ret_user);

/* All users in the order of their addresses, after an address (empty: from the first). The
 * callback gets a borrowed EndUser. */
int directory_user_list(const struct statedb_view *view, struct span after,
                        object_store_fn each, void *arg);

/* Whether the user may start an IM session here. */
static inline bool directory_user_has_im(const Presenced__Admin__V1__EndUser *user)
{
    return user->home_cluster && user->im_enabled && !user->disabled;
}

/* A user ID as the local part of an address (XEP-0106, then nodeprep), which is also the form
 * in which IDs are compared. NULL if it has a character that is invalid in an address. */
const char *directory_user_fold_id(struct span user_id, struct arena *arena);

/* The role of an enabled user, or RPC_ROLE_UNSET. */
enum rpc_role directory_user_role(const struct statedb_view *view, struct span user);
