/* SPDX-License-Identifier: Apache-2.0 */
/* RosterService handlers (services_context.h): inspect and manage contact lists. */
#pragma once

#include "proto/rpc/rpc_call.h"

void admin_roster_link(struct rpc_call *call, const ProtobufCMessage *request);
void admin_roster_list(struct rpc_call *call, const ProtobufCMessage *request);
