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
#include "proto/auth/pbkdf2.h"
#include "proto/auth/scram_verifier.h"

struct admin_password_list; /* opaque: derivations in progress */
struct pool;

enum {
    ADMIN_PASSWORD_ROWS_A_JOB = PBKDF2_MANY, /* 20 ms on the pool, 65 ms without SIMD */
    ADMIN_PASSWORD_JOBS_MAX = 4              /* concurrent jobs per list */
};

struct admin_password {
    struct span password; /* borrowed until done */
    int rc;               /* out: 0, or ERR_INVALID or ERR_TOO_BIG for an unusable password */
    struct scram_verifier verifiers[SCRAM_VERIFIER_KINDS]; /* out */
};

/* Called when all rows have a result. rc: 0, ERR_FULL (the pool is too busy) or ERR_CLOSED
 * (stopped). The list is invalid from then on. */
typedef void (*admin_password_done_fn)(int rc, void *arg);

/* rows are borrowed until done. */
struct admin_password_list *admin_password_derive(struct pool *pool, struct loop *home,
                                                  uint32_t iterations,
                                                  struct admin_password *rows, size_t count,
                                                  admin_password_done_fn done, void *arg);

/* Cancels the list: starts no more jobs, and calls done when the running ones have finished. */
void admin_password_stop(struct admin_password_list *list);

/* The error text for a password whose derivation failed. */
const char *admin_password_error(int rc);
