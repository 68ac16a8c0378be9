/* SPDX-License-Identifier: Apache-2.0 */
/* Counts the compliance record's references to uploaded files. A file with a reference does not
 * expire. Its bytes are not in the store (cluster/transfer/file_store.h). */
#pragma once

#include "presenced/store/v1/store.pb-c.h"

struct apply;

/* Adds a reference. If the file's upload was recorded, fills in *file from that. */
void apply_kept_file_keep(struct apply *a, Store__ComplianceFile *file);
/* Adds one to each upload whose URL is in the row's body, and lists them in the row. URLs can
 * be invented, so a row adds at most APPLY_KEPT_FILE_NEW_MAX files that are not kept yet. */
enum { APPLY_KEPT_FILE_NEW_MAX = 64 };
void apply_kept_file_keep_named(struct apply *a, Store__ComplianceRow *row);
void apply_kept_file_release(struct apply *a, const char *id);

/* Fills in the name and the uploader's present address, if the upload was recorded. */
void apply_kept_file_describe(struct apply *a, Store__ComplianceFile *file);
