/* SPDX-License-Identifier: Apache-2.0 */
/* The directory: who the cluster's users are.
 *
 * A change of credentials ends the user's sessions, but for the one that asked (M22).
 * Removing a user removes every trace: no key names the user afterwards, on nobody's side;
 * conversations leave the archives of both. */
#pragma once

#include <stdbool.h>

#include "presenced/store/v1/store.pb-c.h"

struct apply;

void apply_directory_put(struct apply *a, const Store__UserPut *c);
void apply_directory_import(struct apply *a, const Store__UserImport *c);
void apply_directory_remove(struct apply *a, const Store__UserRemove *c);

/* The account's part in a change of a directory entry (object/apply_object.h): whether it is
 * well-formed, and the change itself, which creates the account if need be. */
bool apply_directory_is_account(char *user, const Store__ObjectAccount *account);
void apply_directory_account(struct apply *a, char *user, const Store__ObjectAccount *account);
