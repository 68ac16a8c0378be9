/* SPDX-License-Identifier: Apache-2.0 */
/* Discovers a client's +notify interests (XEP-0163, 4.3) from the entity capabilities in its
 * presence (XEP-0115). A hash is resolved by querying one client and then cached for all nodes
 * (node/im/presence/domain_item.h). Only a reply that matches the hash is cached; any other
 * applies to its own session only.
 *
 * Threads: the user's worker. */
#pragma once

#include "base/util/span.h"

struct arena;
struct caps;
struct im_worker;
struct stanza;
struct strbuf;
struct xml_node;
struct xmpp_session;

/* The client broadcast a presence; NULL if it became unavailable. */
void xmpp_caps_shown(struct xmpp_session *f, struct arena *arena,
                     const struct xml_node *presence);

/* The client sent presence to a bare JID; NULL if it is unavailable. Its capabilities start or
 * end a temporary presence subscription (temporary_presence.h). */
void xmpp_caps_directed(struct xmpp_session *f, struct arena *arena, struct span to,
                        const struct xml_node *presence);

/* Frees the session's state. */
void xmpp_caps_done(struct xmpp_session *f);

/* The session was resumed on this stream, possibly from another node. */
void xmpp_caps_resumed(struct xmpp_session *f);

/* Handles an IQ result or error if it answers our disco#info query. */
void xmpp_caps_answered(struct xmpp_session *f, struct arena *arena, const struct stanza *iq);

/* Appends the ID of the capabilities in the cache: domain_item_get() of XMPP_NS_CAPS. */
void xmpp_caps_name(const struct caps *caps, struct strbuf *out);
/* Returns whether the IQ answers a capabilities request. Appends the +notify interests, and
 * caches them if the answer has the right hash. */
bool xmpp_caps_learn(struct im_worker *w, struct arena *arena, const struct stanza *iq,
                     struct strbuf *ret_interests);
