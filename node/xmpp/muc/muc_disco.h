/* SPDX-License-Identifier: Apache-2.0 */
/* Room discovery (XEP-0045, 6). The service lists public rooms in pages. A room gives its info
 * to anyone who knows its name, and its occupant list only to occupants.
 *
 * Threads: the user's worker. */
#pragma once

struct xml_node;
struct xmpp_iq;

enum { MUC_DISCO_PAGE = 100, MUC_DISCO_PAGE_MAX = 500 }; /* rooms per page */

/* A disco#info or disco#items `<query/>` to the service or to an existing room. */
void muc_disco_handle(struct xmpp_iq *iq, const struct xml_node *payload);
