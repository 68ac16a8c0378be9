/* SPDX-License-Identifier: Apache-2.0 */
/* A place in each state database for the parsed cluster settings, and the version of their
 * rows. An upper layer parses them. Also the versions for caches of users' rows.
 * Threads: any. */
#pragma once

#include <stdint.h>

#include "base/event/rwlock.h"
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
