/* SPDX-License-Identifier: Apache-2.0 */
/* The SIP sockets of a node (RFC 3261, 18): UDP and TCP on one port, TLS on a second, and
 * WebSocket (RFC 7118) on a third, because browsers refuse the other two. */
#pragma once

#include "base/net/tls_context.h"
#include "base/util/hashmap.h"
#include "node/sip/core/sip_context.h"
#include "node/sip/transport/sip_hop.h"

struct sip_transport_events {
    /* fault: 0, or the status for a message that ends its stream; bytes is then its head. */
    void (*received)(struct span bytes, unsigned fault, const struct sip_hop *source,
                     void *arg);
    void (*refused)(struct span datagram, bool is_closed, void *arg); /* see datagram.h */
    void *arg;
};

/* The fields are for node/sip/transport, except where stated. */
struct sip_transport {
    struct sip_context *context;
    struct sip_transport_events events;
    struct tls_context *server_tls, *client_tls;  /* any thread may reload them */
    struct phone_admission *admission;            /* also for sip_admission */
    struct datagram *udp[2];                      /* like the next arrays: for IPv4 and IPv6 */
    struct strbuf sent_by[2][SIP_HOP_TRANSPORTS]; /* our "host:port" */
    struct listener *listeners[SIP_HOP_TRANSPORTS];

    struct hashmap connections; /* by number */
    struct hashmap outgoing;    /* by destination */
    struct hashmap addresses;   /* to the count of connections from an IP address */
    struct hashmap flows;       /* that are watched, by hop */
    uint32_t last_number;
    struct metric *connection_gauge, *refused_connections;
    bool is_closing;
};

/* Opens the listeners of the node file, before the loop runs. If an optional one cannot be
 * opened, a message is appended to `warning`. Any other failure appends one to `why`;
 * *ret_transport must still be closed and freed. */
int sip_transport_open(struct sip_context *context, const struct sip_transport_events *events,
                       struct sip_transport **ret_transport, struct strbuf *warning,
                       struct strbuf *why);

/* Closes the listeners and, once their output is sent, the connections. */
void sip_transport_close(struct sip_transport *transport);

/* After the loop has ended. NULL is allowed. */
void sip_transport_free(struct sip_transport *transport);

/* For node/sip/transport: passes a message to the events. */
void sip_transport_received(const struct sip_transport *transport, struct span bytes,
                            unsigned fault, const struct sip_hop *source);

/* Sends a datagram, or writes to the connection that the hop names. Returns 0, ERR_CLOSED if
 * there is no such socket, or the error of datagram_send(). */
int sip_transport_send(struct sip_transport *transport, const struct sip_hop *hop,
                       struct span bytes);

/* Our "host:port" as the hop's IP family reaches it. Borrowed. */
const char *sip_transport_sent_by(const struct sip_transport *transport,
                                  const struct sip_hop *to, enum sip_hop_transport over);

/* Appends our Via up to its parameters. */
void sip_transport_add_via(const struct sip_transport *transport, struct strbuf *out,
                           const struct sip_hop *to, enum sip_hop_transport over);

/* Appends our Contact line. is_secure: as a sips URI, if over TLS. */
void sip_transport_add_contact(const struct sip_transport *transport, struct strbuf *out,
                               const struct sip_hop *to, bool is_secure);
