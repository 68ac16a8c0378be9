/* SPDX-License-Identifier: Apache-2.0 */
/* Proposes a command that no local session asked for. The worker stays open until it is
 * answered.
 *
 * Threads: the given worker. */
#pragma once

#include "presenced/store/v1/store.pb-c.h"

struct im_worker;

/* rc as in proposal.h. result is borrowed, and NULL unless rc is 0. */
typedef void (*remote_command_fn)(int rc, const Store__Result *result, void *arg);

/* done is called exactly once, never from inside this call. */
void remote_command_propose(struct im_worker *w, const Store__Command *command,
                            remote_command_fn done, void *arg);
