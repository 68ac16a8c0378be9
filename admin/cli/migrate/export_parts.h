/* SPDX-License-Identifier: Apache-2.0 */
/* Two parts of `migrate cisco` (migration.h): Unified CM's export, and the contact lists of IM
 * and Presence. Users and contacts are imported by a series of bulk jobs, each small enough for
 * its report to list every refusal. */
#pragma once

#include "admin/cli/migrate/migration.h"

bool export_parts_is_export(const char *path);
void export_parts_run_export(struct migration *m, char *const *paths, size_t count);

bool export_parts_is_contact_list(const char *path);
void export_parts_run_contact_lists(struct migration *m, char *const *paths, size_t count);
