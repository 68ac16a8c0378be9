/* SPDX-License-Identifier: Apache-2.0 */
/* Roster management (RFC 6121, 2): versioned get, and set or removal of one item.
 *
 * The version is the log index of the roster's last change. A client coming from another node
 * may send a version that this node has not applied yet. The local roster would be older than
 * the client's, so the request fails with a `wait` error.
 *
 * IQ handler (xmpp_iq.h). Threads: the user's worker. */
#pragma once

struct xml_node;
struct xmpp_iq;

void iq_roster_handle(struct xmpp_iq *iq, const struct xml_node *payload);
