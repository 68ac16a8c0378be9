/* SPDX-License-Identifier: Apache-2.0 */
/* Whether an entry may take over the local user who has its user ID. An account with a role, a
 * hold, or a name or mail address that differs from the entry's needs an explicit order
 * (LdapSyncRequest.take_over). So does one with a password while LDAP authentication is off,
 * because no password would work afterwards. Admin loop only. */
#pragma once

#include "cluster/services/ldap/ldap_sync.h"

/* Reports an error that names both if it may not. */
bool ldap_takeover_is_allowed(struct ldap_sync *s, const struct ldap_fetch_user *entry,
                              const Admin__EndUser *user);
