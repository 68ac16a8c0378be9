/* SPDX-License-Identifier: Apache-2.0 */
/* User accounts.
 *
 * A change of credentials ends all of the user's sessions except the requesting one. Removing a
 * user removes every key that names the user, including other users' rows; conversations are
 * deleted from both archives. */
#pragma once

#include "base/util/span.h"
#include "presenced/store/v1/store.pb-c.h"

struct apply;

void apply_users_put(struct apply *a, const Store__UserPut *c);
void apply_users_import(struct apply *a, const Store__UserImport *c);
void apply_users_remove(struct apply *a, const Store__UserRemove *c);

/* The account's part of a directory entry change (apply_object.h): validates it, and applies
 * it, creating the account if necessary. */
bool apply_users_is_account(char *user, const Store__ObjectAccount *account);
void apply_users_account(struct apply *a, char *user, const Store__ObjectAccount *account);
/* The same for a moved account without an ObjectRow, which keeps its ID unless that is "". */
void apply_users_account_with_id(struct apply *a, char *user,
                                 const Store__ObjectAccount *account, const char *id);

void apply_users_end_sessions(struct apply *a, char *user);
/* Disables or enables an account, as an administrator does. */
void apply_users_switch(struct apply *a, struct span user, bool is_disabled);

/* Creates an account, without any check. guest may be NULL. */
void apply_users_create(struct apply *a, const Store__UserPut *c, Store__Guest *guest);

/* Level 5. A peer's user has left. Ends the grants of the local account without IM at that
 * address, if there is one. is_removed: also disables that account. */
void apply_users_follow_leaver(struct apply *a, char *user, bool is_removed);

/* Removes only the user's own rows, because the user has moved to a peer cluster. */
void apply_users_remove_own(struct apply *a, char *user);
/* Level 3. The same, but the archive is deleted in steps. */
void apply_users_remove_moved(struct apply *a, char *user);

/* Level 2. Removes a peer's user from contact lists, block lists, archive preferences and rooms
 * here. */
void apply_users_forget_remote(struct apply *a, struct span user);

/* As apply_address_retire(). If a removed user in the grace period had the address, it also
 * removes the address from other users' archive preferences. */
void apply_users_retire_address(struct apply *a, struct span address);

/* Call before an account gets an address. What a peer's former user of that address was granted
 * does not pass to it. */
void apply_users_take_address(struct apply *a, struct span user);

/* Level 4. Stores the row of a removed account again. No earlier grant holds for it. */
void apply_users_restore(struct apply *a, struct span user, Store__UserRow *row);

/* Takes a removed user's address out of archive preferences and the subscribers of PEP nodes.
 */
void apply_users_unlist(struct apply *a, struct span address);
