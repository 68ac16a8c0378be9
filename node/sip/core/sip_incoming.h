/* SPDX-License-Identifier: Apache-2.0 */
/* An admitted request and its server transaction (RFC 3261, 17.2.2).
 *
 * A handler gets a request that is well formed, is not a retransmission, and whose sender and
 * body type its route allows. It replies exactly once, at any time. Retransmissions in between
 * are absorbed, and later ones get the same response again. */
#pragma once

#include "base/util/arena.h"
#include "node/sip/core/sip_context.h"
#include "node/sip/transport/sip_hop.h"

struct sip_incoming {
    struct sip_context *context;
    const struct sip_msg *message;
    struct sip_hop source;
    enum sip_context_admit admitted; /* the sender's role; SIP_ADMIT_ANYONE: unauthenticated */
    /* For a trunk: the name of its presence gateway, else of its SIP trunk, else its IP
     * address. NUL-terminated. */
    struct span trunk;
    bool is_gateway;
    bool is_destination;    /* of one of this cluster's SIP trunks */
    bool is_sender_foreign; /* From is in a domain that is not ours */
    /* A prepared bare address. For a user: the authenticated one, which From also names. For a
     * trunk: the URI in From, mapped like a target; SPAN_NONE if it is not an address. */
    struct span sender;
    uint64_t device_password; /* the ID of the one that a user has used, or 0 */
    struct arena arena;       /* for the handler; released by the reply */
};

struct sip_incoming_response {
    unsigned status;     /* 200 to 699 */
    const char *reason;  /* NULL: the standard phrase */
    const char *warning; /* the cause of an error, sent as Warning 399; may be NULL */
    struct span headers; /* further lines, each with its CRLF: sip_text_add_header() */
    struct span to_tag;  /* if the request has none; SPAN_NONE: any */
    /* Adds our Contact and the request's Record-Route, as a dialog needs them. */
    bool is_for_dialog;
};

/* Sends the final response. The request and its message are invalid afterwards. */
void sip_incoming_reply(struct sip_incoming *request,
                        const struct sip_incoming_response *response);

/* The same with only a status and a warning, which may be NULL. 503 gets a Retry-After. */
void sip_incoming_reply_status(struct sip_incoming *request, unsigned status,
                               const char *warning);

/* The lifetime to grant for the request's Expires, or for that of a contact, which may be NULL.
 * An absent one is an hour. If it is too short, replies with 423 and returns false. */
bool sip_incoming_grant(struct sip_incoming *request, const struct sip_msg_contact *contact,
                        uint32_t *ret_seconds);

/* The lifetime to grant for the request's Expires, however short it is. */
uint32_t sip_incoming_lifetime(const struct sip_incoming *request);
