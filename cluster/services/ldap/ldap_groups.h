/* SPDX-License-Identifier: Apache-2.0 */
/* The phase of a sync that fills teams. Until ldap_contacts.h takes over, it also stores the
 * members of shared groups in each other's rosters.
 *
 * Only the directory's own users are changed, and those whom it has just handed to another
 * directory. They leave each synced team whose group they are not in, also that of another
 * directory. A user whose entry is gone is disabled and keeps the teams, because they decide
 * how long the user's messages are retained. */
#pragma once

#include "cluster/services/ldap/ldap_sync.h"

/* Does one step, and returns true when the phase is complete. Admin loop only. */
bool ldap_groups_apply(struct ldap_sync *s);
