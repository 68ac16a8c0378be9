/* SPDX-License-Identifier: Apache-2.0 */
/* NodeService.TakeOver: one node of a pair continues alone (replication/pair.h). */
#pragma once

#include "presenced/admin/v1/admin.pb-c.h"

struct rpc_call;

void admin_takeover_handle(struct rpc_call *call, const Admin__TakeOverNodeRequest *request);
