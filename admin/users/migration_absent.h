/* SPDX-License-Identifier: Apache-2.0 */
/* MigrationService/ListAbsent: the users, contacts and rooms that an earlier migration brought
 * and a later dump lacks. It compares the dates in read_source.h. Admin loop only. */
#pragma once

#include "presenced/admin/v1/migration.pb-c.h"
#include "proto/rpc/rpc_call.h"

void migration_absent_list(struct rpc_call *call, const Admin__ListAbsentRequest *request);
