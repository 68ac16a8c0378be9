/* SPDX-License-Identifier: Apache-2.0 */
/* Server side of one HTTP/1.1 or HTTP/2 connection: bytes in, bytes out.
 *
 * ALPN selects the version under TLS; without TLS the HTTP/2 client preface does ("PRI *
 * HTTP/2.0…", RFC 9113, 3.4). Both versions call the same handler (httpmsg.h).
 *
 * Single-threaded, no I/O. The owner feeds received bytes. It fetches and sends output after
 * `wrote`, after http_conn_receive() and when the transport has drained. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "base/util/strbuf.h"
#include "proto/http/httpmsg.h"

struct http_conn;

/* body_max: bytes of a request's body. alpn: what TLS agreed on, or SPAN_NONE. events is
 * copied. */
struct http_conn *http_conn_new(size_t body_max, struct span alpn,
                                const struct httpmsg_events *events);

/* Cancels what is open. NULL is fine. */
void http_conn_free(struct http_conn *c);

/* Takes bytes. Returns 0; or an error: send what there is to send, then close. */
int http_conn_receive(struct http_conn *c, struct span bytes);

/* Adds a bounded piece of output; call it again when that has been sent. Returns 0, or an
 * error: close. */
int http_conn_fetch(struct http_conn *c, struct strbuf *out);

/* Whether to close once all output has been sent. */
bool http_conn_is_done(const struct http_conn *c);

/* Whether a request is being served; if not, an idle deadline may close. */
bool http_conn_is_busy(const struct http_conn *c);

/* Graceful shutdown: open requests are answered, new ones are not accepted. */
void http_conn_shut(struct http_conn *c);
