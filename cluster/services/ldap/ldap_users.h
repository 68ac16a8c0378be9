/* SPDX-License-Identifier: Apache-2.0 */
/* The phases of a sync that create, update and disable users. Each call does one step, and
 * returns true when the phase is complete. Admin loop only. */
#pragma once

#include "cluster/services/ldap/ldap_sync.h"

bool ldap_users_find_missing(struct ldap_sync *s);
bool ldap_users_apply(struct ldap_sync *s);
bool ldap_users_disable(struct ldap_sync *s);
