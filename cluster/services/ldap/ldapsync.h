/* SPDX-License-Identifier: Apache-2.0 */
/* The job that syncs an LDAP directory: it reads all entries on an LDAP thread, finds the users
 * who have left or moved to another directory, and then creates, updates and disables users,
 * fills teams and stores photos.
 *
 * The entries are not replicated. After a leader change the sync reads them again; what it has
 * already applied then needs no change. Admin loop only, except ldapsync_state(). */
#pragma once

#include "base/event/pool.h"
#include "cluster/services/jobs/job_run.h"
#include "cluster/services/ldap/ldapfetch.h"
#include "cluster/services/ldap/ldaplookup.h"

extern const struct job_type ldapsync_type;

/* The stored state of a directory, or a new one. Any thread. */
Presenced__Admin__V1__LdapSyncState *
ldapsync_state(const struct statedb_view *view,
               const Presenced__Admin__V1__LdapDirectory *directory, struct arena *arena);

/* ---- Shared by the phases ------------------------------------------------------------- */

enum { LDAPSYNC_STEP_USERS = 1000 }; /* compared in one step */

/* The state of ldaprename.h. */
struct ldapsync_renames {
    bool is_possible; /* all nodes are upgraded */
    bool uses_uri, has_progress;
    struct hashmap wanted;     /* entries, by the names that they need */
    struct hashmap by_address; /* changes, by the user's address before the sync */
    struct ldaprename_change *pending, *blocked;
};

/* The state of ldapphotos.h. */
struct ldapsync_photos {
    struct ldapimage_batch batch;
    bool is_fetched; /* the batch has gone to an LDAP thread */
    size_t stored;   /* of its requests */
    uint32_t changed;
};

struct ldapsync {
    struct pool_job fetching;
    struct services_context *services;
    struct job_run *run; /* NULL: the job ended during the fetch */
    struct arena arena;
    struct ldapsource source;
    struct ldapfetch fetch;
    struct ldaplookup lookup;
    bool is_fetching; /* or looking up */
    size_t phase, position;

    size_t active_count;            /* enabled users of the directory */
    struct ldapfetch_link *missing; /* addresses of users whose entry is gone */
    size_t missing_count;
    struct hashmap by_user_id; /* entries, for a relink */

    const char *domain;              /* the default one */
    struct hashmap names;            /* of all entries; see ldapvalues.h */
    struct ldapfetch_link *releases; /* users who give up a name */
    struct ldapsync_renames renames;
    struct ldapsync_photos photos;

    bool has_level_2; /* all nodes accept long team names and many teams */
    size_t team_count;
    struct hashmap group_names;           /* see ldapteams.h */
    struct hashmap teams, contact_groups; /* names that this directory manages, by digest */
    bool stores_groups_once;              /* ldapcontacts.h fills the contact lists */
    struct hashmap contact_group_ids;     /* that it has stored in this sync */
    size_t member_position;               /* in the group at `position` */
};

/* The other directory that has the entry with this LDAP ID, if that was looked up; or NULL. */
static inline const char *ldapsync_moved_to(const struct ldapsync *s, const char *id)
{
    const struct ldaplookup_query *query = hashmap_find(&s->lookup.ids, span_text(id));
    return query ? query->found : NULL;
}
