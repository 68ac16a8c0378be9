/* SPDX-License-Identifier: Apache-2.0 */
/* BackupService.Open and Read handlers (services_context.h). They serve a point-in-time
 * checkpoint of the cluster's state as files (replication/checkpoint_source.h). The client
 * encrypts them, so the passphrase never reaches the server. */
#pragma once

#include "proto/rpc/rpc_call.h"

void admin_backup_open(struct rpc_call *call, const ProtobufCMessage *request);
void admin_backup_read(struct rpc_call *call, const ProtobufCMessage *request);
