/* SPDX-License-Identifier: Apache-2.0 */
/* Copies an uploaded file into an export, from whichever node has it. Threads: one that runs no
 * loop. */
#pragma once

#include "admin/compliance/export_file.h"
#include "cluster/services/backup/upload_census.h"

enum export_upload_outcome {
    EXPORT_UPLOAD_WRITTEN,
    EXPORT_UPLOAD_MISSING,
    EXPORT_UPLOAD_UNUSED
};

/* Writes files/ID/NAME, or names the file in the manifest: as an unused slot if every node
 * says that it lacks the file and !is_used, or else as missing. A file that becomes unreadable
 * halfway is the error ERR_NOT_FOUND of the whole export. A node that does not answer is marked
 * in `nodes`, and is not asked again. */
enum export_upload_outcome export_upload_write(struct export_file *file,
                                               struct upload_census *nodes, const char *id,
                                               const char *name, bool is_used);
