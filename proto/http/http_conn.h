/* SPDX-License-Identifier: Apache-2.0 */
/* Server side of one HTTP/1.1 or HTTP/2 connection: bytes in, bytes out.
 *
 * ALPN selects the version under TLS; without TLS the HTTP/2 client preface does ("PRI *
 * HTTP/2.0…", RFC 9113, 3.4). Both versions call the same handler (http_msg.h).
 *
 * Single-threaded, no I/O. The owner feeds received bytes. It fetches and sends output after
 * `wrote`, after http_conn_receive() and when the transport has drained. */
#pragma once

#include <stddef.h>

#include "base/util/strbuf.h"
#include "proto/http/http_msg.h"

struct http_conn;

/* body_max: bytes of a request's body. alpn: the negotiated protocol, or SPAN_NONE. events is
 * copied. */
struct http_conn *http_conn_new(size_t body_max, struct span alpn,
                                const struct http_msg_events *events);

/* Cancels open requests. Accepts NULL. */
void http_conn_free(struct http_conn *c);

/* Feeds received bytes. Returns 0, or an error: send the remaining output, then close. */
int http_conn_receive(struct http_conn *c, struct span bytes);

/* Appends a bounded chunk of output; call again once that is sent. Returns 0, or an error if
 * the connection must be closed. */
int http_conn_fetch(struct http_conn *c, struct strbuf *out);

/* Whether to close once all output has been sent. */
bool http_conn_is_done(const struct http_conn *c);

/* Whether a request is being served; if not, an idle timeout may close the connection. */
bool http_conn_is_busy(const struct http_conn *c);

/* Graceful shutdown: open requests are answered, new ones are not accepted. */
void http_conn_shut(struct http_conn *c);
