/* SPDX-License-Identifier: Apache-2.0 */
/* The phases of a sync with --relink, for a directory whose entries have new LDAP IDs.
 *
 * ldap_users.h relinks a missing user by the user ID. If an earlier sync has given that ID to a
 * new account, these phases first return it to the former one. A group is relinked by its cn.
 * Admin loop only. */
#pragma once

#include "cluster/services/ldap/ldap_sync.h"

/* Each call does one step, and returns true when the phase is complete. */
bool ldap_relink_find_accounts(struct ldap_sync *s);
bool ldap_relink_set_aside(struct ldap_sync *s);
bool ldap_relink_give_back(struct ldap_sync *s);

bool ldap_relink_find_groups(struct ldap_sync *s);
bool ldap_relink_groups(struct ldap_sync *s);
