/* SPDX-License-Identifier: Apache-2.0 */
/* Converts a room, member or message of another server to commands: the node's side of
 * admin/users/admin_migration.h. Threads: any, with a view of that thread. */
#pragma once

#include "admin/users/admin_migration.h"

/* Converts call->item, and sets the result and the commands. */
void migration_import_convert(struct admin_migration *call);
