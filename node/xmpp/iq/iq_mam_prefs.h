/* SPDX-License-Identifier: Apache-2.0 */
/* Archive preferences (XEP-0441): get and set of `<prefs/>` in urn:xmpp:mam:2. Both return the
 * preferences now in effect.
 *
 * IQ handler (xmpp_iq.h). Threads: the user's worker. */
#pragma once

struct xml_node;
struct xmpp_iq;

void iq_mam_prefs_handle(struct xmpp_iq *iq, const struct xml_node *payload);
