/* SPDX-License-Identifier: Apache-2.0 */
/* Keepalives for users' flows, which hold a NAT mapping open and detect a client that is gone.
 *
 * A UDP flow gets OPTIONS at sip.keepalive_interval until its last registration or subscription
 * would expire. Any response counts. After a failure, which sip_flow.h reports, the keepalives
 * continue only if the flow is watched. A connection gets TCP keepalives. */
#pragma once

#include "node/sip/core/sip_incoming.h"

struct sip_keepalives;

enum { SIP_KEEPALIVE_FLOWS_MAX = 250000 }; /* on UDP; further flows get no keepalives */

struct sip_keepalives *sip_keepalive_new(struct sip_context *context);
void sip_keepalive_free(struct sip_keepalives *keepalives); /* before sip_client_free() */

/* Call it when a user's REGISTER or SUBSCRIBE has succeeded. */
void sip_keepalive_start(struct sip_keepalives *keepalives, const struct sip_incoming *request);
