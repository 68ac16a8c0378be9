/* SPDX-License-Identifier: Apache-2.0 */
/* LdapService.PreviewChange. It reads each synced directory whose filters or search bases would
 * change, on an LDAP thread and from its stored servers. Admin loop only. */
#pragma once

#include "presenced/admin/v1/ldap.pb-c.h"
#include "proto/rpc/rpc_call.h"

void ldap_change_preview(struct rpc_call *call, const Admin__LdapChangeRequest *request);
