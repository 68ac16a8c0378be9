/* SPDX-License-Identifier: Apache-2.0 */
/* Waits until every worker has followed the change feed, so that what the workers cache
 * (settings, rooms, rosters) is as new as the store was at the start of the wait. */
#pragma once

struct im;
struct loop;
struct message;

/* Call on home's thread, which must keep running until done is delivered there. That happens
 * exactly once, after this returns; waits end in the order in which they began. A full mailbox
 * does not refuse the wait, and a worker that is closed or stopped does not delay it. */
void feed_barrier_wait(struct im *im, struct loop *home, struct message *done);
