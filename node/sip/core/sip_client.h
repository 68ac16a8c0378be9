/* SPDX-License-Identifier: Apache-2.0 */
/* Sends a request and waits for its final response (RFC 3261, 8.1 and 17.1.2).
 *
 * The request goes over the given flow if that is usable. Otherwise the next hop is the first
 * route or the Request-URI, located as in RFC 3263; after a transport error, a timeout or a 503
 * the next address is tried. Connections are reused. A request of more than 1,300 bytes goes
 * over TCP instead of UDP if the peer accepts a connection. Challenges are the caller's. */
#pragma once

#include "node/sip/core/sip_context.h"
#include "node/sip/transport/sip_hop.h"

struct sip_client_call;

/* Borrowed for sip_client_send(). URIs have no angle brackets, and come from a parsed message
 * or from sip_address_to_uri(). */
struct sip_client_request {
    enum sip_msg_method method;
    struct span uri;
    struct span from;
    struct span to;      /* SPAN_NONE: uri */
    struct span headers; /* further lines, each with its CRLF: sip_text_add_header() */
    struct span content_type, body;
    bool has_contact; /* adds our Contact */

    struct span route; /* "<URI>, <URI>", sent as Route; may be SPAN_NONE */
    /* A URI to send to without naming it in the request, such as
     * "sip:cucm.example.com:5060;transport=tcp". Without a port, SRV records are tried. */
    struct span next_hop;
    /* The source of the request that made the dialog or binding; may be NULL. */
    const struct sip_hop *flow;
    /* With a flow: send to no other IP address than the flow's. Set it unless the peer is a
     * trunk, so that a user's Contact cannot direct requests at a third party. */
    bool is_flow_only;
    /* For a new TLS connection: the name that the server's certificate must have (NULL: the
     * next hop's host), and its CA as PEM (NULL: a trusted peer's, or the system's). */
    const char *tls_name, *tls_ca;

    struct span call_id, from_tag; /* SPAN_NONE: random */
    struct span to_tag;
    uint32_t cseq; /* 0: 1 */
};

struct sip_client_result { /* borrowed for the callback */
    /* Without a response: 408 after a timeout, 503 if it could not be sent, 513 if it is too
     * large. */
    unsigned status;
    const struct sip_msg *response; /* NULL if there was none */
    const char *error;              /* the cause if there was none, else NULL */
    struct sip_hop hop;             /* the last hop tried, else the flow */
    bool is_refused;                /* nothing listens on the port of that hop */
};

typedef void (*sip_client_done_fn)(const struct sip_client_result *result, void *arg);

/* done, which may be NULL, is called exactly once and never inside this function, unless the
 * call is cancelled first. The handle is invalid from the start of that callback. */
struct sip_client_call *sip_client_send(struct sip_context *context,
                                        const struct sip_client_request *request,
                                        sip_client_done_fn done, void *arg);

/* Stops the retransmissions; done is not called. NULL is allowed. */
void sip_client_cancel(struct sip_client_call *call);

/* The statuses that end a subscription (RFC 6665, 4.2.2), except 482, which our own retry can
 * cause. */
static inline bool sip_client_ends_subscription(unsigned status)
{
    return status == 404 || status == 405 || status == 410 || status == 416 ||
           (status >= 480 && status <= 485 && status != 482) || status == 489 ||
           status == 501 || status == 604;
}

/* For the SIP server. Remaining calls are cancelled. */
struct sip_client *sip_client_new(struct sip_context *context);
void sip_client_free(struct sip_client *client);
void sip_client_received(struct sip_client *client, const struct sip_msg *response);
/* An ICMP error was received for a datagram that began with these bytes. */
void sip_client_refused(struct sip_client *client, struct span datagram, bool is_closed);
