/* SPDX-License-Identifier: Apache-2.0 */
/* AnnouncementService handlers (services_context.h): announcements to all users. */
#pragma once

#include "proto/rpc/rpc_call.h"

void admin_announcement_send(struct rpc_call *call, const ProtobufCMessage *request);
void admin_announcement_list(struct rpc_call *call, const ProtobufCMessage *request);
