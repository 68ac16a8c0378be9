/* SPDX-License-Identifier: Apache-2.0 */
/* Legacy PEP bookmarks (XEP-0048 over XEP-0223; #compat-pep), where clients that predate
 * XEP-0402 keep all rooms in one item. The node is virtual: reads and writes are converted from
 * and to the XEP-0402 items, as for private storage (iq_bookmarks.h).
 *
 * Threads: the user's worker. */
#pragma once

#include "base/util/span.h"

struct pep_batch;
struct pubsub_stanza;
struct xml_node;
struct xmpp_session;
struct xmpp_iq;

/* `<pubsub/>` with the item. */
struct xml_node *legacy_bookmarks_items(const struct xmpp_iq *iq);

/* Adds the steps for a request that changes the item. Returns false for any other request, or
 * one that would make the item visible to others. */
bool legacy_bookmarks_take(struct xmpp_iq *iq, const struct pubsub_stanza *request,
                           struct pep_batch *steps);

/* Call when the XMPP session starts and stops. */
void legacy_bookmarks_open(struct xmpp_session *f);
void legacy_bookmarks_stop(struct xmpp_session *f);
/* The user published to a node, or a client declared its +notify interests. Schedules one
 * notification for a burst of changes. A client that resumes is notified again. */
void legacy_bookmarks_published(struct xmpp_session *f, struct span node);
void legacy_bookmarks_set_interest(struct xmpp_session *f);
