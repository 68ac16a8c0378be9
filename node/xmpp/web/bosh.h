/* SPDX-License-Identifier: Apache-2.0 */
/* BOSH (XEP-0124, XEP-0206): an XMPP stream carried in HTTP request bodies.
 *
 * A BOSH session connects to c2s through a socket pair, so it behaves like a TCP client. It
 * stays on the worker that received its first request. Later requests may arrive on any worker:
 * the session id contains the worker's index, and the request is forwarded and returned as a
 * message.
 *
 *   connection: bosh_ask()  ->  session's worker: responds, now or later
 *               answered()  <-
 *
 * A session reads from c2s only while a request is open to carry the data. Without stream
 * management a message therefore counts as delivered once it is in a response. The latest
 * responses are cached for retransmission.
 *
 * Threads: bosh_shared, the shared context, on any thread; bosh_context on its worker; a call
 * on the loop that currently holds it, as shown above. */
#pragma once

#include <stdint.h>
#include <sys/socket.h>

#include "base/event/mailbox.h"
#include "base/util/strbuf.h"
#include "proto/xmpp/stream/bosh_body.h"

struct bosh_context;
struct bosh_shared;
struct c2s_service;
struct loop;

enum {
    BOSH_HOLD_MAX = 1,      /* held requests; some clients have only two and need one to send */
    BOSH_INACTIVITY_S = 30, /* without any request; the stream may then be resumed */
};

/* Creates the context shared by all workers. loops are borrowed. */
struct bosh_shared *bosh_shared_new(struct loop *const *loops, unsigned count);
void bosh_shared_free(
    struct bosh_shared *bosh_shared); /* after the loops have ended; accepts NULL */

/* The per-worker context; call on that worker's loop. After a close, ended() is called when the
 * last session is gone, possibly at once, and the context is then freed. */
struct bosh_context *bosh_context_open(struct bosh_shared *bosh_shared, unsigned index,
                                       struct c2s_service *c2s);
void bosh_context_close(struct bosh_context *context, void (*ended)(void *arg), void *arg);

/* A request in flight. */
struct bosh_call {
    struct message message;
    struct bosh_shared *bosh_shared;
    unsigned index; /* of the session's worker */
    struct bosh_body body;
    struct sockaddr_storage peer;
    struct strbuf answer;
    bool is_known; /* it reached an authenticated session */
    bool is_last;  /* that session has ended */
    /* answered() runs once on the connection's loop (`home`), and the call is then freed. arg
     * is NULL if the connection is gone. */
    struct loop *home;
    void (*answered)(struct bosh_call *call, void *arg);
    void *arg;
};

/* Submits a request and takes ownership of body. here: the connection's worker. Returns 0 and
 * the call, and answered() follows; or ERR_FULL or ERR_CLOSED. */
int bosh_ask(struct bosh_shared *bosh_shared, unsigned here, struct bosh_body *body,
             const struct sockaddr_storage *peer,
             void (*answered)(struct bosh_call *call, void *arg), void *arg,
             struct bosh_call **ret_call);
