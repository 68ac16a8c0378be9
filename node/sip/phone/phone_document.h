/* SPDX-License-Identifier: Apache-2.0 */
/* Line state as SIP bodies, and the URIs by which gateways and central clusters name users and
 * each other. */
#pragma once

#include <stdint.h>

#include "base/util/strbuf.h"
#include "cluster/services/telephony/phone/phone_line.h"
#include "proto/presence/presence_state.h"

/* Flags of phone_state.h as activities of presence_state.h. */
uint32_t phone_document_activities(uint32_t flags);

/* The current dialogs of the lines, as a state whose reference the caller gets. */
struct presence_state *phone_document_calls(const struct statedb_view *view,
                                            struct phone_line_list lines);

/* Appends PIDF in Cisco's dialect. The tuple's id is always "phone". calls may be NULL. */
void phone_document_pidf(struct strbuf *out, struct span entity, uint32_t flags,
                         const struct presence_state *calls);

/* Appends "sip:USER@HOST". user_id: as directory_user_fold_id() gives it. */
void phone_document_user_uri(struct strbuf *out, const char *user_id, const char *host);

/* Appends a next hop for sip_client.h. Port 0: SRV records are tried. */
void phone_document_next_hop(struct strbuf *out, const char *host, uint32_t port,
                             const char *transport);
