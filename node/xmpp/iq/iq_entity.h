/* SPDX-License-Identifier: Apache-2.0 */
/* Basic entity queries: service discovery (XEP-0030, XEP-0115), version (XEP-0092), ping
 * (XEP-0199), time (XEP-0202) and the legacy session request. Also enables and disables carbons
 * (XEP-0280).
 *
 * IQ handlers (xmpp_iq.h). Threads: the user's worker. */
#pragma once

struct xml_node;
struct xmpp_iq;

/* Whether the requester may see the queried account's presence. Only subscribers learn that
 * the account exists (RFC 6121, 8.5.1; XEP-0030, 8). */
bool iq_entity_is_shown(const struct xmpp_iq *iq);

void iq_entity_disco(struct xmpp_iq *iq, const struct xml_node *payload);
void iq_entity_small(struct xmpp_iq *iq, const struct xml_node *payload);
void iq_entity_carbons(struct xmpp_iq *iq, const struct xml_node *payload);
/* `<closing/>`: the session will end within seconds of its connection. */
void iq_entity_closing(struct xmpp_iq *iq, const struct xml_node *payload);
