/* SPDX-License-Identifier: Apache-2.0 */
#include "base/event/bell.h"

#include <errno.h>
#include <sched.h>
#include <sys/eventfd.h>
#include <unistd.h>

enum { HELD_MAX = 32 }; /* bells of one turn; more are rung at once */

static _Thread_local struct {
    bool is_held;
    size_t count;
    struct bell *bells[HELD_MAX];
} rings;

static void bell_polled(uv_poll_t *poll, int status, int events)
{
    (void)status, (void)events;
    struct bell *b = poll->data;
    eventfd_t count = 0;
    if (eventfd_read(b->fd, &count) == 0)
        b->rung(b->arg);
}

int bell_open(struct bell *b, uv_loop_t *loop, void (*rung)(void *arg), void *arg)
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
    (void)uv_poll_start(&b->poll, UV_READABLE, bell_polled);
    return 0;
}

static void ring_now(struct bell *b)
{
    (void)eventfd_write(b->fd, 1); /* it fails only when 2^64 rings were not heard */
    atomic_fetch_sub(&b->ringing_count, 1);
}

bool bell_begin_ring(struct bell *b)
{
    for (size_t i = 0; i < rings.count; i++)
        if (rings.bells[i] == b)
            return false;
    atomic_fetch_add(&b->ringing_count, 1);
    return true;
}

void bell_end_ring(struct bell *b)
{
    if (rings.is_held && rings.count < HELD_MAX)
        rings.bells[rings.count++] = b;
    else
        ring_now(b);
}

void bell_ring(struct bell *b)
{
    if (bell_begin_ring(b))
        bell_end_ring(b);
}

void bell_make_rings(void)
{
    for (size_t i = 0; i < rings.count; i++)
        ring_now(rings.bells[i]);
    rings.count = 0;
}

void bell_hold_rings(bool is_held)
{
    bell_make_rings();
    rings.is_held = is_held;
}

void bell_close(struct bell *b, uv_close_cb closed)
{
    uv_close((uv_handle_t *)&b->poll, closed);
}

void bell_done(struct bell *b)
{
    bell_make_rings();
    while (atomic_load(&b->ringing_count) > 0)
        (void)sched_yield();
    (void)close(b->fd);
}
