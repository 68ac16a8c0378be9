/* SPDX-License-Identifier: Apache-2.0 */
/* A place in each state database for the parsed cluster settings, and the version of their
 * rows. An upper layer parses them. Also the versions for caches of users' rows, and the cache
 * of the walls. Threads: any. */
#pragma once

#include <stdint.h>

#include "base/event/atomic_cell.h"
#include "base/event/rwlock.h"
#include "base/util/hashmap.h"
#include "base/util/span.h"

struct statedb_view;

struct statedb_memo {
    struct rwlock lock;      /* guards the other fields */
    void *value;             /* NULL: none yet; the database frees it with free() */
    uint64_t version;        /* that value was made from */
    uint64_t failed_version; /* the last one that could not be read */
};

struct statedb_memo *statedb_memo_of(const struct statedb_view *view);

/* Grows with each commit that writes to KEYSPACE_SETTINGS, and with statedb_exchange(). A read
 * that follows sees at least this version. It is local to the open database and never stored.
 * A batch's view has the version 0, because its rows may be abandoned. */
uint64_t statedb_memo_version(const struct statedb_view *view);

/* The same for a user's rows in KEYSPACE_ITEMS and KEYSPACE_BLOCKS. Users share
 * STATEDB_MEMO_USERS versions, so it also grows with some others' rows. Not for a batch. */
enum { STATEDB_MEMO_USERS = 4096 };
uint64_t statedb_memo_user_version(const struct statedb_view *view, struct span user);

/* The same for the rows that background work depends on: KEYSPACE_SETTINGS, KEYSPACE_CLUSTER,
 * and those of KEYSPACE_MENTIONS with an empty `named`, such as objects, removals and peers,
 * except for the traffic with peers. Then the same for KEYSPACE_USERS. */
uint64_t statedb_memo_config_version(const struct statedb_view *view);
uint64_t statedb_memo_accounts_version(const struct statedb_view *view);

/* The cache of read_wall.c. */
struct statedb_memo_walls {
    struct atomic_cell version; /* grows with each commit that writes a row of the walls */
    struct atomic_cell empty_version;  /* the last version that was found to have no wall */
    struct atomic_cell walled_version; /* and the last that was found to have one */
    struct rwlock lock;                /* guards the other fields */
    uint64_t cached_version;
    struct hashmap addresses; /* to a value of `sides` */
    struct hashmap sides;     /* each distinct value, under its own bytes; freed with free() */
};

/* NULL for a batch's view. */
struct statedb_memo_walls *statedb_memo_walls(const struct statedb_view *view);
/* Empties the maps. The caller holds the lock, or is the last user. */
void statedb_memo_clear_walls(struct statedb_memo_walls *walls);
