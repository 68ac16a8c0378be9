/* SPDX-License-Identifier: Apache-2.0 */
/* Answers SettingService for the name of a retired setting (setting_history.h). Its present
 * value is accepted, and the other one is refused with the reason. Until the upgrade is
 * finished, the value is also stored, for the nodes that still read it. */
#pragma once

#include "presenced/admin/v1/admin.pb-c.h"

struct rpc_call;

void admin_retired_get(struct rpc_call *call, const Admin__GetSettingRequest *request);
void admin_retired_set(struct rpc_call *call, const Admin__SetSettingRequest *request);
