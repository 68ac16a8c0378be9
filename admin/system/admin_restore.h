/* SPDX-License-Identifier: Apache-2.0 */
/* BackupService.BeginRestore, ContinueRestore and RestoreService.BeginIsolated
 * (services_context.h): restore a backup as a new cluster with this node as its first member
 * (replication/snapshot/backup_restore.h). */
#pragma once

#include "proto/rpc/rpc_call.h"

void admin_restore_begin(struct rpc_call *call, const ProtobufCMessage *request);
void admin_restore_begin_isolated(struct rpc_call *call, const ProtobufCMessage *request);
void admin_restore_continue(struct rpc_call *call, const ProtobufCMessage *request);
