/* SPDX-License-Identifier: Apache-2.0 */
/* Connects a byte stream to an HTTP connection, which does no I/O of its own.
 *
 * Output is written only as fast as the peer reads it; the rest stays in the connection, where
 * it can still be reordered. The owner forwards bytestream_events.received and .drained, and
 * flushes when the connection reports `wrote`.
 *
 * Threads: the stream's loop only. */
#pragma once

#include <stdbool.h>

#include "base/net/bytestream.h"

enum { HTTPIO_UNSENT_MAX = 256 * 1024 }; /* no more output is fetched above this */

/* Operations of one connection type. */
struct httpio_machine {
    int (*receive)(void *machine, struct span bytes);
    int (*fetch)(void *machine, struct strbuf *out);
    bool (*is_done)(const void *machine);
};
extern const struct httpio_machine httpio_server; /* struct http_conn */
extern const struct httpio_machine httpio_client; /* struct h2_client */

/* Borrows the stream and the connection. Zeroed means not connected. */
struct httpio {
    struct bytestream *stream;
    const struct httpio_machine *type;
    void *machine;
    size_t unsent; /* bytes that the kernel may not have yet */
};

/* The connection may close the stream from within each of these. */
void httpio_received(struct httpio *e, struct span bytes);
void httpio_drained(struct httpio *e);
void httpio_flush(struct httpio *e);
