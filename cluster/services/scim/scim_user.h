/* SPDX-License-Identifier: Apache-2.0 */
/* SCIM's users. A user's resource is stored in the directory entry that is derived from it
 * (scim_entry.h), so both change in one operation. Deleting a resource disables the account and
 * keeps its data, as when an LDAP entry is gone. Threads: the admin loop. */
#pragma once

#include "cluster/services/scim/scim_request.h"

extern const struct scim_request_type scim_user_type;
