/* SPDX-License-Identifier: Apache-2.0 */
/* Works off the group_backlog.h of a worker: roster pushes, probes and last PEP items for new
 * subscriptions, and unavailable presence for those that have ended. A session gets more only
 * while its client keeps up.
 *
 * Threads: the worker's. */
#pragma once

struct im_worker;

/* Call before the worker follows the change feed. */
void group_push_open(struct im_worker *w);
