/* SPDX-License-Identifier: Apache-2.0 */
/* commit_send() for a worker, which stays open until the command is answered.
 *
 * Threads: the given worker. */
#pragma once

#include "replication/commit_send.h"

struct im_worker;

/* done may be NULL. It is called exactly once, never from inside this call. */
void im_commit(struct im_worker *w, const Store__Command *command, commit_send_fn done,
               void *arg);
