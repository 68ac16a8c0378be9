/* SPDX-License-Identifier: Apache-2.0 */
/* Channel search (XEP-0433) over the public rooms of the MUC service, including those that peer
 * clusters host. Each page is a search of its own, so the server keeps no state between pages.
 *
 * IQ handler (xmpp_iq.h). Threads: the user's worker. */
#pragma once

struct xml_node;
struct xmpp_iq;

enum { MUC_SEARCH_PAGE_MAX = 100 };

void muc_search_handle(struct xmpp_iq *iq, const struct xml_node *payload);

/* The same search by XEP-0055, with the form of Cisco's room service. Gives one page. */
void muc_search_handle_form(struct xmpp_iq *iq, const struct xml_node *payload);
