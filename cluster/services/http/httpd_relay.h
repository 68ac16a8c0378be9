/* SPDX-License-Identifier: Apache-2.0 */
/* Passes a complete request from the loop that has its connection to an httpd on another loop,
 * and the response back. One port can so serve the handlers of two threads.
 *
 * Threads: httpd_relay_send() and httpd_relay_cancel() on the connection's loop. */
#pragma once

#include "base/event/atomic_cell.h"
#include "cluster/services/http/httpd.h"

struct httpd_relay_call;

enum { HTTPD_RELAY_SIZE_MAX = 128 << 20 }; /* bytes of all requests without a response yet */

/* It outlives the loops of both sides. */
struct httpd_relay {
    struct loop *loop;
    struct httpd *server; /* only for that loop; its owner clears it before httpd_close() */
    struct atomic_cell size;
};

/* Takes x->request. Later calls answered(), and then ends x with the response. If the server is
 * overloaded or closed, ends x with a 503 at once and returns NULL. */
struct httpd_relay_call *httpd_relay_send(struct httpd_relay *relay, struct http_exchange *x,
                                          const struct sockaddr_storage *peer,
                                          void (*answered)(void *arg), void *arg);

/* Before answered(): the exchange is gone, so the response is dropped. Accepts NULL. */
void httpd_relay_cancel(struct httpd_relay_call *call);
