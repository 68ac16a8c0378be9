/* SPDX-License-Identifier: Apache-2.0 */
/* A thread's event loop: a libuv loop, a mailbox, a timer wheel and a local queue.
 *
 * Objects belong to one loop and are accessed only on its thread; other threads send messages.
 * One iteration (turn) runs timers, I/O callbacks, the local queue, and then the end-of-turn
 * work (flushing output).
 *
 * Lifecycle: loop_new, loop_set_owner, loop_start (or loop_run on an existing thread),
 * loop_stop, loop_join, loop_free. Messages posted before loop_stop() are delivered and later
 * ones refused. The loop and its wheel then keep running until all its handles are closed.
 *
 * Threads: stated per function. "Own thread" is the one that runs the loop or, before that, the
 * one that sets it up. */
#pragma once

#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#include "base/event/mailbox.h"
#include "base/event/wheel.h"

struct loop; /* opaque */

/* name: the thread's name, truncated to 15 bytes. mailbox_capacity: in messages, >= 1. Returns
 * 0 and a loop that the caller frees, or a negative error. */
int loop_new(const char *name, size_t mailbox_capacity, struct loop **ret_loop);

/* Sets the owner passed to deliver(); borrowed. Call before the loop runs. */
void loop_set_owner(struct loop *loop, void *owner);
void *loop_owner(const struct loop *loop);
const char *loop_name(const struct loop *loop);

/* Runs the loop on a new thread, with all signals blocked. Returns 0 or a negative error. */
int loop_start(struct loop *loop);

/* Runs the loop on the calling thread until it is stopped and has no active handles. */
void loop_run(struct loop *loop);

/* Any thread, any number of times. */
void loop_stop(struct loop *loop);

/* Waits for the thread that loop_start() created, if any. */
void loop_join(struct loop *loop);

/* Call when the loop has ended (or never ran) and no sender is left. NULL is fine. */
void loop_free(struct loop *loop);

/* Own thread. Handles opened here keep the loop alive until they are closed. */
uv_loop_t *loop_uv(struct loop *loop);
struct wheel *loop_wheel(struct loop *loop);

/* Own thread: CLOCK_BOOTTIME in ms, as of the last time the loop woke. */
uint64_t loop_now_ms(const struct loop *loop);

/* Own thread: sets or moves a timer of the loop's wheel to delay_ms after loop_now_ms(). */
static inline void loop_timer_after(struct loop *loop, struct wheel_timer *t, uint64_t delay_ms)
{
    wheel_set(loop_wheel(loop), t, loop_now_ms(loop) + delay_ms);
}

/* The same for the next turn of periodic work; see wheel_period_due_ms(). */
static inline void loop_timer_next(struct loop *loop, struct wheel_timer *t, uint64_t period_ms)
{
    struct wheel *wheel = loop_wheel(loop);
    wheel_set(wheel, t, wheel_period_due_ms(wheel, loop_now_ms(loop), period_ms));
}

/* The loop that runs on the calling thread, or NULL. */
struct loop *loop_current(void);

/* Any thread. Returns 0, and the loop owns m; or ERR_FULL or ERR_CLOSED, and the caller still
 * owns it. On the loop's own thread it takes no lock, and m runs after the current callback. */
int loop_post(struct loop *loop, struct message *m);

/* Any thread; never refused. For replies to requests that were counted when accepted. A stopped
 * loop discards m. */
void loop_reply(struct loop *loop, struct message *m);

/* Own thread: runs m after the current callback; unbounded, works until the loop ends. */
void loop_later(struct loop *loop, struct message *m);

/* Own thread: runs m when the local queue is empty, before the loop sleeps or polls. */
void loop_at_turn_end(struct loop *loop, struct message *m);

/* Own thread: runs m after the next poll, which does not block, and after all that the poll
 * causes. Long work continues this way. */
void loop_next_turn(struct loop *loop, struct message *m);

/* Own thread, at the end of an iteration: delivers what other threads have posted so far. A
 * caller that then reads shared state has seen every message sent before that state was set. */
void loop_drain(struct loop *loop);

/* Any thread: a counter that advances at least once a second while the loop is healthy. */
uint64_t loop_beat(const struct loop *loop);

/* Any thread: whether its thread runs or waits for a core, and so not for a disk or a lock. */
bool loop_is_runnable(const struct loop *loop);

/* Own thread: a per-loop pointer for base/net/bytestream.c; released with the loop. */
void *loop_scratch(const struct loop *loop);
void loop_set_scratch(struct loop *loop, void *scratch, void (*release)(void *scratch));
