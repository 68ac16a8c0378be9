/* SPDX-License-Identifier: Apache-2.0 */
/* The phases of a sync that store a directory's groups for contact lists
 * (replication/read/read_contact_group.h). Admin loop only. */
#pragma once

#include "cluster/services/ldap/ldap_sync.h"

/* Each call does one step, and returns true when the phase is complete. */
bool ldap_contacts_identify(struct ldap_sync *s);
bool ldap_contacts_apply(struct ldap_sync *s);
bool ldap_contacts_remove(struct ldap_sync *s);

/* An empty change of the directory's group with this name. It has the options of a shared
 * group, and room for user_max users in each list. */
Store__ContactGroupChange *ldap_contacts_change(const Admin__LdapDirectory *directory,
                                                const char *name, size_t user_max,
                                                struct arena *arena);
/* Borrows both texts. */
void ldap_contacts_join(Store__ContactGroupChange *change, char *user, char *name,
                        struct arena *arena);
void ldap_contacts_send(struct job_run *run, const char *subject,
                        Store__ContactGroupChange *change);
