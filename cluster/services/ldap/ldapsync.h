/* SPDX-License-Identifier: Apache-2.0 */
/* The job that syncs an LDAP directory: it reads all entries on an LDAP thread, finds the users
 * who have left, and then creates, updates and disables users and fills teams.
 *
 * The entries are not replicated. After a leader change the sync reads them again; what it has
 * already applied then needs no change. Admin loop only, except ldapsync_state(). */
#pragma once

#include "base/event/pool.h"
#include "cluster/services/jobs/job_run.h"
#include "cluster/services/ldap/ldapfetch.h"

extern const struct job_type ldapsync_type;

/* The stored state of a directory, or a new one. Any thread. */
Presenced__Admin__V1__LdapSyncState *
ldapsync_state(const struct statedb_view *view,
               const Presenced__Admin__V1__LdapDirectory *directory, struct arena *arena);

/* ---- Shared by the phases ------------------------------------------------------------- */

enum { LDAPSYNC_STEP_USERS = 1000 }; /* compared in one step */

struct ldapsync {
    struct pool_job fetching; /* must stay first */
    struct services_context *services;
    struct job_run *run; /* NULL: the job ended during the fetch */
    struct arena arena;
    struct ldapsource source;
    struct ldapfetch fetch;
    bool is_fetching;
    size_t phase, position;

    size_t active_count;            /* enabled users of the directory */
    struct ldapfetch_link *missing; /* addresses of users whose entry is gone */
    size_t missing_count;
    struct hashmap by_user_id;            /* entries, for a relink */
    struct hashmap teams, contact_groups; /* names that this directory manages */
};
