/* SPDX-License-Identifier: Apache-2.0 */
#include "base/net/datagram.h"

#include <errno.h>
#include <netinet/in.h>
#include <unistd.h>

#include "base/net/cidr.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "base/util/strbuf.h"

enum {
    DATAGRAM_READ_BATCH = 16,
    DATAGRAM_READS_PER_TURN = 16, /* batches */
    DATAGRAM_SEND_BATCH = 64,
    DATAGRAM_SLOT_SIZE = 65536,
    DATAGRAM_BUFFER_SIZE = 8 << 20, /* capped by net.core.rmem_max and wmem_max */
};

struct datagram {
    struct message flush;
    uv_poll_t poll;
    struct loop *loop;
    struct datagram_events events;
    int fd;
    struct sockaddr_storage local;
    char *slots; /* untouched pages use no memory */
    struct strbuf queued;
    struct sockaddr_storage peers[DATAGRAM_SEND_BATCH];
    size_t sizes[DATAGRAM_SEND_BATCH];
    unsigned queued_count;
    bool is_flush_posted, is_closing, is_closed;
};

static socklen_t datagram_address_size(const struct datagram *d)
{
    return d->local.ss_family == AF_INET ? sizeof(struct sockaddr_in)
                                         : sizeof(struct sockaddr_in6);
}

static void datagram_flush(struct datagram *d)
{
    struct mmsghdr messages[DATAGRAM_SEND_BATCH];
    struct iovec parts[DATAGRAM_SEND_BATCH];
    size_t offset = 0;
    for (unsigned i = 0; i < d->queued_count; offset += d->sizes[i++]) {
        parts[i] = (struct iovec){d->queued.data + offset, d->sizes[i]};
        messages[i].msg_hdr = (struct msghdr){.msg_name = &d->peers[i],
                                              .msg_namelen = datagram_address_size(d),
                                              .msg_iov = &parts[i],
                                              .msg_iovlen = 1};
    }
    /* An error may belong to an earlier datagram, so each one gets a second try. */
    bool is_retry = false;
    for (unsigned at = 0; at < d->queued_count;) {
        const int count = sendmmsg(d->fd, messages + at, d->queued_count - at, 0);
        at += count > 0 ? (unsigned)count : is_retry;
        is_retry = count <= 0 && !is_retry;
    }
    d->queued_count = 0;
    strbuf_clear(&d->queued);
}

static void datagram_free_closed(struct datagram *d)
{
    if (!d->is_closed || d->is_flush_posted)
        return;
    strbuf_done(&d->queued);
    free(d->slots);
    free(d);
}

static void datagram_flush_dropped(struct message *self)
{
    struct datagram *d = CONTAINER_OF(self, struct datagram, flush);
    d->is_flush_posted = false;
    datagram_free_closed(d);
}

static void datagram_turn_ended(struct message *self, void *owner)
{
    (void)owner;
    datagram_flush(CONTAINER_OF(self, struct datagram, flush));
    datagram_flush_dropped(self);
}

int datagram_send(struct datagram *d, const struct sockaddr_storage *peer, struct span bytes)
{
    if (bytes.size > DATAGRAM_SIZE_MAX)
        return ERR_TOO_BIG;
    if (peer->ss_family != AF_INET && d->local.ss_family == AF_INET)
        return UV_EAFNOSUPPORT;
    struct sockaddr_storage *to = &d->peers[d->queued_count];
    *to = *peer;
    if (peer->ss_family != d->local.ss_family) {
        struct sockaddr_in6 mapped = {
            .sin6_family = AF_INET6, .sin6_port = ((const struct sockaddr_in *)peer)->sin_port};
        cidr_address(peer, mapped.sin6_addr.s6_addr);
        memcpy(to, &mapped, sizeof(mapped));
    }
    strbuf_add(&d->queued, bytes);
    d->sizes[d->queued_count++] = bytes.size;
    if (d->queued_count == DATAGRAM_SEND_BATCH)
        datagram_flush(d);
    if (!d->is_flush_posted)
        loop_at_turn_end(d->loop, &d->flush);
    d->is_flush_posted = true;
    return 0;
}

/* Returns whether there may be more. */
static bool datagram_read_batch(struct datagram *d)
{
    struct mmsghdr messages[DATAGRAM_READ_BATCH];
    struct iovec parts[DATAGRAM_READ_BATCH];
    struct sockaddr_storage peers[DATAGRAM_READ_BATCH];
    for (size_t i = 0; i < DATAGRAM_READ_BATCH; i++) {
        parts[i] = (struct iovec){d->slots + i * DATAGRAM_SLOT_SIZE, DATAGRAM_SLOT_SIZE};
        messages[i].msg_hdr = (struct msghdr){.msg_name = &peers[i],
                                              .msg_namelen = sizeof(peers[i]),
                                              .msg_iov = &parts[i],
                                              .msg_iovlen = 1};
    }
    const int count = recvmmsg(d->fd, messages, DATAGRAM_READ_BATCH, 0, NULL);
    for (int i = 0; i < count && !d->is_closing; i++)
        d->events.received(span_of(parts[i].iov_base, messages[i].msg_len), &peers[i],
                           d->events.arg);
    return count == DATAGRAM_READ_BATCH;
}

static void datagram_read_errors(struct datagram *d)
{
    int error = 0;
    socklen_t error_size = sizeof(error);
    for (unsigned i = 0; i < DATAGRAM_READ_BATCH * DATAGRAM_READS_PER_TURN && !d->is_closing;
         i++) {
        union {
            struct cmsghdr header;
            char bytes[256];
        } control;
        struct iovec part = {d->slots, DATAGRAM_SLOT_SIZE};
        struct msghdr message = {.msg_iov = &part,
                                 .msg_iovlen = 1,
                                 .msg_control = &control,
                                 .msg_controllen = sizeof(control)};
        const ssize_t size = recvmsg(d->fd, &message, MSG_ERRQUEUE);
        if (size < 0)
            break;
        /* struct sock_extended_err begins with the errno. Path MTU reports are ignored. */
        memcpy(&error, CMSG_DATA(&control.header), sizeof(error));
        if (message.msg_controllen > 0 && error != EMSGSIZE && d->events.refused)
            d->events.refused(span_of(d->slots, (size_t)size), error == ECONNREFUSED,
                              d->events.arg);
    }
    (void)getsockopt(d->fd, SOL_SOCKET, SO_ERROR, &error, &error_size); /* clears it */
}

static void datagram_polled(uv_poll_t *poll, int status, int events)
{
    struct datagram *d = poll->data;
    (void)events;
    if (status < 0) { /* libuv has stopped polling */
        (void)uv_poll_start(poll, UV_READABLE, datagram_polled);
        datagram_read_errors(d);
    }
    for (unsigned i = 0; i < DATAGRAM_READS_PER_TURN && !d->is_closing; i++)
        if (!datagram_read_batch(d))
            break;
}

static int datagram_bind(struct datagram *d, const char *address, uint16_t port)
{
    const int on = 1, off = 0, buffer_size = DATAGRAM_BUFFER_SIZE;
    if (uv_ip4_addr(address, port, (struct sockaddr_in *)&d->local) != 0 &&
        uv_ip6_addr(address, port, (struct sockaddr_in6 *)&d->local) != 0)
        return ERR_INVALID;
    d->fd = socket(d->local.ss_family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (d->fd < 0)
        return -errno;
    (void)setsockopt(d->fd, SOL_SOCKET, SO_RCVBUF, &buffer_size, sizeof(buffer_size));
    (void)setsockopt(d->fd, SOL_SOCKET, SO_SNDBUF, &buffer_size, sizeof(buffer_size));
    (void)setsockopt(d->fd, IPPROTO_IP, IP_RECVERR, &on, sizeof(on));
    if (d->local.ss_family == AF_INET6) {
        (void)setsockopt(d->fd, IPPROTO_IPV6, IPV6_RECVERR, &on, sizeof(on));
        (void)setsockopt(d->fd, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof(off));
    }
    socklen_t size = datagram_address_size(d);
    if (bind(d->fd, (struct sockaddr *)&d->local, size) != 0 ||
        getsockname(d->fd, (struct sockaddr *)&d->local, &size) != 0)
        return -errno;
    return 0;
}

int datagram_open(struct loop *loop, const char *address, uint16_t port,
                  const struct datagram_events *events, struct datagram **ret_socket)
{
    struct datagram *d = mem_zeroed(1, sizeof(*d));
    d->fd = -1;
    int rc = datagram_bind(d, address, port);
    if (rc == 0)
        rc = uv_poll_init(loop_uv(loop), &d->poll, d->fd);
    if (rc < 0) {
        if (d->fd >= 0)
            (void)close(d->fd);
        free(d);
        return rc;
    }
    d->flush =
        (struct message){.deliver = datagram_turn_ended, .discard = datagram_flush_dropped};
    d->poll.data = d;
    d->loop = loop;
    d->events = *events;
    d->slots = mem_resized(NULL, DATAGRAM_READ_BATCH, DATAGRAM_SLOT_SIZE);
    (void)uv_poll_start(&d->poll, UV_READABLE, datagram_polled);
    *ret_socket = d;
    return 0;
}

uint16_t datagram_port(const struct datagram *d)
{
    return ntohs(
        ((const struct sockaddr_in *)&d->local)->sin_port); /* the same offset in IPv6 */
}

static void datagram_handle_closed(uv_handle_t *handle)
{
    struct datagram *d = handle->data;
    (void)close(d->fd);
    d->is_closed = true;
    datagram_free_closed(d);
}

void datagram_close(struct datagram *d)
{
    if (!d)
        return;
    datagram_flush(d);
    d->is_closing = true;
    uv_close((uv_handle_t *)&d->poll, datagram_handle_closed);
}
