/* SPDX-License-Identifier: Apache-2.0 */
/* Last activity (XEP-0012): a user's time offline, for presence subscribers, and the server's
 * uptime. IQ handler (xmpp_iq.h). Threads: the user's worker. */
#pragma once

struct xml_node;
struct xmpp_iq;

void iq_last_handle(struct xmpp_iq *iq, const struct xml_node *payload);
