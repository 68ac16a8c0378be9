/* SPDX-License-Identifier: Apache-2.0 */
/* The phases of a sync that turn groups into teams and shared contact groups.
 *
 * Only the directory's own users are changed, and only in teams and contact groups whose names
 * the directory has or had. A user who has left the directory keeps the teams, because they
 * decide how long the user's messages are retained. */
#pragma once

#include "cluster/services/ldap/ldapsync.h"

/* Each call does one step, and returns true when the phase is complete. Admin loop only. */
bool ldapgroups_prepare(struct ldapsync *s);
bool ldapgroups_apply(struct ldapsync *s);

/* Puts the names of the teams and contact groups that exist now into the state. */
void ldapgroups_record(struct ldapsync *s, Presenced__Admin__V1__LdapSyncState *state);
