/* SPDX-License-Identifier: Apache-2.0 */
/* Lowers the priority of background threads. The increment is relative to the nice value of the
 * server's main thread; otherwise, on a busy machine, a server given a higher priority could be
 * starved by its own helpers. Threads: any. */
#pragma once

/* Sets the calling thread's nice value to the main thread's plus `by` (1 to 19). */
void thread_nice_thread(int by);

/* Runs start() on a temporary low-priority thread and waits for it; threads created there
 * inherit the priority. Runs once per process: `is_started` (static, initially false) is
 * private to this function, and later calls with it return at once. */
void thread_nice_start(bool *is_started, int by, void (*start)(void *arg), void *arg);
