/* SPDX-License-Identifier: Apache-2.0 */
/* A subscription of ours to a peer: the subscriber's side of RFC 6665.
 *
 * It sends SUBSCRIBE, refreshes in time, and answers NOTIFY. It starts a new dialog by itself
 * when the old one is lost: at once after "deactivated", "timeout" or 481, else after the
 * peer's retry time or a delay that doubles from 1 s to 5 minutes. It gives up only when
 * refused.
 *
 * The dialog is not replicated. The node that takes over the work opens a new subscription. */
#pragma once

#include "node/sip/core/sip_client.h"

struct sip_subscriber;

enum sip_subscriber_state {
    SIP_SUBSCRIBER_PENDING,
    SIP_SUBSCRIBER_ACTIVE,
    SIP_SUBSCRIBER_RETRYING, /* the dialog is lost or could not be made; the state is unknown */
    /* Final: 403, 404, 405, 410, 489, 603, 604, "rejected", "noresource" or "invariant". The
     * subscription must still be closed. */
    SIP_SUBSCRIBER_REFUSED,
};

struct sip_subscriber_news { /* borrowed for the callback */
    enum sip_subscriber_state state;
    const struct sip_msg *notify; /* it gets 200; NULL if no NOTIFY is the cause */
    const char *why;              /* for RETRYING and REFUSED: "503 Service Unavailable" */
};

struct sip_subscriber_config {
    /* Only uri, from, to, headers, route, next_hop, flow, is_flow_only and tls_* are used.
     * Copied. */
    struct sip_client_request request;
    const char *event;  /* "presence"; static */
    const char *accept; /* "application/pidf+xml"; static */
    uint32_t expires;   /* seconds to ask for; 0: 3600 */
    /* For digest challenges; an empty username answers none. Copied. */
    struct span username, password;
    /* Never called inside the functions below. It may close the subscription. */
    void (*changed)(const struct sip_subscriber_news *news, void *arg);
    void *arg;
};

struct sip_subscriber *sip_subscriber_open(struct sip_context *context,
                                           const struct sip_subscriber_config *config);

/* Refreshes it now, or starts a new dialog now if it is waiting to. */
void sip_subscriber_refresh(struct sip_subscriber *subscriber);

/* Unsubscribes in the background; changed is not called any more. NULL is allowed. */
void sip_subscriber_close(struct sip_subscriber *subscriber);

/* Handles NOTIFY. The request is authorized by the dialog's random tag. */
extern const struct sip_module sip_subscriber_module;
