/* SPDX-License-Identifier: Apache-2.0 */
/* The phase of a sync that fills teams. Until ldap_contacts.h takes over, it also stores the
 * members of shared groups in each other's rosters.
 *
 * Only the directory's own users are changed, and only in teams and contact groups whose names
 * the directory has or had. A user who has left the directory keeps the teams, because they
 * decide how long the user's messages are retained. */
#pragma once

#include "cluster/services/ldap/ldap_sync.h"

/* Does one step, and returns true when the phase is complete. Admin loop only. */
bool ldap_groups_apply(struct ldap_sync *s);
