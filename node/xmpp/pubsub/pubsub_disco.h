/* SPDX-License-Identifier: Apache-2.0 */
/* Service discovery at the publish-subscribe service (XEP-0060, 5.1 to 5.5): its features and
 * nodes, and a node's metadata and item ids. A requester sees only the nodes that it may read
 * or publish to.
 *
 * IQ handler (xmpp_iq.h). Threads: the user's worker. */
#pragma once

struct xml_node;
struct xmpp_iq;

enum { PUBSUB_DISCO_PAGE_MAX = 500 }; /* nodes per page */

void pubsub_disco_handle(struct xmpp_iq *iq, const struct xml_node *payload);
