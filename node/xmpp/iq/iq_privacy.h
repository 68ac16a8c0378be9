/* SPDX-License-Identifier: Apache-2.0 */
/* Privacy lists (XEP-0016): get, set and remove a list, and choose the active or default one.
 *
 * IQ handler (xmpp_iq.h). Threads: the user's worker. */
#pragma once

struct xml_node;
struct xmpp_iq;

void iq_privacy_handle(struct xmpp_iq *iq, const struct xml_node *payload);
