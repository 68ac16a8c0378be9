/* SPDX-License-Identifier: Apache-2.0 */
/* TelephonyClusterService/Test: makes the AXL request of a key sync, and discards the keys. */
#pragma once

#include "presenced/admin/v1/telephony.pb-c.h"
#include "proto/rpc/rpc_call.h"

void telephony_probe_test(struct rpc_call *call, const Admin__TelephonyClusterRequest *request);
