/* SPDX-License-Identifier: Apache-2.0 */
/* A room's vCard, which holds its avatar (XEP-0486). Owners set it, and anyone may read it.
 *
 * IQ handler (xmpp_iq.h). Threads: the user's worker. */
#pragma once

struct xml_node;
struct xmpp_iq;

enum {
    MUC_VCARD_SIZE_MAX = 192 << 10, /* bytes */
    MUC_VCARD_PHOTOS_MAX = 8,
};

void muc_vcard_handle(struct xmpp_iq *iq, const struct xml_node *payload);
