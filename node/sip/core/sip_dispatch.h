/* SPDX-License-Identifier: Apache-2.0 */
/* The UAS core (RFC 3261, 8.2): checks a request, admits its sender, and passes it to the route
 * for its method and event.
 *
 * A request that is refused here, or whose sender is not authenticated, is answered without a
 * transaction and leaves no state. */
#pragma once

#include "node/sip/core/sip_context.h"
#include "node/sip/transport/sip_hop.h"

struct sip_dispatch *sip_dispatch_new(struct sip_context *context);

/* Adds routes, which end with a NULL handle. A route with an event takes precedence over one
 * without. */
void sip_dispatch_add(struct sip_dispatch *dispatch, const struct sip_context_route *routes,
                      void *state);

/* Requests get 503 until serving is enabled. */
void sip_dispatch_set_serving(struct sip_dispatch *dispatch, bool is_serving);

/* A message from the transport (sip_transport_events). */
void sip_dispatch_received(struct sip_dispatch *dispatch, struct span bytes, unsigned fault,
                           const struct sip_hop *source);

void sip_dispatch_free(struct sip_dispatch *dispatch);
