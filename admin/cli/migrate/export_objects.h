/* SPDX-License-Identifier: Apache-2.0 */
/* Creates the configuration objects of a table of Unified CM's export. An object that exists is
 * left as it is, so a later wave does not undo an administrator's changes. */
#pragma once

#include "admin/cli/migrate/export_files.h"
#include "proto/rpc/object/object_kind.h"

struct export_objects {
    struct migration *m;
    struct hashmap planned; /* in a dry run: the objects that would have been created */
};

/* Stops the migration if the file does not have the table's layout. */
void export_objects_check(struct migration *m, const struct export_files_entry *entry);

void export_objects_import(struct export_objects *o, const struct export_files_entry *entry);

bool export_objects_is_planned(const struct export_objects *o, const struct object_kind *kind,
                               const char *name);

void export_objects_done(struct export_objects *o);
