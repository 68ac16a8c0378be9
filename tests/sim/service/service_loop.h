/* SPDX-License-Identifier: Apache-2.0 */
/* The loops of base/event/loop.h and the wake-ups of base/event/wakeup.h in virtual time: a
 * program that links service_loop.c runs what lives on loops without threads. A turn is as in
 * the real one: timers, what was posted, the local queue, the end of the turn. When a loop
 * wakes is drawn, so that two loops never keep step.
 *
 * Here too: the clocks of base/sys/monoclock.h and getrandom(), which belong to the simulation.
 *
 * Single-threaded; one simulation at a time. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/event/loop.h"
#include "tests/sim/sim_clock.h"

/* Before the first loop is made. The clock is borrowed until the last one is freed. */
void service_loop_begin(struct sim_clock *clock, uint64_t seed);

/* Its machine was started so long ago: clocks of two machines have nothing in common. */
void service_loop_set_age(struct loop *loop, uint64_t ms);

/* It does nothing before that time. */
void service_loop_pause(struct loop *loop, uint64_t until_us);

/* Calls a function as if the loop did. */
void service_loop_call(struct loop *loop, void (*call)(void *arg), void *arg);

/* The process is dead to the world: its loops run on by themselves, in no time, until *is_done.
 * False when they stop before that. */
bool service_loop_finish(struct loop *const *loops, size_t count, const bool *is_done);
