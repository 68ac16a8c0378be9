/* SPDX-License-Identifier: Apache-2.0 */
/* Subscriptions and affiliations at the publish-subscribe service
 * (XEP-0060, 5.6, 5.7, 6.1, 6.2, 8.8 and 8.9). IQ handlers (xmpp_iq.h). Threads: the user's
 * worker. */
#pragma once

struct pubsub_admin;
struct pubsub_stanza;
struct xmpp_iq;

/* The requester subscribes or unsubscribes. */
void pubsub_members_subscribe(struct xmpp_iq *iq, const struct pubsub_stanza *request);

/* Retrieves or changes a list. */
void pubsub_members_handle(struct xmpp_iq *iq, const struct pubsub_admin *request);
