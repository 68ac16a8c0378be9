/* SPDX-License-Identifier: Apache-2.0 */
/* LdapService (ldap.proto), and the start of scheduled syncs. Admin loop only. */
#pragma once

#include "presenced/admin/v1/ldap.pb-c.h"
#include "presenced/admin/v1/object.pb-c.h"
#include "proto/rpc/rpc_call.h"

struct services_context;

void ldap_sync_api_sync(struct rpc_call *call, const Admin__LdapSyncRequest *request);
void ldap_sync_api_cancel(struct rpc_call *call, const Admin__ObjectRequest *request);
void ldap_sync_api_status(struct rpc_call *call, const Admin__ObjectRequest *request);

/* Submits a sync for each directory that is due and not being synced. On the leader.
 * Returns 0 if it has submitted one, or the delay for config_watch_await(). */
uint64_t ldap_sync_api_start_due(struct services_context *services);
