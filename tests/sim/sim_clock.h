/* SPDX-License-Identifier: Apache-2.0 */
/* Virtual time: a queue of events. The clock is stopped while an event runs, and then jumps to
 * the next one, so idle time costs nothing. Events that are due at the same time run in the
 * order in which they were set.
 *
 * Times are microseconds since the simulation began. Single-threaded. */
#pragma once

#include <stddef.h>
#include <stdint.h>

enum { SIM_CLOCK_MS = 1000 };

/* Embed it in its owner. To initialize it, zero it and set happens and arg. Cancel it before
 * freeing it. */
struct sim_clock_event {
    uint64_t due_us;
    uint64_t sequence;
    size_t place; /* position in the queue, from 1; 0: not set */
    void (*happens)(struct sim_clock_event *event,
                    void *arg); /* may set it again, or free it */
    void *arg;
};

/* Ready when zeroed. */
struct sim_clock {
    uint64_t now_us;
    uint64_t last_sequence;
    struct sim_clock_event **queue; /* a heap */
    size_t count, capacity;
};

/* Drops any events that are still set. */
void sim_clock_done(struct sim_clock *c);

/* Sets or moves an event. A time in the past means now. */
void sim_clock_set(struct sim_clock *c, struct sim_clock_event *event, uint64_t due_us);

/* Does nothing if the event is not set. */
void sim_clock_cancel(struct sim_clock *c, struct sim_clock_event *event);

/* Runs the next event. Returns false if there is none. */
bool sim_clock_step(struct sim_clock *c);

/* Runs all events that are due by until_us, and advances the clock to that time. */
void sim_clock_run(struct sim_clock *c, uint64_t until_us);
