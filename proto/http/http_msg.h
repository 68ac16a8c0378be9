/* SPDX-License-Identifier: Apache-2.0 */
/* An HTTP request and its exchange, independent of the HTTP version.
 *
 * A request is delivered complete, with headers and body within limits; over HTTP/2 a handler
 * may stream the body instead. The transport (http1, h2_session) implements the exchange's
 * functions, so one handler serves both. Single-threaded, no I/O. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/util/arena.h"
#include "base/util/span.h"
#include "base/util/strbuf.h"

enum {
    HTTP_MSG_FIELDS_MAX = 100,    /* header fields of a request */
    HTTP_MSG_HEAD_MAX = 16 * 1024 /* bytes of a request's head */
};

struct http_msg_field {
    struct span name; /* lower case */
    struct span value;
};

struct http_msg {
    struct arena arena;
    struct span method, authority;
    struct span path;  /* as sent, without the query; begins with '/' or is "*" */
    struct span query; /* after the '?'; SPAN_NONE without one */
    struct http_msg_field *fields;
    size_t field_count;
    size_t head_size; /* bytes of names and values, plus 32 per field (RFC 9113, 6.5.2) */
    struct strbuf body;
};

/* Frees a message, which may be zeroed. Wipes the body, which may contain passwords. */
void http_msg_done(struct http_msg *m);

/* Appends to the body; the caller limits its size. */
void http_msg_add_body(struct http_msg *m, struct span bytes);

/* Adds a copy of a header field, its name in lower case. ERR_TOO_BIG beyond the limits. */
int http_msg_add(struct http_msg *m, struct span name, struct span value);

/* Splits a request target into path and query. ERR_PROTOCOL for one that is neither a path
 * ("/…") nor "*" nor an absolute http(s) URI, or that has bytes outside of printable
 * ASCII. */
int http_msg_set_target(struct http_msg *m, struct span target);

/* The value of the first field of a name (lower case), or SPAN_NONE. */
struct span http_msg_find(const struct http_msg *m, const char *name);

/* The value of Content-Length, or 0. */
uint64_t http_msg_declared_size(const struct http_msg *m);

/* How many fields have this name. */
size_t http_msg_count(const struct http_msg *m, const char *name);

/* Whether the query has this parameter, with or without a value: "verbose", "verbose=1". */
bool http_msg_has_query(const struct http_msg *m, const char *word);

/* "Not Found"; never NULL. */
const char *http_msg_reason(int status);

/* ---- The exchange --------------------------------------------------------------------- */

struct http_exchange;

/* Filled in by the transport. */
struct http_exchange_ops {
    void (*head)(struct http_exchange *x, int status, const struct http_msg_field *fields,
                 size_t count);
    void (*body)(struct http_exchange *x, struct span bytes);
    void (*end)(struct http_exchange *x, const struct http_msg_field *trailers, size_t count);
    void (*reset)(struct http_exchange *x);
    void (*consumed)(struct http_exchange *x, size_t size); /* may be NULL */
    void (*widen)(struct http_exchange *x, size_t size);    /* may be NULL */
    size_t (*queued)(struct http_exchange *x);              /* may be NULL */
    /* HTTP/2 only, otherwise NULL: the whole response in one HEADERS frame. */
    void (*head_only)(struct http_exchange *x, int status, const struct http_msg_field *fields,
                      size_t count);
};

struct http_exchange {
    struct http_msg request;
    const struct http_exchange_ops *ops;
    void *user;  /* the handler's */
    int version; /* 10, 11, 20 */
    bool is_head_sent;
};

/* Filled in by the request handler. */
struct http_msg_events {
    /* A complete request has arrived. The exchange lives until http_msg_end(), http_msg_abort()
     * or cancelled(), whichever comes first; the response may take any time. */
    void (*requested)(struct http_exchange *x, void *arg);
    /* May be NULL. The headers have arrived and a body follows. Return true to stream it
     * through received(); requested() is then not called. It may respond at once; over HTTP/1 a
     * response before the end of the body closes the connection. */
    bool (*opened)(struct http_exchange *x, void *arg);
    /* A chunk of a streamed body; SPAN_NONE at its end. The peer may send one window beyond
     * what http_msg_consumed() has released. Not called after the response has ended. Over
     * HTTP/1 the handler applies backpressure itself by not reading, and may respond to a chunk
     * only in a later loop iteration, but to the end at any time. */
    void (*received)(struct http_exchange *x, struct span bytes, void *arg);
    /* The client cancelled or disconnected; x is invalid. Not called after the end. */
    void (*cancelled)(struct http_exchange *x, void *arg);
    /* There is output to be fetched; never called from within a receive. */
    void (*wrote)(void *arg);
    /* May be NULL. HTTP/1: the head of a response is being sent. */
    void (*answered)(struct http_exchange *x, int status, void *arg);
    void *arg;
    /* Not 0: every response has Strict-Transport-Security (RFC 6797) with this max-age. Only
     * for a connection with TLS. */
    uint32_t hsts_s;
};

enum { HTTP_MSG_HSTS_SIZE = sizeof("max-age=4294967295") };

/* For the transports: that field, whose value is written to the buffer. */
struct http_msg_field http_msg_hsts(uint32_t seconds, char buffer[HTTP_MSG_HSTS_SIZE]);

/* To respond: send the head once, then any number of body chunks, then the end with its
 * trailers (HTTP/1 drops them). */
void http_msg_head(struct http_exchange *x, int status, const struct http_msg_field *fields,
                   size_t count);
void http_msg_body(struct http_exchange *x, struct span bytes);
void http_msg_end(struct http_exchange *x, const struct http_msg_field *trailers, size_t count);
/* Aborts the response: resets the stream, or closes an HTTP/1 connection. */
void http_msg_abort(struct http_exchange *x);

/* Releases size bytes delivered by received(), so the peer may send as many more. */
void http_msg_consumed(struct http_exchange *x, size_t size);

/* HTTP/2: raises the window of a streamed body to size bytes, for a long round trip. */
void http_msg_widen(struct http_exchange *x, size_t size);

/* Response bytes that are queued because the client is not reading. */
size_t http_msg_queued(struct http_exchange *x);

/* Sends a whole response at once. */
void http_msg_answer(struct http_exchange *x, int status, const char *content_type,
                     struct span body);
