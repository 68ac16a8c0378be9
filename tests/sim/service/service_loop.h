/* SPDX-License-Identifier: Apache-2.0 */
/* Implements base/event/loop.h and base/event/wakeup.h on virtual time, so a program that links
 * service_loop.c runs event-loop code without threads. An iteration is as in the real loop:
 * timers, the mailbox, the local queue, then the end-of-iteration queue. Wake-up delays are
 * random, so that two loops never run in lockstep.
 *
 * It also replaces the clocks of base/sys/monoclock.h, and getrandom().
 *
 * Single-threaded; one simulation at a time. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/event/loop.h"
#include "tests/sim/sim_clock.h"

/* Call before creating the first loop. The clock is borrowed until the last loop is freed. */
void service_loop_begin(struct sim_clock *clock, uint64_t seed);

/* Sets the uptime of the loop's machine, since the monotonic clocks of two machines are
 * unrelated. */
void service_loop_set_age(struct loop *loop, uint64_t ms);

/* Pauses the loop until that time. */
void service_loop_pause(struct loop *loop, uint64_t until_us);

/* Lets the end of each iteration block, as a sync does. blocks_until() returns the time until
 * which the loop does nothing else, and is then asked again. */
void service_loop_set_blocking(struct loop *loop, uint64_t (*blocks_until)(void *arg),
                               void *arg);

/* Calls a function in the context of the loop. */
void service_loop_call(struct loop *loop, void (*call)(void *arg), void *arg);

/* For a crashed process: runs its loops in isolation, taking no simulated time, until *is_done.
 * Returns false if they stop before that. */
bool service_loop_finish(struct loop *const *loops, size_t count, const bool *is_done);
