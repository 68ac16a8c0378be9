/* SPDX-License-Identifier: Apache-2.0 */
/* Rules for changes that an administrator makes to a user who is synced from LDAP or SCIM.
 * Threads: any. */
#pragma once

#include "cluster/services/object/object_edit.h"
#include "proto/rpc/object/kinds_directory.h"

/* False if a local password would have no effect, because the user's is checked by LDAP bind.
 */
bool directory_ldap_allows_password(const struct statedb_view *view, const Admin__EndUser *user,
                                    struct object_error *ret_error);

/* For the stage hook: carries out convert_to_local, then applies the rule above. */
bool directory_ldap_stage(struct object_edit *edit);
