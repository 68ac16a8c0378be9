/* SPDX-License-Identifier: Apache-2.0 */
/* Proposes one command, and reports its result to a callback. This is the usual way to propose.
 * Only paths that must not allocate, or that keep a command or its result, embed a proposal
 * (proposal.h).
 *
 * Threads: that of the given loop. */
#pragma once

#include "presenced/store/v1/store.pb-c.h"

struct loop;
struct replica;

/* rc as in proposal.h, or ERR_STORAGE: the command was not proposed, because it may rest on a
 * failed read (failed_read.h). result is borrowed, and NULL unless rc is 0. */
typedef void (*commit_send_fn)(int rc, const Store__Result *result, void *arg);

/* The command is copied. done may be NULL. It is called once, and never from inside this call,
 * also for a refusal. If the loop stops first, it is not called, and only arg is left to free.
 */
void commit_send(struct replica *replica, struct loop *loop, const Store__Command *command,
                 commit_send_fn done, void *arg);

enum { COMMIT_SEND_HTTP_MS = 20000 }; /* for a client that waits for the response */

/* A proposal that was sent just before the quorum was lost waits for its return. This form
 * calls done with ERR_UNKNOWN after limit_ms, unless that is 0. Keep the loop running until
 * done. */
void commit_send_within(struct replica *replica, struct loop *loop,
                        const Store__Command *command, uint64_t limit_ms, commit_send_fn done,
                        void *arg);
