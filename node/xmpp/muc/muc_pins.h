/* SPDX-License-Identifier: Apache-2.0 */
/* A room's pinned messages. The room keeps only their stanza IDs, so a client reads them from
 * the archive, with its retention and its rules of access.
 *
 * Threads: the user's worker. */
#pragma once

#include "node/xmpp/core/xmpp_iq.h"

#define MUC_PINS_NS "urn:presenced:pins:0"

/* `<pins/>`: a get lists them, and a set has one `<pin id=''/>` or `<unpin id=''/>`. */
void muc_pins_handle(struct xmpp_iq *iq, const struct xml_node *payload);
