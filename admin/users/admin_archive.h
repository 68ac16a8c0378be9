/* SPDX-License-Identifier: Apache-2.0 */
/* ArchiveService handlers (services_context.h): message retention and purging. */
#pragma once

#include "proto/rpc/rpc_call.h"

void admin_archive_keep(struct rpc_call *call, const ProtobufCMessage *request);
void admin_archive_purge(struct rpc_call *call, const ProtobufCMessage *request);
