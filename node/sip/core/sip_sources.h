/* SPDX-License-Identifier: Apache-2.0 */
/* Watches the sources of line state with OPTIONS (RFC 3261, 11), so that the calls of a dead
 * one can be ended.
 *
 * A source is named like the trunk of a request (sip_incoming.h). A gateway is probed at its
 * address, and any source at the hop from which it last published a call. Probes are a sixth of
 * sip.phone_source_timeout apart, and any response counts. A source is dead when it has
 * answered before and has then sent nothing for that timeout, so a peer that ignores OPTIONS
 * keeps its calls. Each node decides for itself. */
#pragma once

#include "node/sip/core/sip_incoming.h"

/* Sets the one handler of dead sources. It is called again after each further timeout, but not
 * once the modules are closing. */
void sip_sources_observe(struct sip_context *context, void (*dead)(void *arg, struct span name),
                         void *arg);

/* Notes a trunk's PUBLISH. call_s: the lifetime of the call that it reports, else 0. */
void sip_sources_heard(const struct sip_incoming *request, uint32_t call_s);

/* Probes a gateway at this next hop (sip_client.h); SPAN_NONE stops that. */
void sip_sources_set_gateway(struct sip_context *context, struct span name,
                             struct span next_hop);

struct sip_sources_status {
    bool is_known, is_up;
    const char *error; /* of the last probe that failed, or ""; borrowed */
};
struct sip_sources_status sip_sources_gateway_status(const struct sip_context *context,
                                                     struct span name);

/* The time between two probes. */
uint64_t sip_sources_interval_ms(const struct sip_context *context);

/* Open it before the modules that use it. */
extern const struct sip_module sip_sources_module;
