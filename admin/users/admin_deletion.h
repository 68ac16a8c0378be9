/* SPDX-License-Identifier: Apache-2.0 */
/* DeletionService handlers (services_context.h): list, restore and erase what is in its grace
 * period. Restoring needs the role admin, because it brings back messages and roles. */
#pragma once

#include "cluster/services/core/services_module.h"
#include "replication/read/read_removal.h"

extern const struct services_module admin_deletion_module;

/* Whether a user, room or team has the name now, here or at a peer. */
bool admin_deletion_is_taken(const struct statedb_view *view, Store__RemovalSubject__Kind kind,
                             const char *name);
