/* SPDX-License-Identifier: Apache-2.0 */
/* A user's IM address: how it is derived, and how it changes.
 *
 * A rename is an edit of EndUser.address. The store does the rest in the same log entry
 * (apply_rename.h). Threads: any. */
#pragma once

#include "cluster/services/directory/directory_user.h"
#include "cluster/services/object/object_edit.h"

#define DIRECTORY_ADDRESS_SCHEME "directory.im_address_scheme"

/* Whether that setting is directory-uri. */
bool directory_address_uses_uri(const struct statedb_view *view);

/* The directory URI as an address if is_uri and the user has one; otherwise the user ID at a
 * domain (NULL: the default one). The result is not validated; NULL if there is none. */
const char *directory_address_derive(const struct statedb_view *view,
                                     const Admin__EndUser *user, bool is_uri,
                                     const char *domain, struct arena *arena);

/* Whether an address is the user's ID at any domain, or the directory URI. */
bool directory_address_is_derived(const Admin__EndUser *user, const char *address,
                                  struct arena *arena);

/* For the stage hook: assigns the address of a new user, or checks a changed one. The user ID,
 * mail address, directory URI and UPN follow a rename if they would keep the former address
 * taken. */
bool directory_address_stage(struct object_edit *edit);

/* At the end of the stage hook: makes edit->op a rename if the address has changed. The
 * operations after it then depend on its success. */
void directory_address_finish(struct object_edit *edit);

/* Adds the changes of objects that name the user. to: the new address; NULL: it is removed. */
void directory_address_update_objects(const struct statedb_view *view,
                                      struct object_batch *batch, const char *from,
                                      const char *to);
