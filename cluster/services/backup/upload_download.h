/* SPDX-License-Identifier: Apache-2.0 */
/* BackupService.ListUploads and ReadUpload: the uploaded files of all nodes, for a backup file.
 * Other nodes' files pass through this one without being stored. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module upload_download_module;
