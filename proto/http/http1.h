/* SPDX-License-Identifier: Apache-2.0 */
/* Server side of one HTTP/1.1 connection (RFC 9112): bytes in, bytes out.
 *
 * llhttp parses, with extra checks before and after it, because llhttp alone allows several
 * forms of request smuggling: bare CR or LF, folded lines, empty names, a missing or repeated
 * Host, odd versions, and a Transfer-Encoding other than exactly `chunked`.
 *
 * Requests are served one at a time; pipelined ones wait in the buffer. A malformed request
 * gets an error status and ends the connection. Trailers are dropped. Responses have a
 * Content-Length, except 101, which switches protocols (http1_rest). A handler that never
 * answers 101 ignores upgrades.
 *
 * If the handler sets Content-Length, the response is streamed and the handler must have the
 * output fetched. With `transfer-encoding: chunked` each part is sent at once. Other responses
 * are buffered first. */
#pragma once

#include <stddef.h>

#include "base/util/strbuf.h"
#include "proto/http/http_msg.h"

struct http1;

/* body_max: bytes of a request's body. events is copied. */
struct http1 *http1_new(size_t body_max, const struct http_msg_events *events);

/* Cancels an open request. Accepts NULL. */
void http1_free(struct http1 *h);

/* Feeds received bytes. Returns 0, or ERR_PROTOCOL or ERR_TOO_BIG: send the final response in
 * the output and close. */
int http1_receive(struct http1 *h, struct span bytes);

/* Changes the body limit, but not below the size already received. */
void http1_set_body_max(struct http1 *h, size_t body_max);

/* Bytes of the request's body received so far. */
size_t http1_body_size(const struct http1 *h);

/* Call before responding to a request whose body may be unfinished. The connection is then done
 * only when the rest has arrived, up to 32 MiB. A client that is still sending when the
 * connection closes would not see the response. */
void http1_discard_body(struct http1 *h);
bool http1_is_discarding(const struct http1 *h);

/* Moves the pending output to out. */
void http1_fetch(struct http1 *h, struct strbuf *out);

/* Whether to close once the output has been sent. */
bool http1_is_done(const struct http1 *h);

/* After a 101 response: the bytes received after its request, possibly none. All later input
 * also belongs to the new protocol. SPAN_NONE: still HTTP. */
struct span http1_rest(const struct http1 *h);

/* Whether a request is being served; reading may pause meanwhile. */
bool http1_is_busy(const struct http1 *h);
