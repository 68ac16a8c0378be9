/* SPDX-License-Identifier: Apache-2.0 */
/* The user directory: an EndUser for every account.
 *
 * An entry is stored under the user's IM address, which a rename changes (directory_address.h);
 * the user ID is a unique index. An account without an entry (made by `user add`, or by an
 * earlier release) reads as one with defaults: home cluster, enabled for IM, and the local part
 * as its user ID (outside the default domain, or when that ID is taken: the whole address).
 * User IDs, mail addresses and directory URIs compare without regard to case.
 *
 * Guests are not in the directory. Only the lookups by address and directory_user_resolve()
 * find them.
 *
 * To create or change a user, fill an object_edit for kinds_directory_user and call
 * object_edit_stage() (object_edit.h); a new one starts from object_rules_new().
 *
 * Lookups return 1 found, 0 not there; walks 0; all of them ERR_STORAGE or ERR_CORRUPT. Users
 * live in the given arena. No quorum is needed. Threads: any. */
#pragma once

#include "cluster/services/object/object_store.h"
#include "proto/rpc/object/kinds_directory.h"
#include "proto/rpc/object/object_value.h"
#include "proto/rpc/rpc_table.h"
#include "replication/read/read.h"

/* By prepared bare IM address. */
int directory_user_by_address(const struct statedb_view *view, struct span address,
                              struct arena *arena, Admin__EndUser **ret_user);

/* The same with an account row that the caller has read. */
int directory_user_of_account(const struct statedb_view *view, struct span address,
                              const Store__UserRow *account, struct arena *arena,
                              Admin__EndUser **ret_user);

/* Makes a stored entry say whether and why the user is disabled. The account row decides that,
 * because `user disable` and `user enable` change only that row. */
void directory_user_follow_account(Admin__EndUser *user, const Store__UserRow *account);

/* By user ID alone. This and the next function match records of other systems, which say which
 * field they mean. A name that somebody typed goes to the resolver. */
int directory_user_by_id(const struct statedb_view *view, struct span user_id,
                         struct arena *arena, Admin__EndUser **ret_user);

/* By "uuid", "directory_uri", "user_principal_name", "ldap_id" or "mail"; a mail address that
 * several users have finds none of them. The uuid of an account without an entry is found in
 * the directory index, so that lookup waits while the index is read. */
int directory_user_by_field(const struct statedb_view *view, const char *field,
                            struct span value, struct arena *arena, Admin__EndUser **ret_user);

/* The resolver. A name is a user ID, an IM address, a directory URI, a UPN or a mail address;
 * an address in the default domain may lack the domain, and any name may have "@DEFAULT-DOMAIN"
 * appended. directory_name.h keeps these unique, but earlier releases did not. So a mail
 * address counts only if the name is nobody's in another way, and a name with the appended
 * domain only after that; neither counts for the address of a peer's user. If two users remain,
 * the name is ambiguous and finds nobody.
 *
 * directory_user_find() is for logins and for what clients send. A whole IM address always
 * finds its account, and an ambiguous name is logged. directory_user_resolve() is for
 * administrators. It also takes "{UUID}", and fills ret_error unless it returns 1: NOT_FOUND,
 * or FAILED_PRECONDITION with both users of an ambiguous name. */
int directory_user_find(const struct statedb_view *view, struct span name, struct arena *arena,
                        Admin__EndUser **ret_user);
int directory_user_resolve(const struct statedb_view *view, struct span name,
                           struct arena *arena, Admin__EndUser **ret_user,
                           struct object_error *ret_error);

/* The accounts that have a name, each once, among which the resolver chooses. Returns 0. */
enum { DIRECTORY_USER_HOLDERS_MAX = 4 };
struct directory_user_holder {
    const char *address;
    const char *field, *title; /* where the name is: "name", "user ID" */
    unsigned rank;             /* the lowest comes first, and wins */
};
struct directory_user_holders {
    struct directory_user_holder at[DIRECTORY_USER_HOLDERS_MAX];
    size_t count;
};
int directory_user_holders(const struct statedb_view *view, struct span name,
                           struct arena *arena, struct directory_user_holders *ret_holders);

/* Loops over all users in the order of their addresses, after an address (empty: from the
 * first). It declares `user` as a borrowed EndUser, like OBJECT_EACH. */
#define DIRECTORY_USER_EACH(user, view, after, ret_rc)                                         \
    OBJECT_LOOP_OF(directory_user, Admin__EndUser, user,                                       \
                   directory_user_open(view, after, ret_rc))

struct directory_user_iterator {
    bool has_begun;
    struct read_users accounts;
    struct arena arena; /* holds one user at a time */
};

struct directory_user_iterator directory_user_open(const struct statedb_view *view,
                                                   struct span after, int *ret_rc);
const Admin__EndUser *directory_user_next(struct directory_user_iterator *it);
void directory_user_close(struct directory_user_iterator *it);

/* The same walk as the kind's `list` hook (object_edit.h). */
int directory_user_list(const struct statedb_view *view, struct span after,
                        object_store_fn each, void *arg);

/* Whether the user may start an IM session here. */
static inline bool directory_user_has_im(const Admin__EndUser *user)
{
    return user->home_cluster && user->im_enabled && !user->disabled;
}

/* A user ID as the local part of an address (XEP-0106, then nodeprep), which is also the form
 * in which IDs are compared. NULL if it has a character that is invalid in an address. */
const char *directory_user_fold_id(struct span user_id, struct arena *arena);

/* Reverses the escapes of directory_user_fold_id(), which XMPP clients apply too. */
struct span directory_user_unescape(struct span name, struct arena *arena);

/* The part of a name before its last '@'; the whole name if it has none. */
struct span directory_user_local_part(struct span name);

/* NAME@DOMAIN as a prepared address, with NAME folded like a user ID; or NULL. */
const char *directory_user_fold_address(struct span name, struct arena *arena);

/* The role of an enabled user, or RPC_ROLE_UNSET. */
enum rpc_role directory_user_role(const struct statedb_view *view, struct span user);

/* The name that lists show and sort by; may be empty. person may be NULL. */
char *directory_user_full_name(const Admin__EndUser *entry, const Store__Person *person,
                               struct arena *arena);
