/* SPDX-License-Identifier: Apache-2.0 */
/* Counts the compliance record's references to uploaded files. A file with a reference does not
 * expire. Its bytes are not in the store (cluster/transfer/filestore.h). */
#pragma once

#include "presenced/store/v1/store.pb-c.h"

struct apply;

/* Adds a reference. If the file's upload was recorded, fills in *file from that. */
void apply_keptfile_keep(struct apply *a, Store__ComplianceFile *file);
/* Adds one to each upload whose URL is in the row's body, and lists them in the row. */
void apply_keptfile_keep_named(struct apply *a, Store__ComplianceRow *row);
void apply_keptfile_release(struct apply *a, const char *id);

/* Notes the download of a kept file, and fills in its name and uploader. */
void apply_keptfile_downloaded(struct apply *a, Store__ComplianceFile *file,
                               char *client_address);
