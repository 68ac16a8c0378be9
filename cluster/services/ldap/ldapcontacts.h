/* SPDX-License-Identifier: Apache-2.0 */
/* The phases of a sync that store a directory's groups for contact lists
 * (replication/read/read_contact_group.h). Until all nodes are upgraded and the former rows are
 * migrated (ldapmigration.h), ldapgroups.h fills the contact lists instead. Admin loop only. */
#pragma once

#include "cluster/services/ldap/ldapsync.h"

/* Each call does one step, and returns true when the phase is complete. */
bool ldapcontacts_apply(struct ldapsync *s);
bool ldapcontacts_remove(struct ldapsync *s);

/* An empty change of the directory's group with this name. It has the options of a shared
 * group, and room for user_max users in each list. */
Store__ContactGroupChange *
ldapcontacts_change(const Presenced__Admin__V1__LdapDirectory *directory, const char *name,
                    size_t user_max, struct arena *arena);
/* Borrows both texts. */
void ldapcontacts_join(Store__ContactGroupChange *change, char *user, char *name,
                       struct arena *arena);
void ldapcontacts_send(struct job_run *run, const char *subject,
                       Store__ContactGroupChange *change);
