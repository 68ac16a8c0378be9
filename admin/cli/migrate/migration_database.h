/* SPDX-License-Identifier: Apache-2.0 */
/* The part of the migration that reads dumps of Cisco's external database: rooms, then their
 * members, then the messages (migration_history.h). */
#pragma once

#include "admin/cli/migrate/migration.h"

bool migration_database_accepts(const char *path);
void migration_database_run(struct migration *m, char *const *paths, size_t count);
