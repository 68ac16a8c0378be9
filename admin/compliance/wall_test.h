/* SPDX-License-Identifier: Apache-2.0 */
/* WallService/Test: whether one address may reach another, and why not. Threads: the admin
 * loop.
 */
#pragma once

#include "presenced/admin/v1/wall.pb-c.h"
#include "proto/rpc/rpc_call.h"

void wall_test_answer(struct rpc_call *call, const Admin__TestContactRequest *request);
