/* SPDX-License-Identifier: Apache-2.0 */
/* Passes a complete request from the loop that has its connection to an httpd on another loop,
 * and the response back. One port can so serve the handlers of two threads.
 *
 * Threads: the connection's loop. */
#pragma once

#include "base/event/atomic_cell.h"
#include "cluster/services/http/httpd.h"

struct httpd_relay_call;

enum {
    HTTPD_RELAY_BODY_MAX = 8 << 20, /* bytes; no route behind a relay may allow more */
    /* Bytes of all requests without a response yet, and again of all unfinished bodies beyond
     * their first HTTPD_BODY_DEFAULT. Authenticated requests are counted apart from others. */
    HTTPD_RELAY_SIZE_MAX = 128 << 20,
};

/* It outlives the loops of both sides. */
struct httpd_relay {
    struct loop *loop;
    struct httpd *server; /* only for that loop; its owner clears it before httpd_close() */
    struct atomic_cell size[2], unfinished_size[2]; /* by is_authenticated */
};

/* The state of a request's body. Ready when zeroed. */
struct httpd_relay_body {
    bool is_authenticated; /* set by the caller, as in httpd_route */
    bool is_dropped;       /* because of overload */
    size_t counted;
};

/* Adds a chunk to x->request.body. An oversized body is cut, and stays oversized. */
void httpd_relay_add_body(struct httpd_relay *relay, struct httpd_relay_body *body,
                          struct http_exchange *x, struct span bytes);

/* At its end, or when the client is gone. */
void httpd_relay_end_body(struct httpd_relay *relay, struct httpd_relay_body *body);

/* Takes x->request. Later calls answered(), and then ends x with the response. A large body
 * that does not fit is dropped, and its route refuses the request. If the head does not fit
 * either, or the server is closed, ends x with a 503 at once and returns NULL. */
struct httpd_relay_call *httpd_relay_send(struct httpd_relay *relay, struct http_exchange *x,
                                          struct httpd_relay_body body,
                                          const struct sockaddr_storage *peer,
                                          void (*answered)(void *arg), void *arg);

/* Before answered(): the exchange is gone, so the response is dropped. Accepts NULL. */
void httpd_relay_cancel(struct httpd_relay_call *call);
