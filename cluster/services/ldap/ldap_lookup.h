/* SPDX-License-Identifier: Apache-2.0 */
/* What a sync needs to know from the other directories: whether an entry has moved to or from
 * one of them, and the user IDs of managers who are there. A directory that cannot be reached
 * gives no answer, and is contacted only if there is something to ask it.
 *
 * Threads: ldap_lookup_run() blocks and belongs on an LDAP thread. While it runs, other threads
 * touch nothing. */
#pragma once

#include "base/util/hashmap.h"
#include "cluster/services/ldap/ldap_source.h"

struct ldap_lookup_query {
    const char *key;       /* an LDAP ID, or a manager's DN */
    const char *directory; /* the only one to ask; NULL: any */

    /* The result. */
    const char *found; /* for an ID the directory's name, for a DN the user ID; or NULL */
    bool is_unsure;    /* a directory that may have the entry did not answer */
};

/* Initialize to zero and set the first three fields. */
struct ldap_lookup {
    struct ldap_source *sources;
    size_t source_count;
    const struct atomic_cell *cancel;

    struct hashmap ids, managers; /* struct ldap_lookup_query by its key */
    struct arena arena;
};

/* Adds a query to `ids` or `managers`, unless it is there. The texts are copied. */
void ldap_lookup_add(struct ldap_lookup *l, struct hashmap *queries, const char *key,
                     const char *directory);

void ldap_lookup_run(struct ldap_lookup *l);
void ldap_lookup_done(struct ldap_lookup *l);
