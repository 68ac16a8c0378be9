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

enum { ENDPOINT_UNSENT_MAX = 256 * 1024 }; /* bytes beyond which nothing more is fetched */

/* Operations of one connection type. */
struct endpoint_machine {
    int (*receive)(void *machine, struct span bytes);
    int (*fetch)(void *machine, struct strbuf *out);
    bool (*is_done)(const void *machine);
};
extern const struct endpoint_machine endpoint_server; /* struct http_conn */
extern const struct endpoint_machine endpoint_client; /* struct h2_client */

/* Borrows both; a zeroed one is not connected. */
struct endpoint {
    struct bytestream *stream;
    const struct endpoint_machine *type;
    void *machine;
    size_t unsent; /* bytes that the kernel may not have yet */
};

/* The connection may close the stream from within each of these. */
void endpoint_received(struct endpoint *e, struct span bytes);
void endpoint_drained(struct endpoint *e);
void endpoint_flush(struct endpoint *e);
