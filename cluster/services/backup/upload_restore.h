/* SPDX-License-Identifier: Apache-2.0 */
/* ScheduledBackupService.RestoreUpload: stores the uploaded files of a backup on a new node,
 * one chunk at a time. upload_repair.h gives them their second copy later. */
#pragma once

#include "cluster/services/core/services_module.h"
#include "presenced/admin/v1/backup_schedule.pb-c.h"

extern const struct services_module upload_restore_module;

/* Stores a chunk and ends the call. In a cluster, the file then gets its second copy. */
void upload_restore_store(struct rpc_call *call, const Admin__UploadChunk *request);
