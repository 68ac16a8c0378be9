/* SPDX-License-Identifier: Apache-2.0 */
/* Paged retrieval of a node's items (XEP-0060, 6.5; XEP-0059) for authorized readers. Threads:
 * the user's worker. */
#pragma once

struct pubsub_stanza;
struct xmpp_iq;

/* Answers a request of kind PUBSUB_STANZA_ITEMS. */
void pubsub_page_answer(struct xmpp_iq *iq, const struct pubsub_stanza *request);
