/* SPDX-License-Identifier: Apache-2.0 */
/* The job that converts a directory's shared groups from one roster row per pair of members, as
 * releases before 0.3.0 stored them, to one membership (ldap_contacts.h).
 *
 * It reads only the store, so it needs no LDAP server and changes nothing else. First it
 * derives the members from the rosters, and then it deletes the rows that the groups supply.
 * Users see the same contacts throughout. Both passes can be repeated, so the job starts again
 * after a leader change. Admin loop only. */
#pragma once

#include "cluster/services/jobs/job_run.h"

extern const struct job_type ldap_migration_type;

/* Whether the directory has such groups. It cannot be synced until the job has run. */
static inline bool ldap_migration_is_due(const Admin__LdapSyncState *state)
{
    return state->n_contact_groups + state->n_contact_group_digests > 0;
}
