/* SPDX-License-Identifier: Apache-2.0 */
/* ScheduledBackupService.RestoreUpload: stores the uploaded files of a backup on a new node,
 * one chunk at a time. upload_repair.h gives them their second copy later. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module upload_restore_module;
