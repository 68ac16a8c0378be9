/* SPDX-License-Identifier: Apache-2.0 */
#include "base/net/proxy_reader.h"

#include <errno.h>
#include <unistd.h>

#include "base/event/loop.h"
#include "base/net/proxy_header.h"
#include "base/util/err.h"
#include "base/util/list.h"
#include "base/util/mem.h"

struct proxy_wait {
    uv_poll_t poll;
    struct proxy_reader *reader;
    LIST_ENTRY(proxy_wait) entry;
    struct loop *loop;
    struct wheel_timer deadline;
    struct sockaddr_storage peer;
    proxy_reader_done_fn done;
    void *arg;
    int fd;
    size_t size; /* header bytes consumed from the socket so far */
    char bytes[PROXY_HEADER_SIZE_MAX];
};

static void proxy_wait_closed(uv_handle_t *handle)
{
    free(handle->data);
}

/* uv_close() stops watching at once, so the next owner may watch the socket right away. */
static void proxy_wait_end(struct proxy_wait *w, int rc)
{
    LIST_REMOVE(w, entry);
    w->reader->count--;
    wheel_cancel(loop_wheel(w->loop), &w->deadline);
    uv_close((uv_handle_t *)&w->poll, proxy_wait_closed);
    if (rc < 0)
        (void)close(w->fd);
    w->done(rc < 0 ? rc : w->fd, &w->peer, w->arg);
}

static void proxy_wait_read(uv_poll_t *poll, int status, int events)
{
    struct proxy_wait *w = poll->data;
    char *buffer = w->bytes + w->size;
    const ssize_t seen = recv(w->fd, buffer, sizeof(w->bytes) - w->size, MSG_PEEK);
    (void)events;
    if (status == 0 && seen < 0 && (errno == EAGAIN || errno == EINTR))
        return;
    if (status < 0 || seen <= 0) {
        proxy_wait_end(w, w->size ? ERR_PROTOCOL : ERR_CLOSED);
        return;
    }
    const int rc = proxy_header_parse(span_of(w->bytes, w->size + (size_t)seen), &w->peer);
    const size_t taken = rc > 0 ? (size_t)rc - w->size : (size_t)seen;
    if (rc < 0 || recv(w->fd, buffer, taken, 0) != (ssize_t)taken)
        proxy_wait_end(w, rc < 0 ? rc : ERR_PROTOCOL);
    else if (rc > 0)
        proxy_wait_end(w, 0);
    else
        w->size += taken;
}

static void proxy_wait_expired(struct wheel_timer *timer, void *arg)
{
    (void)timer;
    proxy_wait_end(arg, ERR_TIMEOUT);
}

void proxy_reader_start(struct proxy_reader *reader, struct loop *loop, int fd,
                        const struct sockaddr_storage *peer, proxy_reader_done_fn done,
                        void *arg)
{
    struct proxy_wait *w = mem_zeroed(1, sizeof(*w));
    *w = (struct proxy_wait){.reader = reader,
                             .loop = loop,
                             .deadline = {.expired = proxy_wait_expired, .arg = w},
                             .peer = *peer,
                             .done = done,
                             .arg = arg,
                             .fd = fd};
    if (reader->count >= PROXY_READER_WAITING_MAX ||
        uv_poll_init(loop_uv(loop), &w->poll, fd) < 0) {
        free(w);
        (void)close(fd);
        done(ERR_FULL, peer, arg);
        return;
    }
    LIST_INSERT_HEAD(&reader->waits, w, entry);
    reader->count++;
    w->poll.data = w;
    loop_timer_after(loop, &w->deadline, PROXY_READER_WAIT_MS);
    (void)uv_poll_start(&w->poll, UV_READABLE, proxy_wait_read);
}

void proxy_reader_cancel(struct proxy_reader *reader)
{
    while (!LIST_EMPTY(&reader->waits))
        proxy_wait_end(LIST_FIRST(&reader->waits), ERR_CLOSED);
}
