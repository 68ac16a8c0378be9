/* SPDX-License-Identifier: Apache-2.0 */
/* Which changes of an existing user a role may make, so that no role leads to a higher one or
 * to another person's messages. The exception is the reset of a local password (SECURITY.md).
 *
 * - An account with a role needs that role.
 * - Only an LDAP sync or SCIM changes the fields that it fills. Once the user's entry is gone,
 *   the role operator may too.
 * - A name by which another system logs a user in needs the role operator. The caller could
 *   otherwise give the account a name that the caller has in that system.
 * - So do the address of a synced user, and an address that forwards to a renamed user. Whoever
 *   gets it also gets the messages that are still meant for its last holder.
 * - A SIP password needs the role operator if LDAP checks the user's password.
 * - Enabling a user whom a SCIM source has disabled or deleted needs the role operator.
 *
 * Threads: any, unless a function takes a call. */
#pragma once

#include "cluster/services/object/object_edit.h"
#include "proto/rpc/object/kinds_directory.h"

struct rpc_call;

/* For the stage hook, once the new address and the names that follow it are known. */
bool directory_guard_allows(struct object_edit *edit);

/* Whether the role may give this address to the user who has `former`, or with "" to a new one.
 */
bool directory_guard_allows_address(const struct statedb_view *view, enum rpc_role role,
                                    const char *address, const char *former,
                                    struct object_error *error);

/* Whether the caller may enable the user with this address. If not, fails the call. */
bool directory_guard_may_enable(struct rpc_call *call, const char *address);

/* The user's synced fields that the role may not change. The list lives in the arena. */
size_t directory_guard_read_only_fields(const struct statedb_view *view,
                                        const Admin__EndUser *user, enum rpc_role role,
                                        struct arena *arena, char ***ret_fields);
