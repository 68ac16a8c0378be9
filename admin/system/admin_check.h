/* SPDX-License-Identifier: Apache-2.0 */
/* CheckService: runs the checks of the node and of the cluster's nodes, and then those of the
 * modules (check_report.h). */
#pragma once

#include "proto/rpc/rpc_call.h"

void admin_check_run(struct rpc_call *call, const ProtobufCMessage *request);
void admin_check_problems(struct rpc_call *call, const ProtobufCMessage *request);
