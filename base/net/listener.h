/* SPDX-License-Identifier: Apache-2.0 */
/* Accepts connections on a loop, with rate limits.
 *
 * TCP listeners set SO_REUSEPORT, so each worker opens its own on the same port and the kernel
 * distributes the connections. At the connection limit, or beyond the budget of descriptors
 * (fd_budget.h), new connections are accepted and reset at once, so clients fail fast. When
 * descriptors run out, the listener pauses briefly instead of spinning.
 *
 * Threads: the loop's own thread (or before it runs). */
#pragma once

#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>
#include <sys/types.h>

#include "base/event/loop.h"
#include "base/sys/fd_budget.h"

struct listener; /* opaque */

enum {
    LISTENER_ACCEPTS_PER_TURN = 16, /* so that open connections are served too */
    LISTENER_REST_MS = 100,         /* pause after EMFILE and similar errors */
    LISTENER_BACKLOG = 4096,        /* capped by net.core.somaxconn */
};

/* 0 means no limit unless noted. All zero, or NULL, is fine. */
struct listener_limits {
    uint32_t connections_max;  /* concurrent; requires listener_release() */
    uint32_t accepts_per_turn; /* 0: LISTENER_ACCEPTS_PER_TURN */
    enum fd_budget_class budget;
    uint32_t accepts_per_second; /* allows a burst of one second's worth */
};

/* The callee owns fd, which is non-blocking, close-on-exec and, for TCP, TCP_NODELAY.
 * peer->ss_family is AF_UNIX for unix sockets. The callback may close the listener. */
typedef void (*listener_accepted_fn)(int fd, const struct sockaddr_storage *peer, void *arg);

/* address: an IPv4 or IPv6 literal ("::" accepts both families); port 0: chosen by the kernel.
 * A second literal may follow after a space; it is skipped if the machine does not have it.
 * Returns 0, ERR_INVALID for the address, or a bind or listen error such as UV_EADDRINUSE. */
int listener_open(struct loop *loop, const char *address, uint16_t port,
                  const struct listener_limits *limits, listener_accepted_fn accepted,
                  void *arg, struct listener **ret_listener);

/* path: a stale socket is replaced; one in use gives UV_EADDRINUSE. mode: of the socket file,
 * set before any client can connect. Closing the listener removes the file. */
int listener_open_unix(struct loop *loop, const char *path, mode_t mode,
                       const struct listener_limits *limits, listener_accepted_fn accepted,
                       void *arg, struct listener **ret_listener);

/* Checks that the port is free: SO_REUSEPORT would silently let a second server of the same
 * user share it. Returns 0 or an error. Threads: any. */
int listener_probe(const char *address, uint16_t port);

uint16_t listener_port(const struct listener *l); /* 0 for unix sockets */

/* Stops accepting for LISTENER_REST_MS; new connections wait in the kernel's backlog. */
void listener_pause(struct listener *l);

/* While refusing, the port stays bound, and connect() fails with ECONNREFUSED once all
 * listeners of that port refuse. Connections in the backlog are reset; accepted ones stay open.
 * Only for a TCP listener whose port was not chosen by the kernel. NULL is fine. */
void listener_set_refusing(struct listener *l, bool is_refusing);

/* Reports that an accepted connection has ended. If connections_max is set, call it exactly
 * once for each accepted(), even after listener_close(). Otherwise it does nothing. */
void listener_release(struct listener *l);
uint32_t listener_connection_count(const struct listener *l);

/* Stops accepting at once; accepted connections stay open. The listener is freed in a later
 * loop iteration, and with connections_max only after the last release. NULL is fine. */
void listener_close(struct listener *l);
