/* SPDX-License-Identifier: Apache-2.0 */
/* TeamService handlers (services_context.h): teams, which are groups of users with a shared
 * policy. */
#pragma once

#include "cluster/services/core/services_module.h"
#include "presenced/admin/v1/admin.pb-c.h"
#include "proto/rpc/rpc_call.h"

extern const struct services_module directory_team_rpc_module;

/* Fills in the user's teams and the resulting archive policy. */
void directory_team_rpc_fill(struct rpc_call *call, Admin__User *user);
