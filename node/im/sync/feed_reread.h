/* SPDX-License-Identifier: Apache-2.0 */
/* Loads again what a worker keeps current by the change feed, after a read has failed on its
 * thread: the settings, the nodes, and the rosters and block lists that may be wrong.
 *
 * Threads: the given worker. Call it from a timer, because it replaces the users' tables. */
#pragma once

struct im_worker;

void feed_reread(struct im_worker *w);
