/* SPDX-License-Identifier: Apache-2.0 */
/* UserService.Import handler (services_context.h): up to 1,000 accounts per call, in one
 * command, with a result for each row. */
#pragma once

#include "proto/rpc/rpc_call.h"

enum { ADMIN_IMPORT_ROWS_MAX = 1000 };

void admin_import_users(struct rpc_call *call, const ProtobufCMessage *request);
