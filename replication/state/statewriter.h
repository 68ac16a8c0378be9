/* SPDX-License-Identifier: Apache-2.0 */
/* The thread that writes state flushes, one at a time, in the background: within two
 * seconds of the last entry, and every ten seconds under load. When the store is
 * idle (idle_release.h) it flushes the rest and releases the caches of both databases and free
 * heap memory.
 *
 * Threads: all calls on the home loop's thread, before or while it runs. */
#pragma once

#include <stdbool.h>

struct loop;
struct raftdb;
struct statedb;
struct statewriter;

/* On the home loop, handed its owner: a flush is done (0), or failed. */
typedef void (*statewriter_written_fn)(int rc, void *owner);

/* Starts the thread. statedb is borrowed and owned by the home thread. raftdb is borrowed only
 * to release its caches. */
int statewriter_open(struct statedb *statedb, const struct raftdb *raftdb, struct loop *home,
                     statewriter_written_fn written, struct statewriter **ret_writer);

/* Begins a flush of all that was committed; nothing happens while one is under way. */
void statewriter_flush(struct statewriter *w);
bool statewriter_is_busy(const struct statewriter *w);

/* A checkpoint was made of the state as it was when it was asked for (0), or could not be. */
typedef void (*statewriter_copied_fn)(int rc, void *arg);

/* Flushes, then makes a checkpoint at path (statedb_checkpoint()). path is borrowed until
 * copied() or the close. The state is not exchanged meanwhile. False: the thread is busy or the
 * state has failed; try again. */
bool statewriter_copy(struct statewriter *w, const char *path, statewriter_copied_fn copied,
                      void *arg);

/* Ends the thread; waits for it, and ends the flush that was under way. NULL is fine. */
void statewriter_close(struct statewriter *w);
