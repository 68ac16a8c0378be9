/* SPDX-License-Identifier: Apache-2.0 */
/* A job on a thread of its own, for a caller that may block itself. Unlike a pool's job it can
 * be abandoned, as a call to a hung network file system must be.
 *
 * Threads: any; each job has one caller. */
#pragma once

#include <stdatomic.h>

struct lone_job; /* opaque */

enum { LONE_JOB_ABANDONED_MAX = 64 };

/* NULL if no thread can be started, or LONE_JOB_ABANDONED_MAX abandoned jobs still run. */
struct lone_job *lone_job_start(void (*work)(void *arg), void *arg);

/* The same with a count of abandoned jobs of its own, which other kinds cannot exhaust. */
struct lone_job *lone_job_start_counted(atomic_int *abandoned_count, void (*work)(void *arg),
                                        void *arg);

/* Whether work() has returned, after which the caller may read its results. */
bool lone_job_is_done(const struct lone_job *job);

/* Waits for work() to return, and frees the job. */
void lone_job_join(struct lone_job *job);

/* Gives the job up without waiting. discard(arg) is called once work() has returned, on either
 * thread. */
void lone_job_abandon(struct lone_job *job, void (*discard)(void *arg));
