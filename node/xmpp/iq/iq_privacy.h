/* SPDX-License-Identifier: Apache-2.0 */
/* Privacy lists (XEP-0016): get, set and remove a list, and choose the active or default one.
 *
 * Until all nodes have LEVEL_PRIVACY_LISTS, a list of any name replaces the block list and
 * applies at once, and a list that the block list cannot express is refused.
 *
 * IQ handler (xmpp_iq.h). Threads: the user's worker. */
#pragma once

struct xml_node;
struct xmpp_iq;

void iq_privacy_handle(struct xmpp_iq *iq, const struct xml_node *payload);
