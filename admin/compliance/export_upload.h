/* SPDX-License-Identifier: Apache-2.0 */
/* Copies an uploaded file into an export, from whichever node has it. Threads: one that runs no
 * loop. */
#pragma once

#include "admin/compliance/export_file.h"
#include "cluster/services/backup/upload_census.h"

/* Writes files/ID/NAME and returns true, or names the file in the manifest as missing. A file
 * that becomes unreadable halfway is the error ERR_NOT_FOUND of the whole export. A node that
 * does not answer is marked in `nodes`, and is not asked again. */
bool export_upload_write(struct export_file *file, struct upload_census *nodes, const char *id,
                         const char *name);
