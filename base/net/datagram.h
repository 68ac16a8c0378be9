/* SPDX-License-Identifier: Apache-2.0 */
/* A UDP socket on a loop. It receives and sends in batches: what is sent during a loop
 * iteration goes out at its end. A datagram that the kernel has no room for is lost, as on the
 * network.
 *
 * Threads: the loop's own thread (or before it runs). */
#pragma once

#include <stdint.h>
#include <sys/socket.h>

#include "base/event/loop.h"
#include "base/util/span.h"

struct datagram; /* opaque */

enum { DATAGRAM_SIZE_MAX = 65507 };

struct datagram_events { /* the bytes are borrowed for the call */
    void (*received)(struct span bytes, const struct sockaddr_storage *peer, void *arg);
    /* ICMP reported that a datagram was not delivered; bytes is its beginning.
     * is_closed: the host is there, and nothing listens on the port. May be NULL. */
    void (*refused)(struct span bytes, bool is_closed, void *arg);
    void *arg;
};

/* address: an IP literal ("::" takes both families); port 0: the kernel's choice. events is
 * copied. Returns 0, ERR_INVALID for the address, or the error of bind (UV_EADDRINUSE ...). */
int datagram_open(struct loop *loop, const char *address, uint16_t port,
                  const struct datagram_events *events, struct datagram **ret_socket);

uint16_t datagram_port(const struct datagram *d);

/* Copies the bytes. Returns 0, ERR_TOO_BIG, or UV_EAFNOSUPPORT for IPv6 on an IPv4 socket. */
int datagram_send(struct datagram *d, const struct sockaddr_storage *peer, struct span bytes);

/* Sends queued datagrams; no event follows. Freed in a later loop iteration. NULL is fine. */
void datagram_close(struct datagram *d);
