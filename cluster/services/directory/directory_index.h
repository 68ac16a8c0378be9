/* SPDX-License-Identifier: Apache-2.0 */
/* The directory index: the users of this cluster and of its peers under their search terms
 * (directory_terms.h), in the memory of each node. Those of peers are packed
 * (directory_remote.h).
 *
 * It is derived from the replica. The index observes the state database, notes the addresses
 * whose rows change, and reads those users again: in the background, and before each search, so
 * a search sees every applied change. After a start or a snapshot it reads all users.
 *
 * Threads: any. A search waits while the index is read, so event loops use
 * directory_index_submit(). */
#pragma once

#include "base/event/pool.h"
#include "cluster/services/directory/directory_census.h"
#include "cluster/services/directory/directory_terms.h"

struct directory_index;
struct statedb_view;

enum directory_index_flag {
    DIRECTORY_INDEX_DISABLED = 1 << 0,
    DIRECTORY_INDEX_ENABLED = 1 << 1,
    DIRECTORY_INDEX_NO_IM = 1 << 2,
    DIRECTORY_INDEX_REMOTE = 1 << 3,
    DIRECTORY_INDEX_NEEDS_LOGIN = 1 << 4, /* the user's peer has uds.require_authentication */
    DIRECTORY_INDEX_NO_SIP_PASSWORD = 1 << 5, /* the index sets it, for local users */
    DIRECTORY_INDEX_ORDINARY = 1 << 6, /* a local user without a role or a second factor */
};

struct directory_index_user {
    Admin__EndUser *entry;
    const Store__Person *person; /* may be NULL */
    uint64_t peer;               /* 0: a local user */
    unsigned flags;
    struct directory_login_facts login; /* of a local user */
};

struct directory_index_source {
    /* Returns 1, 0 if nobody has the address, or a storage error. */
    int (*read)(const struct statedb_view *view, struct span address, struct arena *arena,
                struct directory_index_user *ret_user);
    /* Calls each() for the address of every user. */
    int (*list)(const struct statedb_view *view, void (*each)(struct span address, void *arg),
                void *arg);
};

/* A state database has at most one index. Free it before the database and the loops of waiting
 * jobs, when nobody searches any more. */
struct directory_index *directory_index_new(const struct statedb_view *view,
                                            const struct directory_index_source *source);
void directory_index_free(struct directory_index *index);

bool directory_index_is_current(struct directory_index *index);
void directory_index_refresh(struct directory_index *index);
/* Has all users read again, after a change that the source depends on. */
void directory_index_invalidate(struct directory_index *index);

/* The census of the local users, as of the last refresh or search. It does not wait for one.
 * Without an index, no account counts. */
struct directory_census_result directory_index_census(const struct statedb_view *view,
                                                      struct span domain);

/* Runs a job on the index's thread, where callers take turns. Returns as pool_submit(). */
int directory_index_submit(const struct statedb_view *view, struct pool_job *job,
                           struct span caller);

enum { DIRECTORY_INDEX_CLAUSES_MAX = 1 + DIRECTORY_TERMS_TEXT_CLAUSES };

/* By clause and by term, users are sorted by the first clause that they meet, and local users
 * come before those of peers. */
enum directory_index_order {
    DIRECTORY_INDEX_BY_ADDRESS,
    DIRECTORY_INDEX_BY_CLAUSE, /* then by peer and address */
    DIRECTORY_INDEX_BY_TERM,   /* then by the term that meets the first condition, and so on */
    DIRECTORY_INDEX_BY_NAME,   /* directory_user_full_name(); without one, the address */
    DIRECTORY_INDEX_BY_LAST_SEEN, /* users with a session come last */
    DIRECTORY_INDEX_BY_RANK,      /* the query's rank(), then by address */
};

/* What the index knows of a local user, valid during a call of rank(). */
struct directory_index_facts {
    const char *address, *ldap_directory;
    unsigned flags;
    struct directory_login_facts login;
};

/* Finds the users who meet any clause that has conditions. A query that includes users of peers
 * must be by clause or by term, ascending, and without `after`, states, roles or verifiers. */
struct directory_index_query {
    struct directory_terms_clause clauses[DIRECTORY_INDEX_CLAUSES_MAX];
    unsigned without;   /* leaves out users with one of these flags */
    struct span after;  /* and addresses up to this one */
    struct span reader; /* and users whom a wall separates from this address */
    /* Bits by enum login_reason and enum rpc_role: leaves out users with these. */
    uint64_t without_states;
    uint32_t without_roles;
    unsigned
        lacks_verifiers; /* SCRAM_VERIFIER_BIT()s: only users with a password but not these */
    struct directory_login_policy policy; /* for the states */
    enum directory_index_order order;
    /* For that order. It is called once for each match, and must not use the index. */
    uint64_t (*rank)(const struct directory_index_facts *user, void *arg);
    void *arg;
    bool is_descending;
    uint64_t start;
    size_t max;
};

struct directory_index_result {
    struct span *addresses;
    size_t count;
    uint64_t total;     /* regardless of start and max */
    uint64_t passed;    /* further matches, up to the query's `after` */
    uint64_t waited_us; /* for the index to become current */
};

/* Returns 0 or a storage error. The result lives in the arena. */
int directory_index_search(const struct statedb_view *view,
                           const struct directory_index_query *query, struct arena *arena,
                           struct directory_index_result *ret_result);

/* The same for the local users who have a DIRECTORY_TERMS_NAME_STEM in common with another one,
 * by address. They include all who share a name. */
int directory_index_namesakes(const struct statedb_view *view, struct arena *arena,
                              struct directory_index_result *ret_result);

/* Reads a user that a search has found. Returns as the source does. */
int directory_index_read(const struct statedb_view *view, struct span address,
                         struct arena *arena, struct directory_index_user *ret_user);
