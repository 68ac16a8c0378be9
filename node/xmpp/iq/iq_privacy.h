/* SPDX-License-Identifier: Apache-2.0 */
/* Privacy lists (XEP-0016) as a thin view over the block list, for clients that have no other
 * way to block.
 *
 * There is one list, whatever the client names it, and it applies to all of the user's
 * sessions. Each deny item blocks all stanzas for one JID. Allow items, for a JID or as the
 * fall-through, only restate the default. Anything else gives feature-not-implemented.
 *
 * IQ handler (xmpp_iq.h). Threads: the user's worker. */
#pragma once

struct xml_node;
struct xmpp_iq;

void iq_privacy_handle(struct xmpp_iq *iq, const struct xml_node *payload);
