/* SPDX-License-Identifier: Apache-2.0 */
/* Timer wheel: many timers embedded in the objects they serve, set and cancelled in O(1).
 *
 * Hierarchical: five levels of 64 slots, the finest slot WHEEL_GRAIN_MS wide. A timer never
 * fires early and at most one grain (plus the loop's own delay) late. Times are absolute
 * milliseconds on the caller's clock (loop_now_ms() for a loop's wheel). A wheel reads no
 * clock: tests and the simulator advance it themselves.
 *
 * Single-threaded: a loop's wheel belongs to that loop. */
#pragma once

#include <stddef.h>
#include <stdint.h>

enum { WHEEL_GRAIN_MS = 8 };

struct wheel; /* opaque */

/* To initialize, zero it and set expired and arg. Cancel it before freeing its memory. */
struct wheel_timer {
    struct wheel_timer *next;
    struct wheel_timer **where; /* the pointer that points here; NULL: not set */
    uint64_t due_tick;
    void (*expired)(struct wheel_timer *t, void *arg); /* may rearm or free the timer */
    void *arg;
};

void wheel_new(uint64_t now_ms, struct wheel **ret_wheel);

/* Pending timers are dropped without firing. NULL is fine. */
void wheel_free(struct wheel *w);

/* Sets or moves a timer. If the time has already passed, it fires within one grain. */
void wheel_set(struct wheel *w, struct wheel_timer *t, uint64_t due_ms);

/* When periodic work is due next: at a multiple of its period since the wheel's creation, and
 * at least a quarter of the period from now. Such timers then share their wake-ups. */
uint64_t wheel_period_due_ms(const struct wheel *w, uint64_t now_ms, uint64_t period_ms);

/* Does nothing if the timer is not set. */
void wheel_cancel(struct wheel *w, struct wheel_timer *t);

static inline bool wheel_is_set(const struct wheel_timer *t)
{
    return t->where != NULL;
}

/* Fires the timers that are due at now_ms, which must never decrease. */
void wheel_advance(struct wheel *w, uint64_t now_ms);

/* When to call wheel_advance() next (possibly early, never late); UINT64_MAX: no timers. */
uint64_t wheel_next_ms(const struct wheel *w);
