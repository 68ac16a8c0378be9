/* SPDX-License-Identifier: Apache-2.0 */
/* Client side of one HTTP/2 connection (RFC 9113), over nghttp2: bytes in, bytes out.
 *
 * Requests run concurrently, and their bodies and responses stream without a length limit under
 * HTTP/2 flow control. Requests beyond the server's concurrency limit wait.
 *
 * Single-threaded, no I/O, no clock. Event callbacks may call anything except h2_client_free(),
 * _receive() and _fetch(). */
#pragma once

#include <stddef.h>

#include "base/util/strbuf.h"
#include "proto/http/http_msg.h"

struct h2_client;  /* opaque */
struct h2_request; /* opaque */

enum {
    H2_CLIENT_WINDOW = 4 * 1024 * 1024,      /* flow control window of each response */
    H2_CLIENT_WINDOW_ALL = 16 * 1024 * 1024, /* and of the connection */
    H2_CLIENT_FIELDS_MAX = 16                /* per request */
};

/* Filled in by the connection's owner. */
struct h2_client_events {
    void (*wrote)(void *arg);  /* there is output; never called from within a receive */
    void (*ponged)(void *arg); /* a ping was answered; may be NULL */
    void *arg;
};

/* Filled in by the requester; borrowed until ended(). */
struct h2_request_events {
    /* A chunk of the body. */
    void (*received)(struct h2_request *r, struct span bytes, void *arg);
    /* The request ended and r is freed. rc 0: the response is complete; its fields are the
     * headers, including ":status", and the trailers. ERR_PROTOCOL: the server aborted it.
     * ERR_CLOSED: the connection ended first. */
    void (*ended)(struct h2_request *r, const struct http_msg *answer, int rc, void *arg);
};

/* events is copied. Queues our preface and SETTINGS. */
struct h2_client *h2_client_new(const struct h2_client_events *events);

/* Ends all requests. Accepts NULL. */
void h2_client_free(struct h2_client *c);

/* Feeds received bytes. Returns 0, or ERR_PROTOCOL if the connection must be closed. */
int h2_client_receive(struct h2_client *c, struct span bytes);

/* Appends a bounded chunk of output; call again once that is sent. Returns 0 or
 * ERR_PROTOCOL. */
int h2_client_fetch(struct h2_client *c, struct strbuf *out);

/* Whether the server sent GOAWAY and all requests have ended; if so, close. */
bool h2_client_is_done(const struct h2_client *c);

/* Sends a PING; ponged() reports the answer. */
void h2_client_ping(struct h2_client *c);

/* Begins a request; fields include ":method", ":scheme", ":path" and ":authority" (copied, at
 * most H2_CLIENT_FIELDS_MAX). Send its body with h2_client_send() and end it with
 * h2_client_finish(). Returns NULL if this connection takes no more requests; open another. */
struct h2_request *h2_client_request(struct h2_client *c, const struct http_msg_field *fields,
                                     size_t count, const struct h2_request_events *events,
                                     void *arg);
void h2_client_send(struct h2_request *r, struct span bytes);
void h2_client_finish(struct h2_request *r);

/* Body bytes not fetched yet, because the server or the network is slow. */
size_t h2_client_queued(const struct h2_request *r);

/* Cancels the request and frees r; ended() is not called. */
void h2_client_cancel(struct h2_request *r);
