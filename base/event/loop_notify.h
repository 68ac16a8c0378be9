/* SPDX-License-Identifier: Apache-2.0 */
/* Wakes a loop from any thread; signals (rings) before its next iteration are coalesced.
 *
 * A loop thread defers its rings to the end of its iteration, so the woken loop finds all the
 * work at once and does not preempt a half-done iteration.
 *
 * It is an eventfd that the loop polls. libuv's uv_async_t does the same, but a loop woken
 * while the sender is still in the call spins for about a thousand pauses, which happens every
 * time if both share a core.
 *
 * Embedded by mailbox and wakeup, which define the thread rules. */
#pragma once

#include <stdatomic.h>
#include <uv.h>

struct loop_notify {
    uv_poll_t poll;
    int fd;
    void (*rung)(void *arg);
    void *arg;
    atomic_uint ringing_count; /* threads that are about to ring */
};

/* On the loop's thread or before it runs. Returns 0 or a negative error. */
int loop_notify_open(struct loop_notify *b, uv_loop_t *loop, void (*rung)(void *arg),
                     void *arg);

/* Any thread, from loop_notify_open() to loop_notify_done(). */
void loop_notify_ring(struct loop_notify *b);

/* loop_notify_ring() in two steps, for a caller whose lock keeps the object alive only during
 * the first. If the first returns true, the second must follow; loop_notify_done() waits for
 * it. */
bool loop_notify_begin_ring(struct loop_notify *b);
void loop_notify_end_ring(struct loop_notify *b);

/* On the loop's thread. rung() is no longer called; closed(arg), which may be NULL, is called
 * when the loop has released the handle. */
void loop_notify_close(struct loop_notify *b, uv_close_cb closed);

/* Call after the handle is released and no new rings can start; waits for those in progress. */
void loop_notify_done(struct loop_notify *b);

/* With true, the calling thread defers its rings until loop_notify_make_rings(); with false it
 * rings at once again. */
void loop_notify_hold_rings(bool is_held);
void loop_notify_make_rings(void);

static inline void *loop_notify_arg(const uv_handle_t *handle)
{
    return ((struct loop_notify *)handle->data)->arg;
}
