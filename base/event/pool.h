/* SPDX-License-Identifier: Apache-2.0 */
/* Thread pool for blocking or long jobs (password hashing, files).
 *
 * A job owns all the data it touches. It is queued, runs on a pool thread, and returns to its
 * originating loop (home) as a message. The queue is bounded: when it is full, the submitter
 * must shed load. Pool threads have a lower priority than the loops (base/event/thread_nice.h).
 *
 * A read that fails in work() also counts as failed in done.deliver (base/sys/failed_read.h).
 *
 * Threads: pool_submit() from any; work() runs on a pool thread, done.deliver on home. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/event/mailbox.h"

struct loop;
struct pool; /* opaque */

/* Embed it, and fill in `done`, `work` and `home`. */
struct pool_job {
    /* Delivered on `home` after work(); discarded if that loop or the pool is closed. */
    struct message done;
    void (*work)(struct pool_job *job);
    struct loop *home;

    /* The pool's. */
    uint64_t caller, round;
    void (*deliver)(struct message *done, void *owner);
};

/* threads >= 1; queue_max >= 1 limits the waiting jobs. Returns 0 or a negative error. */
int pool_new(unsigned threads, size_t queue_max, struct pool **ret_pool);

/* Returns 0, and the job is delivered or discarded exactly once; or ERR_FULL or ERR_CLOSED, and
 * the caller keeps it. */
int pool_submit(struct pool *pool, struct pool_job *job);

/* The same for a pool that callers share; use only one of the two on a pool. Callers take
 * turns, and one caller may fill at most a quarter of the queue. caller: a hash of its name. */
int pool_submit_for(struct pool *pool, struct pool_job *job, uint64_t caller);

/* The number of jobs waiting for a thread. Any thread. */
size_t pool_waiting_count(struct pool *pool);

/* Finishes running jobs, discards queued ones and joins the threads. Blocks. NULL is fine. The
 * jobs' loops must still exist. */
void pool_free(struct pool *pool);
