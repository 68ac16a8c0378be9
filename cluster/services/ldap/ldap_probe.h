/* SPDX-License-Identifier: Apache-2.0 */
/* The Test methods of LDAP directories and LDAP authentication. They connect to each server as
 * a sync or a login would, on the check thread. */
#pragma once

#include "presenced/admin/v1/ldap.pb-c.h"
#include "proto/rpc/rpc_call.h"

void ldap_probe_directory(struct rpc_call *call, const Admin__LdapDirectoryRequest *request);
void ldap_probe_authentication(struct rpc_call *call,
                               const Admin__LdapAuthenticationRequest *request);
