/* SPDX-License-Identifier: Apache-2.0 */
/* Audit records of a sync. The record of a change to a user is in the log entry of that change,
 * and is stored only if the change is. Records of teams precede their commands, so a new leader
 * may write them again. A preview writes none. Admin loop only. */
#pragma once

#include "cluster/services/ldap/ldap_sync.h"

/* job_run_edit() with a record. `entry` is NULL if the user has none. */
Store__ObjectOp *ldap_audit_edit(struct ldap_sync *s, struct job_item item,
                                 const struct ldap_fetch_user *entry,
                                 const Admin__EndUser *former, Admin__EndUser *user);

/* A record of the method "LdapSync/ACTION". Spaces separate the users. `arguments` has names
 * and values in turn, and ends with NULL; empty values are left out. */
void ldap_audit_add(struct ldap_sync *s, const char *action, const char *users,
                    const char *const *arguments);
