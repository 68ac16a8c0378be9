/* SPDX-License-Identifier: Apache-2.0 */
/* Derives SCRAM verifiers from passwords on the thread pool: all three kinds per password, each
 * with its own salt. A list is split into small jobs that run a few at a time, so a large
 * import does not starve logins.
 *
 * Threads: the admin loop only. The callback runs there exactly once. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/event/loop.h"
#include "proto/auth/scram_verifier.h"

struct password_hash_list; /* opaque: derivations in progress */
struct pool;

enum {
    PASSWORD_HASH_ROWS_A_JOB = 16, /* 65 ms on the pool */
    PASSWORD_HASH_JOBS_MAX = 4     /* concurrent jobs per list */
};

struct password_hash {
    struct span password; /* borrowed until done */
    int rc;               /* out: 0, or ERR_INVALID or ERR_TOO_BIG for an unusable password */
    struct scram_verifier verifiers[SCRAM_VERIFIER_KINDS]; /* out */
};

/* Called when all rows have a result. rc: 0, ERR_FULL (the pool is too busy) or ERR_CLOSED
 * (stopped). The list is invalid from then on. */
typedef void (*password_hash_done_fn)(int rc, void *arg);

/* rows are borrowed until done. A read that has failed before this call, such as that of a
 * password rule, also counts as failed in done (failed_read.h). */
struct password_hash_list *password_hash_derive(struct pool *pool, struct loop *home,
                                                uint32_t iterations, struct password_hash *rows,
                                                size_t count, password_hash_done_fn done,
                                                void *arg);

/* Cancels the list: starts no more jobs, and calls done when the running ones have finished. */
void password_hash_stop(struct password_hash_list *list);

/* The error text for a password whose derivation failed. */
const char *password_hash_error(int rc);
