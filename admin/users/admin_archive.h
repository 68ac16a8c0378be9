/* SPDX-License-Identifier: Apache-2.0 */
/* ArchiveService handlers (admin_api.h): message retention and purging. */
#pragma once

#include "presenced/store/v1/store.pb-c.h"
#include "proto/rpc/rpc_call.h"

void admin_archive_keep(struct rpc_call *call, const ProtobufCMessage *request);
void admin_archive_purge(struct rpc_call *call, const ProtobufCMessage *request);

/* Formats a policy in the arena: "standard", "off", "forever", "hold", "30". */
char *admin_archive_policy(struct arena *arena, const Store__ArchivePolicy *policy);
