/* SPDX-License-Identifier: Apache-2.0 */
/* Server side of one HTTP/2 connection (RFC 9113), over nghttp2: bytes in, bytes out.
 *
 * Flood protection limits concurrent streams, the size of each request's headers and body, the
 * total size of all bodies, resets and CONTINUATION frames. Exceeding a limit is a stream error
 * where that suffices; otherwise the connection ends.
 *
 * Single-threaded, no I/O. Event callbacks may call only the response functions of
 * http_msg.h. */
#pragma once

#include <stddef.h>

#include "base/util/strbuf.h"
#include "proto/http/http_msg.h"

struct h2_session;

enum {
    H2_SESSION_STREAMS_MAX = 64,             /* concurrent */
    H2_SESSION_BODIES_MAX = 8 * 1024 * 1024, /* bytes of request bodies held at a time */
    H2_SESSION_WINDOW = 1024 * 1024,         /* flow control window of each stream */
};

/* body_max: bytes of a request's body. events is copied. Queues our SETTINGS. */
struct h2_session *h2_session_new(size_t body_max, const struct http_msg_events *events);

/* Cancels open requests. Accepts NULL. */
void h2_session_free(struct h2_session *s);

/* Feeds received bytes. Returns 0, or ERR_PROTOCOL: send the remaining output and close. */
int h2_session_receive(struct h2_session *s, struct span bytes);

/* Appends at most 256 KiB plus one frame of output; call again once that is sent. Returns 0 or
 * ERR_PROTOCOL. */
int h2_session_fetch(struct h2_session *s, struct strbuf *out);

/* Whether there is no more input or output; if so, close. */
bool h2_session_is_done(const struct h2_session *s);

/* Sends GOAWAY: no new streams are accepted, and open ones continue. */
void h2_session_shut(struct h2_session *s);

size_t h2_session_stream_count(const struct h2_session *s);
