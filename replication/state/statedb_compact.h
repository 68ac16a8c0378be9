/* SPDX-License-Identifier: Apache-2.0 */
/* A thread that runs the compactions of compaction_plan.h, one at a time. Each is atomic, so a
 * crash only repeats it.
 *
 * Threads: all calls on the thread that owns the state. */
#pragma once

struct loop;
struct statedb;
struct statedb_compact;

/* statedb is borrowed. Returns 0, or the error of starting the thread. */
int statedb_compact_open(struct statedb *statedb, struct loop *home,
                         struct statedb_compact **ret_compact);

/* Cancels a running compaction and joins the thread. The database allows no further one until
 * it is opened again. NULL is fine. */
void statedb_compact_close(struct statedb_compact *c);
