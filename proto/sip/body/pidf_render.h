/* SPDX-License-Identifier: Apache-2.0 */
/* Writes presence state as PIDF (RFC 3863, 4479, 4480, 5196), with XMPP's show element in each
 * tuple (RFC 8048). The standard dialect also has the rich presence of pidf_rich.h. Pure. */
#pragma once

#include "proto/sip/body/pidf.h"

enum pidf_render_dialect {
    PIDF_RENDER_STANDARD,
    /* For Cisco phones and Unified CM: the pre-RFC namespaces, and a status in the person. Use
     * it for a watcher that accepts only PIDF_CPIM_TYPE, and for presence gateways. */
    PIDF_RENDER_CISCO,
};

/* Appends the document. entity is a URI such as "sip:alice@example.com". A state that is NULL
 * or has no tuple gives one closed tuple. */
void pidf_render_document(struct strbuf *out, struct span entity,
                          const struct presence_state *state, enum pidf_render_dialect dialect);
