/* SPDX-License-Identifier: Apache-2.0 */
/* Connects a byte stream to an HTTP connection, which does no I/O of its own.
 *
 * Output is written only as fast as the peer reads it; the rest stays in the connection, where
 * it can still be reordered. The owner forwards bytestream_events.received and .drained, and
 * flushes when the connection reports `wrote`.
 *
 * Threads: the stream's loop only. */
#pragma once

#include "base/net/bytestream.h"

enum { HTTP_IO_UNSENT_MAX = 256 * 1024 }; /* no more output is fetched above this */

/* Operations of one connection type. */
struct http_io_machine {
    int (*receive)(void *machine, struct span bytes);
    int (*fetch)(void *machine, struct strbuf *out);
    bool (*is_done)(const void *machine);
};
extern const struct http_io_machine http_io_server; /* struct http_conn */
extern const struct http_io_machine http_io_client; /* struct h2_client */

/* Borrows the stream and the connection. Zeroed means not connected. */
struct http_io {
    struct bytestream *stream;
    const struct http_io_machine *type;
    void *machine;
    size_t unsent; /* bytes that the kernel may not have yet */
};

/* The connection may close the stream from within each of these. */
void http_io_received(struct http_io *e, struct span bytes);
void http_io_drained(struct http_io *e);
void http_io_flush(struct http_io *e);
