/* SPDX-License-Identifier: Apache-2.0 */
/* ScheduledBackupService (backup_schedule.proto), except RestoreUpload. Admin loop only. */
#pragma once

#include "presenced/admin/v1/backup.pb-c.h"
#include "presenced/admin/v1/backup_schedule.pb-c.h"
#include "proto/rpc/rpc_call.h"

void backup_api_status(struct rpc_call *call, const Admin__BackupStatusRequest *request);
void backup_api_list(struct rpc_call *call, const Admin__BackupStatusRequest *request);
void backup_api_start(struct rpc_call *call, const Admin__BackupRunRequest *request);
void backup_api_verify(struct rpc_call *call, const Admin__BackupRunRequest *request);
void backup_api_cancel(struct rpc_call *call, const Admin__BackupRunRequest *request);
void backup_api_record(struct rpc_call *call, const Admin__RecordBackupRequest *request);
