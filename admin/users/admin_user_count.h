/* SPDX-License-Identifier: Apache-2.0 */
/* UserService.Count handler: the numbers of registered and online users. */
#pragma once

#include "proto/rpc/rpc_call.h"

void admin_user_count_count(struct rpc_call *call, const ProtobufCMessage *request);
