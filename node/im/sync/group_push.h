/* SPDX-License-Identifier: Apache-2.0 */
/* Works off the group_backlog.h of a worker: roster pushes, probes and last PEP items for new
 * subscriptions, and unavailable presence for those that have ended. A session gets more only
 * while its client keeps up.
 *
 * Pushes can therefore wait longer than the time that a takeover replays. Once a second, each
 * session's oldest unconfirmed change goes into its mirror, from which the next owner
 * continues.
 *
 * Threads: the worker's. */
#pragma once

struct im_worker;

/* Call before the worker follows the change feed. */
void group_push_open(struct im_worker *w);
