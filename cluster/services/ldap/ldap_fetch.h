/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the users and groups of an LDAP directory into memory, from the first server that
 * works.
 *
 * Threads: ldap_fetch_run() blocks and belongs on an LDAP thread. While it runs, other threads
 * touch only the two cells. */
#pragma once

#include "base/util/hashmap.h"
#include "cluster/services/ldap/ldap_image.h"

enum {
    LDAP_FETCH_USERS_MAX = 500000,
    LDAP_FETCH_GROUPS_MAX = 20000,
    LDAP_FETCH_SIZE_MAX = 512 << 20, /* bytes of all entries */
};

struct ldap_fetch_group {
    const char *dn, *name;
    const char *id;                 /* NULL: the server returned none */
    struct ldap_fetch_user **users; /* also those of nested groups */
    size_t user_count;

    /* For the caller, which may also replace the name. */
    bool is_team;
    const char *cn;           /* shortened as a team's name */
    const char *contact_name; /* in contact lists */
    uint64_t contact_id;

    /* Private. */
    struct ldap_fetch_link *members;
    size_t next_range; /* first member that is still to be requested; 0: none */
    size_t visit;
};

/* An item of a list of groups, or of member names. */
struct ldap_fetch_link {
    struct ldap_fetch_link *next;
    void *item;
};

struct ldap_fetch_user {
    const char *dn;
    const char *id;                              /* NULL: the server returned none */
    const char *values[LDAP_SCHEMA_FIELD_COUNT]; /* "" where absent */
    unsigned bad_values;    /* a bit for each value that is "" because it was not UTF-8 */
    const char *manager_dn; /* of a manager who is not in the result, or NULL */
    const struct ldap_image *photo; /* NULL: the entry has no such attribute */
    uint64_t password_ms;           /* ldap_schema_password_time() */
    struct ldap_fetch_link *groups;
    const char *address; /* for the caller */
    size_t visit;        /* private */
};

/* Initialize to zero and set `source`. */
struct ldap_fetch {
    const struct ldap_source *source;
    struct atomic_cell cancel;     /* set it to interrupt */
    struct atomic_cell read_count; /* users so far */

    /* The result. */
    int rc;                /* negative: no server delivered a result */
    bool is_incomplete;    /* entries may be missing, so no user counts as removed */
    struct strbuf message; /* why it failed or is incomplete */
    struct strbuf skipped; /* why earlier servers were not used */
    const char *server;
    struct ldap_schema schema;
    struct ldap_fetch_user **users;
    size_t user_count;
    struct ldap_fetch_group **groups;
    size_t group_count;
    struct hashmap users_by_id, groups_by_id;
    struct hashmap expired_ids; /* of the entries that were left out for that reason */

    /* Private. */
    struct arena arena;
    char *block;
    size_t block_left;
    struct hashmap users_by_name, groups_by_dn; /* see ldap_fetch_key() */
    struct strbuf scratch;
};

void ldap_fetch_run(struct ldap_fetch *f);
void ldap_fetch_done(struct ldap_fetch *f);
