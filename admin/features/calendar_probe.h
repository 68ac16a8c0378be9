/* SPDX-License-Identifier: Apache-2.0 */
/* CalendarServerService/Test: polls the calendar of one user that the server would serve. */
#pragma once

#include "presenced/admin/v1/calendar.pb-c.h"
#include "proto/rpc/rpc_call.h"

void calendar_probe_test(struct rpc_call *call, const Admin__CalendarServerRequest *request);
