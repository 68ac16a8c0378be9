/* SPDX-License-Identifier: Apache-2.0 */
/* Daily upload quotas per user, and whose each file is. The files themselves are not in the
 * store (cluster/transfer/file_store.h). */
#pragma once

#include "presenced/store/v1/store.pb-c.h"

struct apply;

/* Minimum size charged per file, which also limits the number of small files. */
enum { APPLY_UPLOAD_SIZE_MIN = 16 * 1024 };

/* Ends the slots of the account with this ID; "" is nobody. An erasure also ends its files
 * (read_upload.h). */
void apply_upload_revoke(struct apply *a, const char *account, bool is_erased);

void apply_upload_grant(struct apply *a, const Store__UploadGrant *c);
