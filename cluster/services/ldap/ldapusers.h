/* SPDX-License-Identifier: Apache-2.0 */
/* The phases of a sync that create, update and disable users. Each call does one step, and
 * returns true when the phase is complete. Admin loop only. */
#pragma once

#include "cluster/services/ldap/ldapsync.h"

bool ldapusers_find_missing(struct ldapsync *s);
bool ldapusers_apply(struct ldapsync *s);
bool ldapusers_disable(struct ldapsync *s);
