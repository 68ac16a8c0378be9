/* SPDX-License-Identifier: Apache-2.0 */
/* Client state indication (XEP-0352): which stanzas may be delayed for an inactive client. */
#pragma once

#include "proto/xmpp/core/stanza.h"

enum csi_state {
    CSI_NONE, /* not a CSI element */
    CSI_ACTIVE,
    CSI_INACTIVE,
};

enum csi_weight {
    CSI_SEND,    /* now, after all held stanzas */
    CSI_HOLD,    /* until the client is active, or something is sent */
    CSI_REPLACE, /* like CSI_HOLD, replacing an earlier stanza from the same sender */
};

enum csi_state csi_parse(const struct xml_node *n);

/* Classifies a stanza for an inactive client. Held: availability presence (the newest per
 * sender), standalone chat states, headlines, PEP events, and carbon copies of these. */
enum csi_weight csi_weigh(const struct stanza *s);
