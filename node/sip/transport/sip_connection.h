/* SPDX-License-Identifier: Apache-2.0 */
/* A SIP connection over TCP or TLS, accepted or opened by us, or an accepted WebSocket.
 *
 * An accepted connection carries our requests only for the dialogs and bindings that were made
 * over it. One that we opened is shared by all requests to that destination.
 *
 * An accepted connection must have a request admitted within limits.header_seconds, and each
 * message must arrive within that time. A connection is closed when it has been idle for longer
 * than sip.expires_max. */
#pragma once

#include "base/util/list.h"
#include "node/sip/transport/sip_transport.h"

struct sip_connection;

/* The reason for the end of a connection to a port on which nothing listens. */
#define SIP_CONNECTION_REFUSED "the connection was refused"

/* Embed it to learn that a connection ended while a response was expected on it. */
struct sip_connection_waiter {
    LIST_ENTRY(sip_connection_waiter) entry; /* linked while it waits */
    void (*lost)(struct sip_connection_waiter *waiter, const char *why);
};

/* The destination of a connection. For TLS, see sip_client_request. */
struct sip_connection_peer {
    struct sip_hop hop;
    const char *tls_name, *tls_ca;
    uint32_t connect_ms;
};

void sip_connection_accept(struct sip_transport *transport, int fd,
                           const struct sockaddr_storage *peer, enum sip_hop_transport over);

/* The open connection that a hop names, or NULL. */
struct sip_connection *sip_connection_find(const struct sip_transport *transport,
                                           const struct sip_hop *hop);

/* An existing or new connection to the peer; NULL at the connection limit. Not for
 * WebSocket. A connection that has gone silent is replaced. */
struct sip_connection *sip_connection_to(struct sip_transport *transport,
                                         const struct sip_connection_peer *peer);

/* Output waits until the connection is made and its peer is verified. waiter may be NULL. */
void sip_connection_write(struct sip_connection *connection, struct span bytes,
                          struct sip_connection_waiter *waiter);

/* Harmless if the waiter is not waiting. */
void sip_connection_stop_waiting(struct sip_connection_waiter *waiter);

/* NULL for TCP. */
SSL *sip_connection_tls(struct sip_connection *connection);

/* A request on it was admitted, so it may stay open. */
void sip_connection_admit(struct sip_connection *connection, bool is_trunk);

/* Sends TCP keepalives after this idle time, and closes the connection if the client
 * acknowledges nothing for 32 s more. */
void sip_connection_keep_alive(struct sip_connection *connection, uint64_t idle_ms);

void sip_connection_close_all(struct sip_transport *transport);
