/* SPDX-License-Identifier: Apache-2.0 */
/* Time limit of a graceful shutdown. It has a thread of its own, so it also ends a process
 * whose main thread is blocked, for example while it joins another thread or closes a database.
 * Exiting at any point is as safe as a crash.
 *
 * Threads: one thread calls all functions. */
#pragma once

#include <stdint.h>

struct stop_watchdog; /* opaque */

/* After limit_ms, logs the current step and ends the process with exit_status. Returns NULL if
 * no thread can be started; the other functions accept that. */
struct stop_watchdog *stop_watchdog_start(uint64_t limit_ms, int exit_status);

/* Names what the shutdown waits for from now on. step: a string literal. */
void stop_watchdog_step(struct stop_watchdog *w, const char *step);

/* Cancels the limit. */
void stop_watchdog_free(struct stop_watchdog *w);
