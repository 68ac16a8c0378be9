/* SPDX-License-Identifier: Apache-2.0 */
/* The publish-subscribe service at pubsub.DOMAIN (XEP-0060). Reads are answered from the local
 * replica. The applier checks the privileges for changes (apply_pubsub.h), and notifications
 * come from the change feed (pubsub_notify.h).
 *
 * A component or a domain with that name takes precedence over the service.
 *
 * IQ handler (xmpp_iq.h) for local users. Threads: the user's worker. */
#pragma once

#include "base/util/span.h"

struct im;
struct xml_node;
struct xmpp_iq;

enum { PUBSUB_SERVICE_NODES_MAX = 10000 };

/* Whether the JID is the service's. */
bool pubsub_service_is(const struct im *im, struct span address);

void pubsub_service_handle(struct xmpp_iq *iq);

/* Adds the service to the server's disco#items. */
void pubsub_service_list(const struct xmpp_iq *iq, struct xml_node *items);
