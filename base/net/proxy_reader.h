/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the PROXY header of an accepted connection, and not one byte after it, so that TLS or
 * any protocol can take the socket over.
 *
 * Threads: the loop's own thread. */
#pragma once

#include <stddef.h>
#include <sys/socket.h>

#include "base/util/list.h"

struct loop;
struct proxy_wait;

enum { PROXY_READER_WAIT_MS = 10000, PROXY_READER_WAITING_MAX = 4096 };

/* The connections that wait for their header. Ready when zeroed. */
struct proxy_reader {
    LIST_HEAD(, proxy_wait) waits;
    size_t count;
};

/* fd and the client's address; or, with the socket closed, the proxy's address and a negative
 * error: ERR_CLOSED if nothing was sent or the reader was cancelled, else ERR_PROTOCOL,
 * ERR_TOO_BIG, ERR_TIMEOUT or ERR_FULL. */
typedef void (*proxy_reader_done_fn)(int fd, const struct sockaddr_storage *peer, void *arg);

/* Takes ownership of fd. done is called exactly once, possibly before this returns. */
void proxy_reader_start(struct proxy_reader *reader, struct loop *loop, int fd,
                        const struct sockaddr_storage *peer, proxy_reader_done_fn done,
                        void *arg);

/* Ends all waiting connections now. */
void proxy_reader_cancel(struct proxy_reader *reader);
