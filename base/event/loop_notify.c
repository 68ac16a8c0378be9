/* SPDX-License-Identifier: Apache-2.0 */
#include "base/event/loop_notify.h"

#include <errno.h>
#include <sched.h>
#include <sys/eventfd.h>
#include <unistd.h>

enum { HELD_MAX = 32 }; /* deferred wakeups per iteration; more are sent at once */

static _Thread_local struct {
    bool is_held;
    size_t count;
    struct loop_notify *notifiers[HELD_MAX];
} rings;

static void loop_notify_polled(uv_poll_t *poll, int status, int events)
{
    (void)status, (void)events;
    struct loop_notify *b = poll->data;
    eventfd_t count = 0;
    if (eventfd_read(b->fd, &count) == 0)
        b->rung(b->arg);
}

int loop_notify_open(struct loop_notify *b, uv_loop_t *loop, void (*rung)(void *arg), void *arg)
{
    const int fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (fd < 0)
        return -errno;
    const int rc = uv_poll_init(loop, &b->poll, fd);
    if (rc < 0) {
        (void)close(fd);
        return rc;
    }
    b->poll.data = b;
    b->fd = fd;
    b->rung = rung;
    b->arg = arg;
    atomic_init(&b->ringing_count, 0);
    (void)uv_poll_start(&b->poll, UV_READABLE, loop_notify_polled);
    return 0;
}

static void ring_now(struct loop_notify *b)
{
    (void)eventfd_write(b->fd, 1); /* fails only if the 64-bit counter overflows */
    atomic_fetch_sub(&b->ringing_count, 1);
}

bool loop_notify_begin_ring(struct loop_notify *b)
{
    for (size_t i = 0; i < rings.count; i++)
        if (rings.notifiers[i] == b)
            return false;
    atomic_fetch_add(&b->ringing_count, 1);
    return true;
}

void loop_notify_end_ring(struct loop_notify *b)
{
    if (rings.is_held && rings.count < HELD_MAX)
        rings.notifiers[rings.count++] = b;
    else
        ring_now(b);
}

void loop_notify_ring(struct loop_notify *b)
{
    if (loop_notify_begin_ring(b))
        loop_notify_end_ring(b);
}

void loop_notify_make_rings(void)
{
    for (size_t i = 0; i < rings.count; i++)
        ring_now(rings.notifiers[i]);
    rings.count = 0;
}

void loop_notify_hold_rings(bool is_held)
{
    loop_notify_make_rings();
    rings.is_held = is_held;
}

void loop_notify_close(struct loop_notify *b, uv_close_cb closed)
{
    uv_close((uv_handle_t *)&b->poll, closed);
}

void loop_notify_done(struct loop_notify *b)
{
    loop_notify_make_rings();
    while (atomic_load(&b->ringing_count) > 0)
        (void)sched_yield();
    (void)close(b->fd);
}
