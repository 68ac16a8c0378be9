/* SPDX-License-Identifier: Apache-2.0 */
/* Line state as SIP bodies, and the URIs by which gateways and central clusters name users and
 * each other. Pure. */
#pragma once

#include <stdint.h>

#include "base/util/strbuf.h"

/* Flags of phone_state.h as activities of presence_state.h. */
uint32_t phone_document_activities(uint32_t flags);

/* Appends PIDF in Cisco's dialect. The tuple's id is always "phone". */
void phone_document_pidf(struct strbuf *out, struct span entity, uint32_t flags);

/* Appends "sip:USER@HOST". user_id: as directory_user_fold_id() gives it. */
void phone_document_user_uri(struct strbuf *out, const char *user_id, const char *host);

/* Appends a next hop for sip_client.h. Port 0: SRV records are tried. */
void phone_document_next_hop(struct strbuf *out, const char *host, uint32_t port,
                             const char *transport);
