/* SPDX-License-Identifier: Apache-2.0 */
/* muc#admin requests (XEP-0045, 8.2 to 9.8 and 10.3 to 10.8): list and change affiliations and
 * roles. Threads: the user's worker. */
#pragma once

struct xml_node;
struct xmpp_iq;

void muc_iq_admin_handle(struct xmpp_iq *iq, const struct xml_node *payload);
