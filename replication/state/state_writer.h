/* SPDX-License-Identifier: Apache-2.0 */
/* The thread that writes state flushes, one at a time, in the background: within two seconds of
 * the last entry, and every ten seconds under load. When the store is idle (idle_release.h) it
 * flushes the rest and releases the caches of both databases and free heap memory. It also
 * owns the thread of statedb_compact.h.
 *
 * Threads: all calls on the owning loop's thread, before or while it runs. */
#pragma once

struct loop;
struct raftdb;
struct statedb;
struct state_writer;

/* Called on the owning loop with its owner when a flush has finished (rc 0) or failed. */
typedef void (*state_writer_written_fn)(int rc, void *owner);

/* Starts the thread. statedb is borrowed and stays with the owning thread. raftdb is borrowed
 * only to release its caches. */
int state_writer_open(struct statedb *statedb, const struct raftdb *raftdb, struct loop *home,
                      state_writer_written_fn written, struct state_writer **ret_writer);

/* Starts a flush of all committed rows. Does nothing while a flush is in progress. */
void state_writer_flush(struct state_writer *w);
bool state_writer_is_busy(const struct state_writer *w);

/* Called when a checkpoint of the state at the time of the request is complete (rc 0) or has
 * failed. */
typedef void (*state_writer_copied_fn)(int rc, void *arg);

/* Flushes, then makes a checkpoint at path (statedb_checkpoint()). path is borrowed until
 * copied() or the close. The state is not exchanged meanwhile. False: the thread is busy or the
 * state has failed; try again. */
bool state_writer_copy(struct state_writer *w, const char *path, state_writer_copied_fn copied,
                       void *arg);

/* Stops and joins the thread, and completes a flush in progress. NULL is fine. */
void state_writer_close(struct state_writer *w);

/* The writing thread's loop, for loop_beat(); borrowed. */
struct loop *state_writer_loop(const struct state_writer *w);
