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
#include <stdbool.h>
#include <uv.h>

struct bell {
    uv_poll_t poll;
    int fd;
    void (*rung)(void *arg);
    void *arg;
    atomic_uint ringing_count; /* threads that are about to ring */
};

/* On the loop's thread or before it runs. Returns 0 or a negative error. */
int bell_open(struct bell *b, uv_loop_t *loop, void (*rung)(void *arg), void *arg);

/* Any thread, from bell_open() to bell_done(). */
void bell_ring(struct bell *b);

/* The same in two steps, for a caller whose lock keeps the bell alive only during the first. If
 * the first returns true, the second must follow; bell_done() waits for it. */
bool bell_begin_ring(struct bell *b);
void bell_end_ring(struct bell *b);

/* On the loop's thread. rung() is no longer called; closed(arg), which may be NULL, is called
 * when the loop has released the handle. */
void bell_close(struct bell *b, uv_close_cb closed);

/* Call after the handle is released and no new rings can start; waits for those in progress. */
void bell_done(struct bell *b);

/* With true, the calling thread defers its rings until bell_make_rings(); with false it rings
 * at once again. */
void bell_hold_rings(bool is_held);
void bell_make_rings(void);

static inline void *bell_arg(const uv_handle_t *handle)
{
    return ((struct bell *)handle->data)->arg;
}
