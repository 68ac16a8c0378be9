/* SPDX-License-Identifier: Apache-2.0 */
/* UserService.Export and Restore handlers (services_context.h): migration of users from and to
 * other servers (XEP-0227). The node reads and writes the XML (admin_hooks.h). */
#pragma once

#include "proto/rpc/rpc_call.h"

void admin_xep0227_export(struct rpc_call *call, const ProtobufCMessage *request);
void admin_xep0227_restore(struct rpc_call *call, const ProtobufCMessage *request);
