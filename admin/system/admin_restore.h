/* SPDX-License-Identifier: Apache-2.0 */
/* BackupService.BeginRestore, ContinueRestore and RestoreService.BeginIsolated
 * (services_context.h): restore a backup as a new cluster with this node as its first member
 * (replication/snapshot/backup_restore.h). */
#pragma once

#include "cluster/services/core/services_module.h"
#include "presenced/admin/v1/backup.pb-c.h"
#include "proto/rpc/rpc_call.h"

extern const struct services_module admin_restore_module;
void admin_restore_begin_isolated(struct rpc_call *call, const Admin__Backup *request);
