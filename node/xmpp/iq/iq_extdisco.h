/* SPDX-License-Identifier: Apache-2.0 */
/* External service discovery (XEP-0215, settings calls.*): STUN and TURN servers for calls,
 * with per-client credentials. IQ handler (xmpp_iq.h). Threads: the user's worker. */
#pragma once

struct xml_node;
struct xmpp_iq;

void iq_extdisco_handle(struct xmpp_iq *iq, const struct xml_node *payload);
