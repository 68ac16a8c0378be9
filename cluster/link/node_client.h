/* SPDX-License-Identifier: Apache-2.0 */
/* One outgoing connection to a node's port 7500: TCP, TLS, HTTP/2 and keepalive. It does not
 * reconnect; the owner opens a new one.
 *
 * A ping is sent every ping_ms, and the connection ends after silent_ms worth of pings without
 * a response. It counts pings, not time, so a stalled local loop does not cause a timeout.
 *
 * Threads: the loop's own thread only. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/event/loop.h"
#include "cluster/pki/node_subject.h"
#include "proto/rpc/rpc_client.h"

struct bytestream;
struct node_client; /* opaque */
struct tls_context;

/* closed(): how `why` begins if the server accepted the connection, but it did not open. */
#define NODE_CLIENT_UNTRUSTED "its certificate is not trusted"
#define NODE_CLIENT_NO_TLS    "the TLS handshake failed"

#define NODE_CLIENT_NO_RESPONSE "no response" /* the same if nothing answers the dial */

enum {
    NODE_CLIENT_DIAL_MS = 5000,
    NODE_CLIENT_PING_MS = 2000,
    NODE_CLIENT_SILENT_MS = 6000,
};

/* Borrowed until closed(). */
struct node_client_events {
    /* TLS verified the peer. name: from its certificate; NULL if that is not a node's. */
    void (*opened)(const struct node_subject *name, void *arg);
    void (*drained)(void *arg); /* all output was sent; may be NULL */
    /* Closed; its calls have already ended. why is a human-readable phrase. rc is
     * UV_ECONNREFUSED only if the host refused the connection. */
    void (*closed)(int rc, const char *why, void *arg);
};

struct node_client_config {
    struct loop *loop;
    struct tls_context *tls; /* borrowed until opened() or closed() */
    const char *const *addresses;
    size_t address_count;
    uint16_t port;
    uint32_t ping_ms, silent_ms; /* 0: the defaults above */
    bool is_exempt;              /* from egress.h */
    const struct node_client_events *events;
    void *arg;
};

/* Calls no event synchronously. Returns 0 or ERR_INVALID (dial.h). */
int node_client_open(const struct node_client_config *config, struct node_client **ret_client);

/* Starts a call, after opened(). NULL: the connection accepts no more calls; close it and open
 * another. message_max: size limit of an answer in bytes. */
struct rpc_client *node_client_call(struct node_client *n, const char *path,
                                    uint32_t timeout_ms, size_t message_max,
                                    const struct rpc_client_events *events, void *arg);

/* For the TLS session, after opened(). Borrowed. */
struct bytestream *node_client_stream(const struct node_client *n);

/* The IP address that has accepted the connection; "" before that. Borrowed. */
const char *node_client_address(const struct node_client *n);

/* Closes it. In a later loop iteration its calls end, then closed() gets rc and why. */
void node_client_close(struct node_client *n, int rc, const char *why);
