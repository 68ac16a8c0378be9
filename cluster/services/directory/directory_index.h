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

struct address_subset_rule;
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
    DIRECTORY_INDEX_NO_LINE = 1 << 7,  /* has publish_phone_presence, but no line */
    /* The index sets these too, from a local user's entry. */
    DIRECTORY_INDEX_NOT_HOME = 1 << 8,
    DIRECTORY_INDEX_IM_OFF = 1 << 9,
    DIRECTORY_INDEX_NOT_PUBLISHED = 1 << 10, /* lacks publish_phone_presence */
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
};

/* What a local user has in common with many others. */
struct directory_index_facts {
    const char *domain, *ldap_directory, *service_profile;
    unsigned flags;
    struct directory_login_facts login;
};

/* Finds the users who meet any clause that has conditions. A query that includes users of peers
 * must be by clause or by term, ascending, and without `after`, states, roles, verifiers,
 * `accepts` or `except`.
 *
 * A query for all users (directory_terms_want_all()) costs what its page costs, unless it is by
 * name or last seen, has a reader behind a wall, or has states while only single sign-on is
 * allowed. */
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
    /* Leaves out the users for whose facts it returns false. It must not use the index. */
    bool (*accepts)(const struct directory_index_facts *users, void *arg);
    void *arg;
    char *const *except; /* leaves out these addresses */
    size_t except_count;
    enum directory_index_order order;
    bool is_descending;
    bool skips_total; /* the search may end with the page, so total and passed are too low */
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

/* The same for the members of a subset that come after an address, in their order. The index
 * follows a rule from its first use on, so the rule must outlive it. */
int directory_index_subset(const struct statedb_view *view,
                           const struct address_subset_rule *rule, struct span after,
                           struct arena *arena, struct directory_index_result *ret_result);

/* Reads a user that a search has found. Returns as the source does. */
int directory_index_read(const struct statedb_view *view, struct span address,
                         struct arena *arena, struct directory_index_user *ret_user);
